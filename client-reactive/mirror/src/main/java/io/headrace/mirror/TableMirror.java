/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamIdentity;
import io.headrace.client.TableName;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.TablePageReader;
import io.headrace.mirror.endpoint.TableSegmentState;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * Synchronizes the key-value tables and standalone table segments of one scope in repeated passes, skipping unchanged
 * segments. A copy is deleted only if the source reports that the original does not exist. Confined to the event loop.
 */
final class TableMirror {
    /** The minimum interval between listings of standalone segments, which involve every partition of the source. */
    private static final Duration LISTING_INTERVAL = Duration.ofSeconds(10);

    private static final String GROUP_SEGMENTS =
            "the reader groups of Pravega's Python, Go, Node.js and Rust clients (SCOPE/GROUP_kvtable/0.#epoch.0)";

    /** The memory reserved for copying a segment that is at least this large. */
    static final long BYTES_PER_COPY = 6L << 20;

    /**
     * A key-value table that exists on the target. The segments correspond by position, not by name, because a
     * recreated table gets new segment IDs.
     */
    private record TableCopy(StreamIdentity identity, List<String> originals, List<String> copies) {}

    private final String scope;
    private final MirrorSource source;
    private final MirrorTarget target;
    private final MirrorListener listener;
    private final CopyBudget budget;
    private final ContinuityGuard continuity;
    private final Map<TableName, TableCopy> tables = new HashMap<>();

    /** The standalone segments that the operator has named. They are looked up in every pass. */
    private final List<String> namedSegments;

    /** The standalone segments that may exist on either side. */
    private final Set<String> segments = new TreeSet<>();

    /** The source's key-value tables, as they appear in segment names. No standalone segment has such a name. */
    private final Set<String> sourceTables = new HashSet<>();

    /** The same for the target's tables at the start of the pass, without those that it has deleted. */
    private final Set<String> targetTables = new HashSet<>();

    /** The state of each source segment before it was last copied. */
    private final Map<String, TableSegmentState> copiedStates = new HashMap<>();

    /** The checksum of each segment with variable-length keys. A target rewrites these without comparing them. */
    private final Map<String, Long> checksums = new HashMap<>();

    private final Set<String> changed = new TreeSet<>();
    private boolean canList = true;
    private long nextListingNanos = System.nanoTime();

    TableMirror(
            String scope,
            List<String> namedSegments,
            MirrorSource source,
            MirrorTarget target,
            MirrorListener listener,
            CopyBudget budget,
            ContinuityGuard continuity) {
        this.scope = scope;
        this.namedSegments = namedSegments;
        this.source = source;
        this.target = target;
        this.listener = listener;
        this.budget = budget;
        this.continuity = continuity;
    }

    /** Finds the standalone segments on both sides, so that those named in an earlier run stay up to date. */
    Future<Void> prepare() {
        return segmentsOnTarget(target, scope)
                .map(segments::addAll)
                .compose(done -> listSegments()
                        // A pass repeats the listing, and reports a failure for this scope only.
                        .otherwiseEmpty());
    }

    /**
     * Creates and claims the copies, so that they reject writes while the streams catch up. Replaces nothing, because
     * the source may have diverged. Ignores failures, which the first pass reports.
     */
    Future<Void> claim() {
        segments.addAll(namedSegments);
        return source.tables(scope)
                .compose(names -> BoundedFanOut.forEach(names, this::claimTable))
                .transform(ended -> BoundedFanOut.forEach(segments, this::claimSegment));
    }

    private Future<Void> claimTable(TableName table) {
        if (!segmentsNamedAfter(table).isEmpty()) {
            return Future.succeededFuture();
        }
        return source.configuration(table)
                .compose(settings -> ifAbsentOrEqual(
                        target.contents().configuration(table), settings, () -> target.createTable(table, settings)))
                .otherwiseEmpty();
    }

