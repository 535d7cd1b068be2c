/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.StreamsView;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CreateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.Cut;
import io.headrace.engine.streams.api.StreamReply.DeleteStreamStatus;
import io.headrace.engine.streams.api.StreamReply.Exists;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.Successors;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.StreamReply.TransactionStatus;
import io.headrace.engine.streams.api.StreamReply.TransactionsCommitted;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.testkit.sim.Simulation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Records the replies from {@code streams} partitions. Each reply must be consistent with all replies released before
 * its command was sent, regardless of which owner produced it.
 */
final class StreamsHistory {
    private static final long NEVER = Long.MAX_VALUE;

    private final Simulation simulation;
    private final Map<StreamName, ObservedStream> streams = new HashMap<>();

    /** Number of replies checked. */
    long replies;

    /** Number of checkpoints retried with different transactions. */
    long repeatedCheckpoints;

    /** Number of timestamps reported by writers. */
    long timestamps;

    /** See {@link StreamsView.BackgroundActivity}. */
    long watermarked;

    long retained;
    long decisions;

    StreamsHistory(Simulation simulation) {
        this.simulation = simulation;
    }

    void add(StreamsView.BackgroundActivity signs) {
        watermarked += signs.watermarked();
        retained += signs.retained();
        decisions += signs.decisions();
    }

    /** Records a command when it is sent, after which its effect may be observed. */
    ObservedStream recordCommand(StreamCommand command) {
        if (command instanceof StreamCommand.DeleteScopeRecursive delete) {
            streams.forEach((name, observed) -> {
                if (name.scope().equals(delete.scope())) {
                    observed.sealRequested = true;
                    observed.deleteRequested = true;
                }
            });
        }
        if (!(command instanceof StreamCommand.OfStream ofStream)) {
            return new ObservedStream("");
        }
        ObservedStream observed = of(ofStream.stream());
        if (command instanceof StreamCommand.SealStream) {
            observed.sealRequested = true;
        } else if (command instanceof StreamCommand.DeleteStream) {
            observed.deleteRequested = true;
        } else if (command instanceof StreamCommand.CommitTransaction c) {
            observed.transaction(c.transaction()).commitRequested = true;
        } else if (command instanceof StreamCommand.CommitTransactions c) {
            c.transactions().forEach(id -> observed.transaction(id).commitRequested = true);
        } else if (command instanceof StreamCommand.TruncateStream c && !observed.cuts.contains(c.cut())) {
            observed.cuts.add(c.cut());
        }
        return observed;
    }

    private ObservedStream of(StreamName stream) {
        return streams.computeIfAbsent(stream, name -> new ObservedStream(name.toString()));
    }

    /** Resets the history before a stream is created or recreated under this name. */
    void reset(StreamName stream) {
        streams.put(stream, new ObservedStream(stream.toString()));
    }

    private static final class ObservedTransaction {
        boolean commitRequested;
        long opened = NEVER;
        long committing = NEVER;
        long aborting = NEVER;
        long ended = NEVER;
    }

    /** The observed state of one stream incarnation. Each timestamp marks the first observation. */
    final class ObservedStream {
        private final String name;
        private boolean sealRequested;
        private boolean deleteRequested;
        private long created = NEVER;
        private long sealed = NEVER;
        private long epochObservedAt = NEVER;
        private int epoch;

        /** The requested truncation cuts. {@code head} is the index of the cut last observed as the stream's head. */
        private final List<StreamCut> cuts = new ArrayList<>();

        private int head = -1;
        private long headObservedAt = NEVER;
        private final Map<Long, List<SegmentRange>> successors = new HashMap<>();
        private final Map<UUID, ObservedTransaction> transactions = new HashMap<>();

        ObservedStream(String name) {
            this.name = name;
        }

        private ObservedTransaction transaction(UUID id) {
            return transactions.computeIfAbsent(id, i -> new ObservedTransaction());
        }

