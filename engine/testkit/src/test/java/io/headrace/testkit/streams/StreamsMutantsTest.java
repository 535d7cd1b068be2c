/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.calls.CallStamp.Progress;
import io.headrace.engine.partition.ForwardingTurn;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.SegmentCallSender;
import io.headrace.engine.streams.api.StreamCallSender;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.testkit.runner.Seeds;
import io.headrace.testkit.sim.ForwardingMachine;
import io.netty.buffer.ByteBuf;
import io.netty.util.ResourceLeakDetector;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Injects one bug at a time and expects the simulation to detect it. */
@Tag("long")
class StreamsMutantsTest {
    private static final int SEEDS = 500;

    /** The row type that stores the commit numbers of prepared-transaction owners. */
    private static final int COMMIT_NUMBERS_ROW = 24;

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
    void detectsReplyBeforeCommit() {
        assertDetected(() -> wrapTurns(EarlyReplyTurn::new));
    }

    @Test
    void detectsCallBeforeCommit() {
        assertDetected(() -> wrapTurns(turn -> new ForwardingTurn<>(turn) {
            @Override
            public void afterCommit(Runnable output) {
                output.run();
            }
        }));
    }

    @Test
    void detectsReplyFromStaleOwner() {
        assertDetected(() -> wrapTurns(turn -> new ForwardingTurn<>(turn) {
            @Override
            public void replyConfirmed(ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
                reply(replyTo, reply);
            }
        }));
    }

    @Test
    void detectsWorkflowNotResumedAfterFailover() {
        assertDetected(() -> new Mutation() {
            @Override
            StateMachine<StreamCommand, StreamReply> streams(StateMachine<StreamCommand, StreamReply> original) {
                return new ForwardingMachine<>(original) {
                    @Override
                    public void recovered(Turn<StreamCommand, StreamReply> turn) {}
                };
            }
        });
    }

    @Test
    void detectsMissingLeaseExpiry() {
        assertDetected(() -> new Mutation() {
            @Override
            StateMachine<StreamCommand, StreamReply> streams(StateMachine<StreamCommand, StreamReply> original) {
                return new ForwardingMachine<>(original) {
                    private long started;

                    @Override
                    public void tick(Turn<StreamCommand, StreamReply> turn) {
                        started = started == 0 ? turn.now() : started;
                        super.tick(new ForwardingTurn<>(turn) {
                            @Override
                            public long now() {
                                return Math.min(turn.now(), started + 5_000);
                            }
                        });
                    }
                };
            }
        });
    }

    /** This mutant commits a checkpoint twice when a job retries it. */
    @Test
    void detectsLostCommitNumbers() {
        assertDetected(() -> new Mutation() {
            @Override
            StateMachine<StreamCommand, StreamReply> streams(StateMachine<StreamCommand, StreamReply> original) {
                return new ForwardingMachine<>(original) {
                    @Override
                    public void apply(int type, ByteBuf body, long frame, int offset) {
                        if (body.getByte(body.readerIndex()) != COMMIT_NUMBERS_ROW) {
                            super.apply(type, body, frame, offset);
                        }
                    }
                };
            }
        });
    }

    @Test
    void detectsPartialCommit() {
        assertDetected(() -> stubCalls(
                command -> command instanceof SegmentCommand.MergeBatch && segmentNumber(command) % 2 == 1,
                command -> new SegmentReply.Merged(Collections.nCopies(
                        ((SegmentCommand.MergeBatch) command).sources().size(), 0L))));
    }

    @Test
    void detectsPartiallyDroppedTransaction() {
        assertDetected(() -> new Mutation() {
            @Override
            SegmentCallSender segmentCalls(SegmentCallSender original) {
                return (call, replyTo) -> {
                    if (commandOf(call) instanceof SegmentCommand.MergeBatch merge && segmentNumber(merge) % 2 == 1) {
                        merge.sources().forEach(s -> original.call(new SegmentCommand.Delete(s), new NoOpReplyTo<>()));
                    }
                    original.call(call, replyTo);
                };
            }
        });
    }

