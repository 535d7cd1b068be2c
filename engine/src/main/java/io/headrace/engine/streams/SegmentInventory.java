/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.segments.ExpectedSegment;
import io.headrace.engine.segments.ExpectedSegment.Sealing;
import io.headrace.engine.segments.SegmentsRepair;
import io.headrace.engine.streams.api.Lineage;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.WatermarkEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A view of the segments referenced by a partition's streams and tables. The partition must be offline while the view
 * is in use.
 */
public final class SegmentInventory {

    /** Runs a function that reads rows, repeating it until they are in memory. */
    public interface RowReader {
        <T> T call(Supplier<T> read);
    }

    private final StreamsState state;
    private final RowReader reader;
    private final Runnable trim;

    /** The names of all table segments, open transaction segments and expired segments that await deletion. */
    private final Set<String> otherSegments = new HashSet<>();

    SegmentInventory(StreamsState state, RowReader reader, Runnable trim) {
        this.reader = reader;
        this.trim = trim;
        this.state = state;
        for (ScopeData scope : state.scopes.values()) {
            scope.tables
                    .values()
                    .forEach(table -> KeyValueTableLifecycle.createCommands(table)
                            .forEach(create -> otherSegments.add(create.segment())));
        }
        state.cache.residentStreams().forEach(this::index);
    }

    private @Nullable StreamData load(StreamName name) {
        trim.run();
        return reader.call(() -> state.cache.load(name)).get(name);
    }

    private void forEachStream(String scope, Consumer<StreamData> visitor) {
        for (List<String> page = list(scope, ""); !page.isEmpty(); page = list(scope, page.get(page.size() - 1))) {
            for (String name : page) {
                StreamData stream = load(new StreamName(scope, name));
                if (stream != null) {
                    visitor.accept(stream);
                }
            }
        }
    }

    private List<String> list(String scope, String after) {
        return reader.call(() -> state.streamRows.list(scope, after, StreamCommand.MAX_PAGE_SIZE));
    }

    private void index(StreamData stream) {
        if (stream.work instanceof Work.DeleteExpired expired) {
            expired.segmentIds().forEach(id -> otherSegments.add(SegmentNames.segment(stream.name(), id)));
        }

        stream.transactions.values().forEach(transaction -> otherSegments.addAll(segmentsOf(stream, transaction)));
    }

    private static List<String> segmentsOf(StreamData stream, Row.TransactionRow transaction) {
        return stream.graph.epoch(transaction.epoch()).segments().stream()
                .map(segment -> SegmentNames.transactionSegment(
                        stream.name(), SegmentName.numberOf(segment.id()), transaction.epoch(), transaction.id()))
                .toList();
    }

    /**
     * Aborts the open transactions that may lack events, so that they cannot commit partially. Nothing is logged: the
     * caller stores the result as a checkpoint, and the next owner deletes their segments.
     *
     * @param mayLackEvents tests a transaction's segment, given whether the transaction is prepared
     * @return the stream of each aborted transaction, by ID
     */
    public Map<UUID, StreamName> abortIncompleteTransactions(BiPredicate<String, Boolean> mayLackEvents) {
        Map<UUID, StreamName> aborted = new TreeMap<>();
        for (StreamData stream : state.cache.residentStreams()) {
            for (Row.TransactionRow row : List.copyOf(stream.transactions.values())) {
                if (row.state() == StreamReply.TransactionState.OPEN
                        && segmentsOf(stream, row).stream()
                                .anyMatch(segment -> mayLackEvents.test(segment, row.preparation() != null))) {
                    state.put(row.aborting());
                    aborted.put(row.id(), stream.name());
                }
            }
        }
        return aborted;
    }

    /**
     * Starts a new history in each stream that may have lost events. A mirrored stream gets them from its source again. Nothing is
     * logged: the caller stores the result as a checkpoint.
     *
     * @param isRebuilt whether this partition is rebuilt, so that it may have lost scaling operations and whole streams
     * @param mayLackEvents tests a segment name
     * @param ends returns the {@linkplain Lineage.Fork#end end} of a segment, given its name
     * @return whether the state has changed
     */
    public boolean forkStreams(
            boolean isRebuilt, Predicate<String> mayLackEvents, ToLongFunction<String> ends, RandomGenerator random) {
        boolean[] hasChanged = {isRebuilt};
        if (isRebuilt) {
            state.put(new Row.RebuiltRow());
        }
        for (String scope : state.scopes.keySet()) {
            forEachStream(scope, stream -> {
                StreamName name = stream.name();
                boolean isAffected = isRebuilt
                        || LineageRecorder.currentSegments(stream).stream()
                                .anyMatch(id -> mayLackEvents.test(SegmentNames.segment(name, id)));
                if (isAffected && name.isUserStream() && stream.isLocallyManaged()) {
                    state.put(LineageRecorder.fork(
                            stream, id -> ends.applyAsLong(SegmentNames.segment(name, id)), random));
                    hasChanged[0] = true;
                }
            });
        }
        return hasChanged[0];
    }

    /** Returns the combined streams. */
    public List<StreamName> combinedStreams() {
        return state.scopes.values().stream()
                .flatMap(scope -> Stream.ofNullable(scope.combined))
                .map(Row.CombinedStreamRow::name)
                .toList();
    }