        /** Verifies a reply as it leaves the partition. */
        void checkReply(StreamCommand command, StreamReply reply, long sent) {
            replies++;
            if (name.isEmpty() || deleteRequested) {
                return;
            }
            if (isFromPreviousIncarnation(command, reply)) {
                return;
            } else if (isMissing(reply)) {
                require(created >= sent, command, reply, "stream was already created");
            } else if (reply instanceof CreateStreamStatus) {
                created = Math.min(created, now());
            } else if (reply == UpdateStreamStatus.STREAM_SEALED) {
                checkSealed(command, reply);
            } else if (command instanceof StreamCommand.SealStream && reply == UpdateStreamStatus.SUCCESS) {
                checkSealed(command, reply);
            } else if (reply instanceof Segments segments && command instanceof StreamCommand.GetCurrentSegments) {
                checkCurrentSegments(command, segments, sent);
            } else if (reply instanceof Segments segments && command instanceof StreamCommand.GetEpochSegments) {
                checkKeySpaceCoverage(command, segments.segments());
            } else if (reply instanceof Cut cut) {
                checkHead(command, reply, cuts.indexOf(cut.cut()), sent);
            } else if (command instanceof StreamCommand.TruncateStream c && reply == UpdateStreamStatus.SUCCESS) {
                checkHead(command, reply, cuts.indexOf(c.cut()), sent);
            } else if (reply instanceof Successors found) {
                checkSuccessors((StreamCommand.GetSuccessors) command, found);
            } else {
                transaction(command, reply, sent);
            }
        }

        private void checkSealed(StreamCommand command, StreamReply reply) {
            require(sealRequested, command, reply, "no seal was requested");
            sealed = Math.min(sealed, now());
        }

        private void checkCurrentSegments(StreamCommand command, Segments reply, long sent) {
            if (reply.segments().isEmpty()) {
                checkSealed(command, reply);
                return;
            }
            require(sealed >= sent, command, reply, "stream was already sealed");
            checkKeySpaceCoverage(command, reply.segments());
            int newest = reply.segments().stream()
                    .mapToInt(s -> SegmentName.epochOf(s.id()))
                    .max()
                    .orElse(0);
            require(
                    newest >= epoch || epochObservedAt >= sent,
                    command,
                    reply,
                    "stream had already reached epoch " + epoch);
            if (newest > epoch) {
                epoch = newest;
                epochObservedAt = now();
            }
        }

        private void checkHead(StreamCommand command, StreamReply reply, int cutIndex, long sent) {
            require(
                    cutIndex >= head || headObservedAt >= sent,
                    command,
                    reply,
                    "stream head moved backwards; truncation cuts: " + cuts);
            if (cutIndex > head) {
                head = cutIndex;
                headObservedAt = now();
            }
        }

        private void checkKeySpaceCoverage(StreamCommand command, List<SegmentRange> segments) {
            double covered = 0;
            List<SegmentRange> sorted = new ArrayList<>(segments);
            sorted.sort(Comparator.comparingDouble(SegmentRange::low));
            for (SegmentRange segment : sorted) {
                require(segment.low() == covered, command, new Segments(segments), "key ranges must be contiguous");
                covered = segment.high();
            }
            require(covered == 1, command, new Segments(segments), "all keys must be covered");
        }

        /**
         * Verifies that a segment's successors never change once known. An empty list does not imply that the stream is
         * sealed.
         */
        private void checkSuccessors(StreamCommand.GetSuccessors command, Successors reply) {
            List<SegmentRange> found = reply.successors().stream()
                    .map(StreamReply.Successor::segment)
                    .toList();
            List<SegmentRange> before = successors.get(command.segmentId());
            if (before != null) {
                require(before.equals(found), command, reply, "successors were previously " + before);
            } else if (!found.isEmpty()) {
                successors.put(command.segmentId(), found);
            }
        }