    @Test
    void detectsOutOfOrderCommit() {
        assertDetected(() -> rewriteCalls(command -> {
            if (command instanceof SegmentCommand.MergeBatch merge) {
                List<String> sources = new ArrayList<>(merge.sources());
                Collections.reverse(sources);
                return new SegmentCommand.MergeBatch(merge.segment(), sources);
            }
            return command;
        }));
    }

    @Test
    void detectsSkippedSegmentSeal() {
        assertDetected(
                () -> stubCalls(command -> command instanceof SegmentCommand.Seal, c -> SegmentReply.Ok.INSTANCE));
    }

    @Test
    void detectsSkippedSegmentDeletion() {
        assertDetected(() -> stubCalls(
                command -> command instanceof SegmentCommand.Delete
                        && command.segment().contains("#transaction."),
                c -> SegmentReply.Ok.INSTANCE));
    }

    @Test
    void detectsSkippedSegmentCreation() {
        assertDetected(() -> stubCalls(
                command -> command instanceof SegmentCommand.Create && segmentNumber(command) == 3,
                c -> SegmentReply.Ok.INSTANCE));
    }

    /** This mutant seals the old segments as soon as the first successor is created. */
    @Test
    void detectsSealBeforeSuccessorsAreKnown() {
        assertDetected(() -> new Mutation() {
            private final Set<String> created = new HashSet<>();

            @Override
            SegmentCallSender segmentCalls(SegmentCallSender original) {
                return (call, replyTo) -> {
                    SegmentCommand command = commandOf(call);
                    boolean plain = command instanceof SegmentCommand.Create
                            && !SegmentName.isTransactionSegment(command.segment());
                    if (plain && created.add(command.segment())) {
                        SegmentName name = SegmentName.parse(command.segment()).orElseThrow();
                        for (String other : created) {
                            SegmentName before = SegmentName.parse(other).orElseThrow();
                            if (before.scopedStream().equals(name.scopedStream()) && before.epoch() < name.epoch()) {
                                original.call(new SegmentCommand.Seal(other), new NoOpReplyTo<>());
                            }
                        }
                    }
                    original.call(call, replyTo);
                };
            }
        });
    }

    @Test
    @Tag("soak")
    @Tag("scaled")
    void detectsMissingRetries() {
        assertDetected(() -> new Mutation() {
            private final Set<SegmentCommand> sent = Collections.newSetFromMap(new IdentityHashMap<>());

            @Override
            SegmentCallSender segmentCalls(SegmentCallSender original) {
                return (call, replyTo) -> {
                    if (sent.add(commandOf(call))) {
                        original.call(call, replyTo);
                    }
                };
            }
        });
    }

    @Test
    void detectsExecutionOfOutdatedSegmentCalls() {
        assertDetected(() -> new Mutation() {
            @Override
            SegmentCallSender segmentCalls(SegmentCallSender original) {
                return (call, replyTo) -> original.call(commandOf(call), replyTo);
            }
        });
    }

    @Test
    @Tag("soak")
    @Tag("scaled")
    void detectsExecutionOfOutdatedStreamCalls() {
        assertDetected(() -> new Mutation() {
            @Override
            StreamCallSender streamCalls(StreamCallSender original) {
                return (call, replyTo) -> original.call(((InternalCommand.WorkflowCall) call).command(), replyTo);
            }
        });
    }

    @Test
    void detectsMissingCallProgress() {
        assertDetected(() -> new Mutation() {
            @Override
            SegmentCallSender segmentCalls(SegmentCallSender original) {
                return (call, replyTo) -> {
                    CallStamp stamp = ((SegmentCommand.WorkflowCall) call).stamp();
                    CallStamp withoutProgress =
                            new CallStamp(stamp.caller(), stamp.owner(), stamp.number(), new Progress(0, List.of()));
                    original.call(new SegmentCommand.WorkflowCall(withoutProgress, commandOf(call)), replyTo);
                };
            }
        });
    }