    /** Returns the name of each reader group's state segment, by {@code scope/group}. */
    public Map<String, String> readerGroups() {
        Map<String, String> segments = new TreeMap<>();
        for (ScopeData scope : state.scopes.values()) {
            for (Row.GroupRow group : scope.groups.values()) {
                StreamData stream = load(StreamName.ofReaderGroup(group.scope(), group.group()));
                if (stream != null) {
                    segments.put(
                            group.scope() + "/" + group.group(),
                            SegmentNames.segment(
                                    stream.name(),
                                    stream.current().segments().get(0).id()));
                }
            }
        }
        return segments;
    }

    /** Returns whether a segment in one of this partition's scopes belongs to a known stream, table or transaction. */
    public boolean contains(String segment) {
        if (otherSegments.contains(segment) || SegmentName.isTransientSegment(segment)) {
            return true;
        }
        SegmentName name = SegmentName.parse(segment).orElseThrow();
        StreamData stream = load(new StreamName(name.scope(), name.stream()));
        if (stream == null || SegmentName.isTransactionSegment(segment)) {
            return false;
        }
        int ahead = name.epoch() - stream.row.currentEpoch();
        return stream.graph.find(name.id()) != null || (ahead > 0 && ahead <= epochsInProgress(stream.work));
    }

    /** Returns the number of epochs being created. Workflows create an epoch's segments before logging the epoch. */
    private static int epochsInProgress(@Nullable Work work) {
        if (work instanceof Work.Commit commit) {
            return commit.step() == TransactionCommit.Step.MERGE ? 0 : 2;
        }
        return work instanceof Work.ScaleStream
                        || work instanceof Work.ResplitStream
                        || work instanceof Work.AdvanceStream
                ? 1
                : 0;
    }

    /** Visits each segment that must exist. */
    public void forEachExpected(Consumer<ExpectedSegment> visitor) {
        for (ScopeData scope : state.scopes.values()) {
            forEachStream(scope.row.scope(), stream -> {
                if (stream.state() != Row.StreamState.CREATING && !(stream.work instanceof Work.DeleteStream)) {
                    visit(stream, visitor);
                }
            });
            for (Row.TableRow table : scope.tables.values()) {
                if (table.state() == Row.TableState.ACTIVE) {
                    KeyValueTableLifecycle.createCommands(table)
                            .forEach(create -> visitor.accept(new ExpectedSegment(create, Sealing.OPEN, 0, 0)));
                }
            }
        }
    }

    private void visit(StreamData stream, Consumer<ExpectedSegment> visitor) {
        Map<Long, Long> head = stream.head().offsets();
        Map<Long, Long> lengths = knownLengths(stream);
        Set<Long> current = ids(stream.current());
        Set<Long> newest = ids(stream.graph.last());
        Set<Long> visited = new HashSet<>(head.keySet());
        Deque<Long> pending = new ArrayDeque<>(head.keySet());
        while (!pending.isEmpty()) {
            long id = pending.remove();
            Sealing sealing = Sealing.SEALED;
            if (!stream.isSealed() && newest.contains(id)) {
                sealing = Sealing.OPEN;
            } else if (!stream.isSealed()
                    && (current.contains(id) || SegmentName.epochOf(id) > stream.row.currentEpoch())) {
                sealing = Sealing.EITHER;
            }
            visitor.accept(new ExpectedSegment(
                    CombinedStreamManager.adapt(
                                    WorkflowCalls.create(stream, id, stream.configuration), stream.name(), state)
                            .command(),
                    sealing,
                    head.getOrDefault(id, 0L),
                    lengths.getOrDefault(id, 0L)));
            stream.graph.successors(id).stream()
                    .map(SegmentRange::id)
                    .filter(visited::add)
                    .forEach(pending::add);
        }
    }

    /**
     * Returns the highest known offset per segment. Retention may truncate at these offsets, so they must remain event
     * boundaries.
     */
    private Map<Long, Long> knownLengths(StreamData stream) {
        List<StreamCut> cuts = new ArrayList<>(List.of(stream.head()));
        stream.samples.rows().forEach(sample -> cuts.add(sample.cut()));
        Map<Long, Long> lengths = new HashMap<>(stream.sealedSizes);
        cuts.forEach(cut -> cut.offsets().forEach((id, offset) -> lengths.merge(id, offset, Math::max)));
        for (StreamCut position : SubscriptionManager.positions(stream, state)) {
            position.offsets().forEach((id, offset) -> {
                if (!stream.sealedSizes.containsKey(id)
                        && offset <= lengths.getOrDefault(id, 0L) + SegmentsRepair.MAX_UNVERIFIED_BYTES) {
                    lengths.merge(id, offset, Math::max);
                }
            });
        }
        StreamData parent = stream.name().isMark() ? load(stream.name().withoutMark()) : null;
        Row.MarkRow mark = parent == null ? null : parent.mark;
        if (mark != null) {
            lengths.merge(mark.segmentId(), endOfWatermarks(mark), Math::max);
        }
        return lengths;
    }

    private static long endOfWatermarks(Row.MarkRow mark) {
        Row.EmittedWatermark newest = mark.written() ? mark.next() : mark.last();
        return newest == null || newest.offset() < 0 ? 0 : newest.offset() + WatermarkEntry.length(newest.watermark());
    }

    private static Set<Long> ids(Epoch epoch) {
        return epoch.segments().stream().map(SegmentRange::id).collect(Collectors.toSet());
    }
}
