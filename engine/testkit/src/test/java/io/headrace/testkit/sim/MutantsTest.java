/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.partition.ForwardingTurn;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableKey;
import io.headrace.engine.tables.TableRecord;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.util.ResourceLeakDetector;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Validates the invariant checks by injecting one bug at a time and expecting the simulation to detect it. */
@Tag("long")
class MutantsTest {
    private static final int SEEDS = 60;

    /** The type of the segment append record, and the offset of the writer's event number within it. */
    private static final int APPEND = 2;

    private static final int EVENT_NUMBER_OFFSET = 33;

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

    @ParameterizedTest
    @EnumSource(value = LogContractViolation.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void detectsLogContractViolation(LogContractViolation violation) {
        assertDetected(seed -> {
            JournalSimulation run = new JournalSimulation(seed);
            run.cluster.logs.injectViolation(violation);
            return run::run;
        });
    }

    @Test
    void detectsNondeterministicApply() {
        long[] calls = new long[1];
        assertJournalMutantDetected(onViolation -> new JournalMachine(onViolation) {
            @Override
            public void apply(int type, ByteBuf body, long frame, int offset) {
                super.apply(type, body, frame, (calls[0]++ & 63) == 0 ? offset + 1 : offset);
            }
        });
    }

    @Test
    void detectsIncompleteRestore() {
        assertJournalMutantDetected(onViolation -> new JournalMachine(onViolation) {
            @Override
            public void restore(ByteBuf in) {
                super.restore(in);
                clearLastOperation(1);
            }
        });
    }

    @Test
    void detectsStateChangeOutsideApply() {
        assertJournalMutantDetected(onViolation -> new JournalMachine(onViolation) {
            @Override
            public void execute(
                    JournalCommand command,
                    ReplyTo<? super JournalReply> replyTo,
                    Turn<JournalCommand, JournalReply> turn) {
                super.execute(command, replyTo, turn);
                clearLastOperation(4);
            }
        });
    }

    @Test
    void detectsReplyBeforeCommit() {
        assertJournalMutantDetected(onViolation -> new JournalMachine(onViolation) {
            @Override
            public void execute(
                    JournalCommand command,
                    ReplyTo<? super JournalReply> replyTo,
                    Turn<JournalCommand, JournalReply> turn) {
                super.execute(command, replyTo, new EarlyReplyTurn<>(turn));
            }
        });
    }

    @Test
    @Tag("soak")
    @Tag("scaled")
    void detectsPrematureLogTruncation() {
        assertJournalMutantDetected(onViolation -> new JournalMachine(onViolation) {
            @Override
            public long oldestFrame() {
                return Long.MAX_VALUE;
            }
        });
    }

    @Test
    void detectsSegmentReplyBeforeCommit() {
        assertSegmentsMutantDetected(() -> new ForwardingMachine<>(segments()) {
            @Override
            public void execute(
                    SegmentCommand command,
                    ReplyTo<? super SegmentReply> replyTo,
                    Turn<SegmentCommand, SegmentReply> turn) {
                super.execute(command, replyTo, new EarlyReplyTurn<>(turn));
            }
        });
    }

    @Test
    void detectsLostEventNumbers() {
        assertSegmentsMutantDetected(() -> new ForwardingMachine<>(segments()) {
            @Override
            public void apply(int type, ByteBuf body, long frame, int offset) {
                ByteBuf changed = body.copy();
                if (type == APPEND) {
                    int at = changed.readerIndex() + EVENT_NUMBER_OFFSET;
                    changed.setLong(at, changed.getLong(at) - 1);
                }
                super.apply(type, changed, frame, offset);
                changed.release();
            }
        });
    }

    @Test
    void detectsWrongDataOffset() {
        assertSegmentsMutantDetected(() -> new ForwardingMachine<>(segments()) {
            @Override
            public void apply(int type, ByteBuf body, long frame, int offset) {
                super.apply(type, body, frame, type == APPEND && frame % 50 == 0 ? offset - 1 : offset);
            }
        });
    }

    @Test
    void detectsExcessiveTruncation() {
        assertSegmentsMutantDetected(() -> new ForwardingMachine<>(segments()) {
            @Override
            public void execute(
                    SegmentCommand command,
                    ReplyTo<? super SegmentReply> replyTo,
                    Turn<SegmentCommand, SegmentReply> turn) {
                boolean isTruncate = command instanceof SegmentCommand.Truncate;
                super.execute(
                        isTruncate
                                ? new SegmentCommand.Truncate(
                                        command.segment(), ((SegmentCommand.Truncate) command).offset() + 1)
                                : command,
                        replyTo,
                        turn);
            }
        });
    }

    @Test
    void detectsUnconfirmedTableReads() {
        assertTablesMutantDetected(() -> new ForwardingMachine<>(segments()) {
            @Override
            public void execute(
                    SegmentCommand command,
                    ReplyTo<? super SegmentReply> replyTo,
                    Turn<SegmentCommand, SegmentReply> turn) {
                super.execute(command, replyTo, new ForwardingTurn<>(turn) {
                    @Override
                    public void replyConfirmed(long frame, ReplyTo<? super SegmentReply> to, SegmentReply reply) {
                        turn.replyAfter(frame, to, reply);
                    }
                });
            }
        });
    }

    @Test
    void detectsLostRemovals() {
        assertTablesMutantDetected(() -> new ForwardingMachine<>(segments()) {
            @Override
            public void apply(int type, ByteBuf body, long frame, int offset) {
                if (type != TableRecord.REMOVE) {
                    super.apply(type, body, frame, offset);
                }
            }
        });
    }

    @Test
    void detectsIgnoredConditions() {
        assertTablesMutantDetected(() -> new ForwardingMachine<>(segments()) {
            @Override
            public void execute(
                    SegmentCommand command,
                    ReplyTo<? super SegmentReply> replyTo,
                    Turn<SegmentCommand, SegmentReply> turn) {
                super.execute(
                        command instanceof SegmentCommand.TableOperation on ? withoutConditions(on) : command,
                        replyTo,
                        turn);
            }

            private SegmentCommand withoutConditions(SegmentCommand.TableOperation on) {
                if (!(on.command() instanceof TableCommand.Put put)) {
                    return on;
                }
                List<TableEntry> entries = put.entries().stream()
                        .map(entry -> new TableEntry(entry.key(), TableKey.ANY_VERSION, entry.value()))
                        .toList();
                return new SegmentCommand.TableOperation(
                        on.segment(), new TableCommand.Put(entries, TableCommand.ANY_LENGTH));
            }
        });
    }

    @Test
    void detectsRepeatedTableUpdates() {
        assertTablesMutantDetected(() -> new ForwardingMachine<>(segments()) {
            @Override
            public void execute(
                    SegmentCommand command,
                    ReplyTo<? super SegmentReply> replyTo,
                    Turn<SegmentCommand, SegmentReply> turn) {
                super.execute(
                        command instanceof SegmentCommand.UpdateTableOnce update
                                ? new SegmentCommand.TableOperation(update.segment(), update.change())
                                : command,
                        replyTo,
                        turn);
            }
        });
    }

    private static SegmentsMachine segments() {
        return SimulatedTier.untiered();
    }

    private static void assertSegmentsMutantDetected(Supplier<StateMachine<SegmentCommand, SegmentReply>> machines) {
        assertDetected(seed -> new SegmentsSimulation(seed, machines)::run);
    }

    private static void assertTablesMutantDetected(Supplier<StateMachine<SegmentCommand, SegmentReply>> machines) {
        assertDetected(seed -> new TablesSimulation(seed, machines)::run);
    }

    private static void assertJournalMutantDetected(Function<Consumer<String>, JournalMachine> machines) {
        assertDetected(seed -> new JournalSimulation(seed, machines)::run);
    }

    private static void assertDetected(LongFunction<Runnable> mutant) {
        Seeds.assertAnyFails(SEEDS, seed -> mutant.apply(seed).run());
    }

    /** Sends replies without waiting for a commit. */
    private static final class EarlyReplyTurn<C, R> extends ForwardingTurn<C, R> {
        EarlyReplyTurn(Turn<C, R> turn) {
            super(turn);
        }

        @Override
        public void reply(ReplyTo<? super R> replyTo, R reply) {
            replyTo.reply(reply);
        }
    }
}