    @Test
    void detectsExcessiveTruncation() {
        assertDetected(() -> rewriteCalls(command -> command instanceof SegmentCommand.Truncate truncate
                ? new SegmentCommand.Truncate(truncate.segment(), truncate.offset() + 1)
                : command));
    }

    @Test
    void detectsSkippedTruncation() {
        assertDetected(() -> stubCalls(
                command -> command instanceof SegmentCommand.Delete
                        && !SegmentName.isTransactionSegment(command.segment()),
                c -> SegmentReply.Ok.INSTANCE));
    }

    private static SegmentCommand commandOf(SegmentCommand call) {
        return call instanceof SegmentCommand.WorkflowCall called ? called.command() : call;
    }

    private static int segmentNumber(SegmentCommand command) {
        return SegmentName.parse(command.segment()).orElseThrow().number();
    }

    private static Mutation wrapTurns(
            Function<Turn<StreamCommand, StreamReply>, Turn<StreamCommand, StreamReply>> change) {
        return new Mutation() {
            @Override
            StateMachine<StreamCommand, StreamReply> streams(StateMachine<StreamCommand, StreamReply> original) {
                return new ForwardingMachine<>(original) {
                    @Override
                    public void execute(
                            StreamCommand command,
                            ReplyTo<? super StreamReply> replyTo,
                            Turn<StreamCommand, StreamReply> turn) {
                        super.execute(command, replyTo, change.apply(turn));
                    }

                    @Override
                    public void recovered(Turn<StreamCommand, StreamReply> turn) {
                        super.recovered(change.apply(turn));
                    }

                    @Override
                    public void tick(Turn<StreamCommand, StreamReply> turn) {
                        super.tick(change.apply(turn));
                    }
                };
            }
        };
    }

    /** Returns a mutation that replies to matching calls without executing them. */
    private static Mutation stubCalls(
            Predicate<SegmentCommand> filter, Function<SegmentCommand, SegmentReply> stubReply) {
        return new Mutation() {
            @Override
            SegmentCallSender segmentCalls(SegmentCallSender original) {
                return (call, replyTo) -> {
                    if (filter.test(commandOf(call))) {
                        replyTo.reply(stubReply.apply(commandOf(call)));
                    } else {
                        original.call(call, replyTo);
                    }
                };
            }
        };
    }

    /** Returns a mutation that rewrites commands before they are executed. */
    private static Mutation rewriteCalls(Function<SegmentCommand, SegmentCommand> change) {
        return new Mutation() {
            @Override
            SegmentCallSender segmentCalls(SegmentCallSender original) {
                return (call, replyTo) -> original.call(
                        new SegmentCommand.WorkflowCall(
                                ((SegmentCommand.WorkflowCall) call).stamp(), change.apply(commandOf(call))),
                        replyTo);
            }
        };
    }

    private static void assertDetected(Supplier<Mutation> mutant) {
        Seeds.assertAnyFails(SEEDS, seed -> new StreamsSimulation(seed, mutant.get()).run());
    }

    private static final class NoOpReplyTo<R> implements ReplyTo<R> {
        @Override
        public void reply(R reply) {}

        @Override
        public void lost(String reason) {}
    }

    /** Sends replies without waiting for a commit. */
    private static final class EarlyReplyTurn extends ForwardingTurn<StreamCommand, StreamReply> {
        EarlyReplyTurn(Turn<StreamCommand, StreamReply> turn) {
            super(turn);
        }

        @Override
        public void reply(ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
            replyTo.reply(reply);
        }

        @Override
        public void replyConfirmed(ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
            replyTo.reply(reply);
        }
    }
}