    private Future<Void> claimSegment(String segment) {
        if (!canRelease(segment)) {
            return Future.succeededFuture();
        }
        return source.tableState(segment)
                .compose(state -> ifAbsentOrEqual(
                        target.contents().tableState(segment).map(TableSegmentState::keyLength),
                        state.keyLength(),
                        () -> target.createTableSegment(segment, state.keyLength())))
                .otherwiseEmpty();
    }

    private static <T> Future<Void> ifAbsentOrEqual(Future<T> existing, T expected, Supplier<Future<Void>> call) {
        return existing.transform(found -> found.cause() instanceof NotFoundException || expected.equals(found.result())
                ? call.get()
                : Future.succeededFuture());
    }

    static Future<List<String>> segmentsOnTarget(MirrorTarget target, String scope) {
        return target.contents().tableSegments(scope).map(listed -> {
            if (listed.isEmpty()) {
                throw new RejectedException(MirrorTarget.TOO_OLD);
            }
            return listed.get().stream().filter(TableMirror::isAddressable).toList();
        });
    }

    /** Returns whether a controller can locate the segment and issue a token for it. */
    private static boolean isAddressable(String segment) {
        return SegmentName.parse(segment).isPresent();
    }

    static boolean isNamedAfter(String segment, TableName table) {
        return segment.startsWith(table.scope() + '/' + Names.tableStream(table.name()) + '/');
    }

    private List<String> segmentsNamedAfter(TableName table) {
        return segments.stream().filter(segment -> isNamedAfter(segment, table)).toList();
    }

    private static String streamOf(String segment) {
        return SegmentName.parse(segment).orElseThrow().stream();
    }

    /** A release opens only the segments that the target lists. */
    private boolean canRelease(String segment) {
        return target.contents().listsGroupSegments() || !Names.isTableStream(streamOf(segment));
    }

    private Future<Void> listSegments() {
        if (System.nanoTime() - nextListingNanos < 0) {
            return Future.succeededFuture();
        }
        return source.tableSegments(scope)
                .compose(listed -> {
                    canList = listed.isPresent();
                    if (canList && !source.listsGroupSegments()) {
                        listener.onWarning("a source older than version 0.5.0 cannot list " + GROUP_SEGMENTS
                                + "; if there are any, name them with --table-segment");
                    }
                    return listed.isPresent() ? Future.succeededFuture(listed.get()) : findWithoutListing();
                })
                .map(names -> {
                    names.forEach(this::addSegment);
                    nextListingNanos = System.nanoTime() + LISTING_INTERVAL.toNanos();
                    return null;
                });
    }

    private Future<List<String>> findWithoutListing() {
        if (scope.equals(SchemaRegistryTables.SCOPE)) {
            return SchemaRegistryTables.find(source);
        }
        listener.onWarning("the source cannot list table segments that belong to no key-value table, such as "
                + GROUP_SEGMENTS + "; if there are any, name them with --table-segment");
        return Future.succeededFuture(List.of());
    }

    private void addSegment(String segment) {
        if (isAddressable(segment)) {
            segments.add(segment);
        } else {
            listener.onWarning(
                    "table segment " + segment + " is not copied: its name does not have the form SCOPE/NAME/NUMBER");
        }
    }

    /**
     * Makes the next pass rely on nothing that could be outdated. On Pravega, neither a table's identity nor its
     * {@link TableSegmentState} reveals every change.
     */
    void invalidate() {
        nextListingNanos = System.nanoTime();
        if (!canList) {
            tables.clear();
            copiedStates.clear();
        }
    }

    /** Runs one pass and returns the names of the tables that changed. */
    Future<Set<String>> sync(PassFailures failures) {
        changed.clear();
        segments.addAll(namedSegments);
        return failures.attempt(scope + "/* (tables)", () -> syncTables(failures))
                .compose(done -> failures.attempt(scope + "/* (table segments)", this::listSegments))
                .compose(done -> BoundedFanOut.forEach(
                        segments, segment -> failures.attempt(segment, () -> syncSegment(segment))))
                .map(done -> Set.copyOf(changed));
    }

