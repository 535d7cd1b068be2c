/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.codec.WireName;
import io.headrace.engine.segments.SegmentLoad;
import io.headrace.engine.segments.SegmentReply;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Commands that {@code streams} partitions send to each other and to themselves. All are idempotent. */
public sealed interface InternalCommand extends StreamCommand.Internal {

    /** An internal command that targets one stream. */
    sealed interface AboutStream extends InternalCommand {
        StreamName stream();

        @Override
        default String scope() {
            return stream().scope();
        }
    }

    /**
     * Creates a mark stream or a reader group's state stream, even if the scope is being deleted. Reply:
     * {@link StreamReply.CreateStreamStatus}.
     */
    record EnsureStream(StreamName stream, StreamConfiguration configuration) implements AboutStream {}

    /**
     * Subscribes a reader group to a stream, or resets the subscription if the generation is higher. Reply:
     * {@link StreamReply.UpdateSubscriberStatus}.
     *
     * @param start the group's start position; unbounded for the head of the stream
     */
    record AddSubscriber(StreamName stream, String subscriber, UUID groupId, long generation, StreamCut start)
            implements AboutStream {}

    /**
     * Unsubscribes a reader group. Succeeds even if the stream or subscriber does not exist. Reply:
     * {@link StreamReply.UpdateSubscriberStatus}.
     */
    record RemoveSubscriber(StreamName stream, String subscriber, UUID groupId) implements AboutStream {}

    /** Reports a segment's load. The reply is always {@link StreamReply.Accepted}. */
    record ReportLoad(StreamName stream, long segmentId, SegmentLoad load) implements AboutStream {

        /**
         * Creates a load report for the segment's stream, or returns empty if the segment does not belong to a stream.
         */
        public static Optional<ReportLoad> of(String segment, SegmentLoad load) {
            return SegmentName.parse(segment)
                    .map(name -> new ReportLoad(new StreamName(name.scope(), name.stream()), name.id(), load));
        }
    }

    /**
     * Wraps a command sent by a workflow. A stale call receives {@link StreamReply.Outdated}; see {@link CallStamp}.
     */
    @WireName("Called")
    record WorkflowCall(CallStamp stamp, StreamCommand command) implements InternalCommand {
        @Override
        public String scope() {
            return command.scope();
        }
    }

    /**
     * Notifies the partition that one of its calls received a reply or was lost. Has no reply.
     *
     * @param run the ID of the run that sent the call
     * @param call the index of the call within the run
     * @param segmentReply the reply from a {@code segments} partition
     * @param streamReply the reply from a {@code streams} partition; both replies are null if the call was lost
     */
    record CallDone(
            long run,
            int call,
            @Nullable SegmentReply segmentReply,
            @Nullable StreamReply streamReply) implements InternalCommand {
        @Override
        public String scope() {
            return "";
        }
    }

    /**
     * Removes the names of deleted streams and tables from the state. Only a standalone server's compaction sends it, so
     * the resulting rows need no feature level. Reply: {@link StreamReply.Accepted}.
     */
    record EraseDeletedNames() implements InternalCommand {
        @Override
        public String scope() {
            return "";
        }
    }

    /** Reports that a stream is being written, so that retention resumes sampling it. Reply: {@link StreamReply.Accepted}. */
    record ReportWrite(StreamName stream) implements AboutStream {

        /** Creates a report for the segment's stream, or returns empty if the segment does not belong to a stream. */
        public static Optional<ReportWrite> of(String segment) {
            return SegmentName.parse(segment).map(name -> new ReportWrite(new StreamName(name.scope(), name.stream())));
        }
    }

    /** Starts the checks that are due. A partition sends it to itself, because ticks cannot load rows. Has no reply. */
    record CheckDueStreams() implements InternalCommand {
        @Override
        public String scope() {
            return "";
        }
    }
}
