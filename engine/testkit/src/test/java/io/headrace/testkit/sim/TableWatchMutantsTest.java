/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.TableChange;
import io.headrace.codecs.wire.TableWatchCursor;
import io.headrace.codecs.wire.TableWatchCursor.Phase;
import io.headrace.engine.partition.ForwardingTurn;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentCommand.WatchTable;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableReply;
import io.headrace.engine.tables.TableReply.WatchPage;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBufUtil;
import io.netty.util.ResourceLeakDetector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Injects one mistake at a time into table watches, and expects the simulation to detect it. */
@Tag("long")
class TableWatchMutantsTest {
    private static final int SEEDS = 100;

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();

    /** A run aborted by a violation does not release its buffers. */
    @BeforeEach
    void disableLeakDetection() {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(level);
    }

    @Test
    void detectsChangeListAssumedCompleteAfterRestart() {
        assertDetected(
                "differs from the table",
                seed -> new TablesSimulation(seed, () -> new Mutant() {
                    private long restartMillis;

                    @Override
                    public void recovered(Turn<SegmentCommand, SegmentReply> turn) {
                        restartMillis = turn.now();
                        super.recovered(turn);
                    }

                    @Override
                    WatchPage alter(WatchTable watch, WatchPage page) {
                        boolean precedesRestart = watch.request().cursor().modifiedMillis() < restartMillis;
                        return precedesRestart && page.next().phase() == Phase.START
                                ? new WatchPage(List.of(), TableWatchCursor.LATEST)
                                : page;
                    }
                }));
    }

    @Test
    void detectsPositionTakenAfterSnapshot() {
        assertDetected(
                "differs from the table",
                seed -> new TablesSimulation(seed, () -> new Mutant() {
                    @Override
                    WatchPage alter(WatchTable watch, WatchPage page) {
                        boolean endsSnapshot = watch.request().cursor().isInSnapshot()
                                && !page.next().isInSnapshot();
                        return endsSnapshot ? new WatchPage(page.entries(), TableWatchCursor.LATEST) : page;
                    }
                }));
    }

    @Test
    void detectsUnlistedKeysKeptAfterSnapshot() {
        assertDetected(
                "differs from the table",
                seed -> new TablesSimulation(
                        seed, SimulatedTier::untiered, change -> !(change instanceof TableChange.SnapshotEnd)));
    }

    @Test
    void detectsOldValuesInChangeList() {
        assertDetected(
                "decreased",
                seed -> new TablesSimulation(seed, () -> new Mutant() {
                    private final Map<String, NavigableMap<Long, TableEntry>> oldEntries = new HashMap<>();

                    @Override
                    void onStored(String segment, TableEntry entry) {
                        historyOf(segment, entry).put(entry.version(), entry);
                    }

                    @Override
                    WatchPage alter(WatchTable watch, WatchPage page) {
                        TableWatchCursor cursor = watch.request().cursor();
                        List<TableEntry> entries = new ArrayList<>();
                        for (TableEntry current : page.entries()) {
                            if (!cursor.isInSnapshot()) {
                                entries.addAll(historyOf(watch.segment(), current)
                                        .subMap(cursor.position(), page.next().position())
                                        .values());
                            }
                            entries.add(current);
                        }
                        return new WatchPage(entries, page.next());
                    }

                    private NavigableMap<Long, TableEntry> historyOf(String segment, TableEntry entry) {
                        return oldEntries.computeIfAbsent(
                                segment + ByteBufUtil.hexDump(entry.key()), key -> new TreeMap<>());
                    }
                }));
    }

    private static void assertDetected(String violation, LongFunction<TablesSimulation> mutant) {
        assertThat(Seeds.assertAnyFails(SEEDS, seed -> mutant.apply(seed).run()))
                .hasMessageContaining(violation);
    }

    /** Alters the replies to watches. */
    private abstract static class Mutant extends ForwardingMachine<SegmentCommand, SegmentReply> {
        Mutant() {
            super(SimulatedTier.untiered());
        }

        abstract WatchPage alter(WatchTable watch, WatchPage page);

        void onStored(String segment, TableEntry entry) {}

        @Override
        public void execute(
                SegmentCommand command,
                ReplyTo<? super SegmentReply> replyTo,
                Turn<SegmentCommand, SegmentReply> turn) {
            super.execute(command, replyTo, new ForwardingTurn<>(turn) {
                @Override
                public void replyAfter(long frame, ReplyTo<? super SegmentReply> to, SegmentReply reply) {
                    reportStored(command, reply);
                    turn.replyAfter(frame, to, alterPage(command, reply));
                }

                @Override
                public void replyConfirmed(long frame, ReplyTo<? super SegmentReply> to, SegmentReply reply) {
                    turn.replyConfirmed(frame, to, alterPage(command, reply));
                }
            });
        }

        private void reportStored(SegmentCommand command, SegmentReply reply) {
            if (reply instanceof SegmentReply.TableResult result
                    && result.reply() instanceof TableReply.Stored stored) {
                Iterator<Long> versions = stored.versions().iterator();
                for (TableEntry entry : ((TableCommand.Put)
                                (command instanceof SegmentCommand.UpdateTableOnce update
                                        ? update.change()
                                        : ((SegmentCommand.TableOperation) command).command()))
                        .entries()) {
                    onStored(command.segment(), new TableEntry(entry.key(), versions.next(), entry.value()));
                }
            }
        }

        private SegmentReply alterPage(SegmentCommand command, SegmentReply reply) {
            return command instanceof WatchTable watch && reply instanceof SegmentReply.TableResult result
                    ? new SegmentReply.TableResult(alter(watch, (WatchPage) result.reply()))
                    : reply;
        }
    }
}