    private Future<Void> syncTables(PassFailures failures) {
        return source.tables(scope)
                .compose(originals -> target.contents().tables(scope).compose(copies -> {
                    Set<TableName> all = new HashSet<>(copies);
                    tables.keySet().retainAll(all);
                    all.addAll(originals);
                    sourceTables.clear();
                    originals.forEach(table -> sourceTables.add(Names.tableStream(table.name())));
                    targetTables.clear();
                    copies.forEach(table -> targetTables.add(Names.tableStream(table.name())));
                    return BoundedFanOut.forEach(
                            all,
                            table -> failures.attempt(
                                    label(table),
                                    () -> targetTables.contains(Names.tableStream(table.name()))
                                            ? syncTable(table, failures)
                                            : deleteSegmentsNamedAfter(table)
                                                    .compose(done -> syncTable(table, failures))));
                }));
    }

    /** Makes way for a new table, which would otherwise adopt the copy of an earlier segment of the same name. */
    private Future<Void> deleteSegmentsNamedAfter(TableName table) {
        return BoundedFanOut.forEach(
                segmentsNamedAfter(table),
                segment -> deleteCopy(() -> deleteSegment(segment)).onSuccess(done -> segments.remove(segment)));
    }

    /** Distinguishes a table from a stream of the same name. */
    private static String label(TableName table) {
        return table + " (table)";
    }

    private Future<Void> syncTable(TableName table, PassFailures failures) {
        return source.segments(table)
                .compose(
                        originals -> source.identity(table)
                                .compose(identity -> ensureCopy(table, identity, originals))
                                .compose(copy -> copySegments(label(table), copy, failures)),
                        cause -> deleteIfNotFound(cause, () -> {
                            forget(table);
                            return target.deleteTable(table)
                                    .onSuccess(done -> targetTables.remove(Names.tableStream(table.name())));
                        }));
    }

    private Future<TableCopy> ensureCopy(TableName table, StreamIdentity identity, List<String> originals) {
        TableCopy known = tables.get(table);
        // The identity of a Pravega table never changes, even if it is recreated with more partitions.
        if (known != null
                && known.identity().equals(identity)
                && known.originals().equals(originals)) {
            return Future.succeededFuture(known);
        }
        forget(table);
        originals.forEach(copiedStates::remove);
        return source.configuration(table)
                .compose(settings -> continuity.verifyId(scope).compose(done -> target.createTable(table, settings)))
                .compose(done -> target.contents().segments(table))
                .map(copies -> {
                    if (copies.size() != originals.size()) {
                        throw new NotFoundException("table " + table + " was recreated on the source");
                    }
                    TableCopy copy = new TableCopy(identity, originals, copies);
                    tables.put(table, copy);
                    return copy;
                });
    }

    private void forget(TableName table) {
        TableCopy known = tables.remove(table);
        if (known != null) {
            known.originals().forEach(copiedStates::remove);
        }
    }

    private Future<Void> copySegments(String label, TableCopy table, PassFailures failures) {
        List<Integer> indexes =
                IntStream.range(0, table.copies().size()).boxed().toList();
        // Failures are recorded per segment so that no copy is still running when the pass ends.
        return BoundedFanOut.forEach(
                indexes,
                index -> failures.attempt(label, () -> {
                    String original = table.originals().get(index);
                    return source.tableState(original)
                            .compose(state -> copyIfChanged(
                                    label, original, state, table.copies().get(index)))
                            // The table may have been recreated with another key length.
                            .onFailure(cause -> tables.values().remove(table));
                }));
    }

    private Future<Void> syncSegment(String segment) {
        if (sourceTables.contains(streamOf(segment))) {
            return Future.succeededFuture();
        }
        if (targetTables.contains(streamOf(segment))) {
            return Future.failedFuture(new RejectedException(
                    "the target has a key-value table with the name of this table segment; delete that table"));
        }
        if (!canRelease(segment)) {
            return Future.failedFuture(new RejectedException(
                    "the target cannot release this table segment; upgrade all its nodes to version 0.5.0"));
        }
        return source.tableState(segment)
                .compose(
                        state -> state.equals(copiedStates.get(segment))
                                ? Future.succeededFuture()
                                : verifyContinuity(segment, state)
                                        .compose(done -> target.createTableSegment(segment, state.keyLength()))
                                        .compose(done -> copyIfChanged(segment, segment, state, segment)),
                        cause -> deleteIfNotFound(cause, () -> deleteSegment(segment))
                                .onSuccess(done -> segments.remove(segment)));
    }

