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
    private final Map<StreamName, Facts> streams = new HashMap<>();

    /** Number of replies checked. */
    long answers;

    /** Number of checkpoints retried with different transactions. */
    long repeated;

    /** Number of timestamps reported by writers. */
    long notes;

    /** See {@link StreamsView.Signs}. */
    long watermarked;

    long retained;
    long decisions;

    StreamsHistory(Simulation simulation) {
        this.simulation = simulation;
    }

    void add(StreamsView.Signs signs) {
        watermarked += signs.watermarked();
        retained += signs.retained();
        decisions += signs.decisions();
    }

    /** Records a command when it is sent, after which its effect may be observed. */
    Facts asked(StreamCommand command) {
        if (command instanceof StreamCommand.DeleteScopeRecursive delete) {
            streams.forEach((name, facts) -> {
                if (name.scope().equals(delete.scope())) {
                    facts.sealAsked = true;
                    facts.deleteAsked = true;
                }
            });
        }
        if (!(command instanceof StreamCommand.OfStream ofStream)) {
            return new Facts("");
        }
        Facts facts = of(ofStream.stream());
        if (command instanceof StreamCommand.SealStream) {
            facts.sealAsked = true;
        } else if (command instanceof StreamCommand.DeleteStream) {
            facts.deleteAsked = true;
        } else if (command instanceof StreamCommand.CommitTransaction c) {
            facts.transaction(c.transaction()).commitAsked = true;
        } else if (command instanceof StreamCommand.CommitTransactions c) {
            c.transactions().forEach(id -> facts.transaction(id).commitAsked = true);
        } else if (command instanceof StreamCommand.TruncateStream c && !facts.cuts.contains(c.cut())) {
            facts.cuts.add(c.cut());
        }
        return facts;
    }

    private Facts of(StreamName stream) {
        return streams.computeIfAbsent(stream, name -> new Facts(name.toString()));
    }

    /** Resets the history before a stream is created or recreated under this name. */
    void begin(StreamName stream) {
        streams.put(stream, new Facts(stream.toString()));
    }

    private static final class TransactionFacts {
        boolean commitAsked;
        long opened = NEVER;
        long committing = NEVER;
        long aborting = NEVER;
        long ended = NEVER;
    }

    /** The observed state of one stream incarnation. Each timestamp marks the first observation. */
    final class Facts {
        private final String name;
        private boolean sealAsked;
        private boolean deleteAsked;
        private long created = NEVER;
        private long sealed = NEVER;
        private long epochTold = NEVER;
        private int epoch;

        /** The requested truncation cuts. {@code head} is the index of the cut last observed as the stream's head. */
        private final List<StreamCut> cuts = new ArrayList<>();

        private int head = -1;
        private long headTold = NEVER;
        private final Map<Long, List<SegmentRange>> successors = new HashMap<>();
        private final Map<UUID, TransactionFacts> transactions = new HashMap<>();

        Facts(String name) {
            this.name = name;
        }

        private TransactionFacts transaction(UUID id) {
            return transactions.computeIfAbsent(id, i -> new TransactionFacts());
        }

        /** Verifies a reply as it leaves the partition. */
        void told(StreamCommand command, StreamReply reply, long sent) {
            answers++;
            if (name.isEmpty() || deleteAsked) {
                return;
            }
            if (isOfFormerLife(command, reply)) {
                return;
            } else if (isMissing(reply)) {
                require(created >= sent, command, reply, "stream was already created");
            } else if (reply instanceof CreateStreamStatus) {
                created = Math.min(created, now());
            } else if (reply == UpdateStreamStatus.STREAM_SEALED) {
                sealed(command, reply);
            } else if (command instanceof StreamCommand.SealStream && reply == UpdateStreamStatus.SUCCESS) {
                sealed(command, reply);
            } else if (reply instanceof Segments segments && command instanceof StreamCommand.GetCurrentSegments) {
                current(command, segments, sent);
            } else if (reply instanceof Segments segments && command instanceof StreamCommand.GetEpochSegments) {
                tile(command, segments.segments());
            } else if (reply instanceof Cut cut) {
                head(command, reply, cuts.indexOf(cut.cut()), sent);
            } else if (command instanceof StreamCommand.TruncateStream c && reply == UpdateStreamStatus.SUCCESS) {
                head(command, reply, cuts.indexOf(c.cut()), sent);
            } else if (reply instanceof Successors found) {
                successors((StreamCommand.GetSuccessors) command, found);
            } else {
                transaction(command, reply, sent);
            }
        }

        private void sealed(StreamCommand command, StreamReply reply) {
            require(sealAsked, command, reply, "no seal was requested");
            sealed = Math.min(sealed, now());
        }

        private void current(StreamCommand command, Segments reply, long sent) {
            if (reply.segments().isEmpty()) {
                sealed(command, reply);
                return;
            }
            require(sealed >= sent, command, reply, "stream was already sealed");
            tile(command, reply.segments());
            int newest = reply.segments().stream()
                    .mapToInt(s -> SegmentName.epochOf(s.id()))
                    .max()
                    .orElse(0);
            require(newest >= epoch || epochTold >= sent, command, reply, "stream had already reached epoch " + epoch);
            if (newest > epoch) {
                epoch = newest;
                epochTold = now();
            }
        }

        private void head(StreamCommand command, StreamReply reply, int place, long sent) {
            require(
                    place >= head || headTold >= sent,
                    command,
                    reply,
                    "stream head moved backwards; truncation cuts: " + cuts);
            if (place > head) {
                head = place;
                headTold = now();
            }
        }

        private void tile(StreamCommand command, List<SegmentRange> segments) {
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
        private void successors(StreamCommand.GetSuccessors command, Successors reply) {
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
                tile(command, created.segments());
            } else if (command instanceof StreamCommand.CommitTransaction c) {
                TransactionFacts t = transaction(c.transaction());
                if (reply == TransactionStatus.SUCCESS) {
                    committing(t, command, reply);
                } else {
                    require(t.committing >= sent, command, reply, "commit was already accepted");
                }
            } else if (command instanceof StreamCommand.CommitTransactions c
                    && reply.equals(new TransactionsCommitted(true))) {
                c.transactions().forEach(id -> committing(transaction(id), command, reply));
            } else if (reply.equals(new TransactionsCommitted(false))) {
                repeated++;
            } else if (command instanceof StreamCommand.AbortTransaction c) {
                TransactionFacts t = transaction(c.transaction());
                if (reply == TransactionStatus.SUCCESS) {
                    aborting(t, command, reply);
                } else {
                    require(t.aborting >= sent, command, reply, "abort was already accepted");
                }
            } else if (command instanceof StreamCommand.GetTransactionState c) {
                state(transaction(c.transaction()), command, (TransactionState) reply, sent);
            }
        }

        private void state(TransactionFacts t, StreamCommand command, TransactionState state, long sent) {
            if (t.opened == NEVER && !t.commitAsked) {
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
                    committing(t, command, state);
                }
                case COMMITTED -> {
                    committing(t, command, state);
                    t.ended = Math.min(t.ended, now());
                }
                case ABORTING -> {
                    require(t.ended >= sent, command, state, "transaction had already completed");
                    aborting(t, command, state);
                }
                case ABORTED -> {
                    aborting(t, command, state);
                    t.ended = Math.min(t.ended, now());
                }
            }
        }

        private void committing(TransactionFacts t, StreamCommand command, StreamReply reply) {
            require(t.commitAsked && t.aborting == NEVER, command, reply, "transaction was expected to abort");
            t.committing = Math.min(t.committing, now());
        }

        private void aborting(TransactionFacts t, StreamCommand command, StreamReply reply) {
            require(t.committing == NEVER, command, reply, "transaction was expected to commit");
            t.aborting = Math.min(t.aborting, now());
        }

        private long now() {
            return simulation.micros();
        }

        private void require(boolean condition, StreamCommand command, StreamReply reply, String why) {
            if (!condition) {
                throw simulation.violation("stream " + name + " replied to " + command + " with " + reply + "; " + why);
            }
        }
    }

    /** A writer may request the successors of a segment from a previous incarnation of the stream. */
    private static boolean isOfFormerLife(StreamCommand command, StreamReply reply) {
        return command instanceof StreamCommand.GetSuccessors
                && reply instanceof Failed failed
                && failed.message().contains("never had");
    }

    private static boolean isMissing(StreamReply reply) {
        return (reply instanceof Failed failed && failed.code() == Code.NOT_FOUND)
                || reply == UpdateStreamStatus.STREAM_NOT_FOUND
                || reply == DeleteStreamStatus.STREAM_NOT_FOUND
                || reply == TransactionStatus.STREAM_NOT_FOUND
                || reply.equals(new Exists(false));
    }
}