        private void transaction(StreamCommand command, StreamReply reply, long sent) {
            if (reply instanceof TransactionCreated created) {
                transaction(created.transaction()).opened = now();
                checkKeySpaceCoverage(command, created.segments());
            } else if (command instanceof StreamCommand.CommitTransaction c) {
                ObservedTransaction t = transaction(c.transaction());
                if (reply == TransactionStatus.SUCCESS) {
                    checkCommitting(t, command, reply);
                } else {
                    require(t.committing >= sent, command, reply, "commit was already accepted");
                }
            } else if (command instanceof StreamCommand.CommitTransactions c
                    && reply.equals(new TransactionsCommitted(true))) {
                c.transactions().forEach(id -> checkCommitting(transaction(id), command, reply));
            } else if (reply.equals(new TransactionsCommitted(false))) {
                repeatedCheckpoints++;
            } else if (command instanceof StreamCommand.AbortTransaction c) {
                ObservedTransaction t = transaction(c.transaction());
                if (reply == TransactionStatus.SUCCESS) {
                    checkAborting(t, command, reply);
                } else {
                    require(t.aborting >= sent, command, reply, "abort was already accepted");
                }
            } else if (command instanceof StreamCommand.GetTransactionState c) {
                checkState(transaction(c.transaction()), command, (TransactionState) reply, sent);
            }
        }

        private void checkState(ObservedTransaction t, StreamCommand command, TransactionState state, long sent) {
            if (t.opened == NEVER && !t.commitRequested) {
                // The transaction belongs to a previous incarnation of the stream.
                return;
            }
            switch (state) {
                case UNKNOWN -> require(t.opened >= sent, command, state, "transaction was already opened");
                case OPEN -> {
                    boolean decided = t.committing < sent || t.aborting < sent;
                    require(!decided, command, state, "transaction outcome was already decided");
                }
                case COMMITTING -> {
                    require(t.ended >= sent, command, state, "transaction had already completed");
                    checkCommitting(t, command, state);
                }
                case COMMITTED -> {
                    checkCommitting(t, command, state);
                    t.ended = Math.min(t.ended, now());
                }
                case ABORTING -> {
                    require(t.ended >= sent, command, state, "transaction had already completed");
                    checkAborting(t, command, state);
                }
                case ABORTED -> {
                    checkAborting(t, command, state);
                    t.ended = Math.min(t.ended, now());
                }
            }
        }

        private void checkCommitting(ObservedTransaction t, StreamCommand command, StreamReply reply) {
            require(t.commitRequested && t.aborting == NEVER, command, reply, "transaction was expected to abort");
            t.committing = Math.min(t.committing, now());
        }

        private void checkAborting(ObservedTransaction t, StreamCommand command, StreamReply reply) {
            require(t.committing == NEVER, command, reply, "transaction was expected to commit");
            t.aborting = Math.min(t.aborting, now());
        }

        private long now() {
            return simulation.micros();
        }

        private void require(boolean condition, StreamCommand command, StreamReply reply, String reason) {
            if (!condition) {
                throw simulation.violation(
                        "stream " + name + " replied to " + command + " with " + reply + "; " + reason);
            }
        }
    }

    /** A writer may request the successors of a segment from a previous incarnation of the stream. */
    private static boolean isFromPreviousIncarnation(StreamCommand command, StreamReply reply) {
        return command instanceof StreamCommand.GetSuccessors
                && reply instanceof Failed failed
                && failed.message().contains("does not belong to stream");
    }

    private static boolean isMissing(StreamReply reply) {
        return (reply instanceof Failed failed && failed.code() == Code.NOT_FOUND)
                || reply == UpdateStreamStatus.STREAM_NOT_FOUND
                || reply == DeleteStreamStatus.STREAM_NOT_FOUND
                || reply == TransactionStatus.STREAM_NOT_FOUND
                || reply.equals(new Exists(false));
    }
}