    private Future<Void> deleteSegment(String segment) {
        copiedStates.remove(segment);
        checksums.remove(segment);
        return target.deleteTableSegment(segment);
    }

    private Future<Void> copyIfChanged(String label, String original, TableSegmentState state, String copy) {
        if (state.equals(copiedStates.get(original))) {
            return Future.succeededFuture();
        }
        boolean isRewritten = state.keyLength() == 0;
        AtomicLong checksum = new AtomicLong();
        return verifyContinuity(original, state)
                .compose(done -> budget.run(Math.min(state.length() + 1, BYTES_PER_COPY), () -> {
                    TablePageReader entries = reportingBytes(source.entries(original, state));
                    return target.copy(copy, isRewritten ? withChecksum(entries, checksum) : entries);
                }))
                .map(differed -> {
                    copiedStates.put(original, state);
                    Long previous = isRewritten ? checksums.put(original, checksum.get()) : null;
                    if (differed && (previous == null || previous != checksum.get())) {
                        changed.add(label);
                    }
                    return null;
                });
    }

    /** Without scope IDs, a segment that was recreated since its last copy is the only sign of a lost scope. */
    private Future<Void> verifyContinuity(String original, TableSegmentState state) {
        TableSegmentState copied = copiedStates.get(original);
        return copied != null && state.length() < copied.length()
                ? continuity.verify(scope)
                : continuity.verifyId(scope);
    }

    private TablePageReader reportingBytes(TablePageReader entries) {
        return () -> entries.next().map(page -> {
            listener.onCopied(page.stream()
                    .mapToLong(entry -> (long) entry.key().data().readableBytes()
                            + entry.value().readableBytes())
                    .sum());
            return page;
        });
    }

    /** Adds up the checksums of the entries, so that their order does not matter. */
    static TablePageReader withChecksum(TablePageReader entries, AtomicLong sum) {
        return () -> entries.next().map(page -> {
            page.forEach(entry -> {
                CRC32C crc = new CRC32C();
                crc.update(entry.key().data().nioBuffer());
                crc.update(entry.value().nioBuffer());
                sum.addAndGet(crc.getValue());
            });
            return page;
        });
    }

    /** Deletes the copy of a table that the source no longer has. Ignores tables that this mirror does not own. */
    private Future<Void> deleteIfNotFound(Throwable lookupFailure, Supplier<Future<Void>> delete) {
        return lookupFailure instanceof NotFoundException ? deleteCopy(delete) : Future.failedFuture(lookupFailure);
    }

    private Future<Void> deleteCopy(Supplier<Future<Void>> delete) {
        return continuity
                .verify(scope)
                .compose(done -> delete.get()
                        .recover(cause -> cause instanceof NotFoundException || cause instanceof ConflictException
                                ? Future.succeededFuture()
                                : Future.failedFuture(cause)));
    }

    /** Releases all of this mirror's table segments in a scope, and adds their names to {@code released}. */
    static Future<Void> release(MirrorTarget target, String scope, List<String> released) {
        Function<String, Future<Void>> release = segment -> target.releaseTableSegment(segment)
                .map(wasOwned -> wasOwned && released.add(segment))
                .mapEmpty();
        // The first segment goes first: while it is claimed, the mirror may delete the whole table.
        Function<List<String>, Future<Void>> releaseTable = names -> release.apply(names.get(0))
                .compose(done -> BoundedFanOut.forEach(names.subList(1, names.size()), release));
        return segmentsOnTarget(target, scope)
                .compose(names -> BoundedFanOut.forEach(names, release))
                .compose(done -> target.contents().tables(scope))
                .compose(names -> BoundedFanOut.forEach(
                        names, table -> target.contents().segments(table).compose(releaseTable)));
    }
}
