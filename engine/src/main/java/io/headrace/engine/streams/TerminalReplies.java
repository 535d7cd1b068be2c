/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static java.util.Map.entry;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentReply.AlreadyExists;
import io.headrace.engine.segments.SegmentReply.NoSuchSegment;
import io.headrace.engine.segments.SegmentReply.Ok;
import io.headrace.engine.segments.SegmentReply.Sealed;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.CreateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteStreamStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteTableStatus;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.UpdateSubscriberStatus;
import java.util.Map;
import java.util.Set;

/** Defines the replies that complete a {@link Call}. Any other reply causes a retry. */
final class TerminalReplies {
    private static final Set<Class<?>> CREATED = Set.of(Ok.class, AlreadyExists.class);

    /**
     * The default for all other commands, such as seal and delete: a sealed or deleted segment needs no further action.
     */
    private static final Set<Class<?>> CHANGED = Set.of(Ok.class, Sealed.class, NoSuchSegment.class);

    private static final Map<Class<? extends SegmentCommand>, Set<Class<?>>> BY_SEGMENT_COMMAND = Map.ofEntries(
            entry(SegmentCommand.Create.class, CREATED),
            entry(SegmentCommand.CreateMirrored.class, CREATED),
            entry(SegmentCommand.CreateCombined.class, CREATED),
            entry(SegmentCommand.CreateTable.class, CREATED),
            entry(SegmentCommand.ListTableSegments.class, Set.of(SegmentReply.TableSegments.class)),
            entry(SegmentCommand.MergeBatch.class, Set.of(SegmentReply.Merged.class)),
            entry(SegmentCommand.SealAtLength.class, orNoSuchSegment(SegmentReply.Info.class)),
            entry(SegmentCommand.GetInfo.class, orNoSuchSegment(SegmentReply.Info.class)),
            entry(SegmentCommand.GetOffsetAtTime.class, orNoSuchSegment(SegmentReply.OffsetAtTime.class)),
            entry(SegmentCommand.GetTimeOfOffset.class, orNoSuchSegment(SegmentReply.TimeOfOffset.class)),
            entry(SegmentCommand.GetEventBoundary.class, orNoSuchSegment(SegmentReply.EventBoundary.class)),
            entry(SegmentCommand.GetAttribute.class, orNoSuchSegment(SegmentReply.Attribute.class)),
            entry(SegmentCommand.Truncate.class, Set.of(Ok.class, SegmentReply.Truncated.class, NoSuchSegment.class)),
            entry(
                    SegmentCommand.AppendAt.class,
                    Set.of(Ok.class, SegmentReply.ConditionFailed.class, Sealed.class, NoSuchSegment.class)),
            // A failed update means that this is a retry or that a client has changed the value.
            entry(
                    SegmentCommand.UpdateAttribute.class,
                    Set.of(SegmentReply.AttributeUpdated.class, Sealed.class, NoSuchSegment.class)));

    private static final Map<Class<? extends StreamCommand>, Set<StreamReply>> BY_STREAM_COMMAND = Map.of(
            InternalCommand.EnsureStream.class, Set.of(CreateStreamStatus.SUCCESS, CreateStreamStatus.STREAM_EXISTS),
            InternalCommand.AddSubscriber.class, Set.of(UpdateSubscriberStatus.SUCCESS),
            InternalCommand.RemoveSubscriber.class, Set.of(UpdateSubscriberStatus.values()),
            StreamCommand.SealStream.class,
                    Set.of(
                            UpdateStreamStatus.SUCCESS,
                            UpdateStreamStatus.STREAM_NOT_FOUND,
                            UpdateStreamStatus.SCOPE_NOT_FOUND),
            // Workflows seal a stream before deleting it, so an unsealed one is a new stream with the same name.
            StreamCommand.DeleteStream.class,
                    Set.of(
                            DeleteStreamStatus.SUCCESS,
                            DeleteStreamStatus.STREAM_NOT_FOUND,
                            DeleteStreamStatus.STREAM_NOT_SEALED),
            StreamCommand.DeleteReaderGroup.class,
                    Set.of(DeleteReaderGroupStatus.SUCCESS, DeleteReaderGroupStatus.RG_NOT_FOUND),
            StreamCommand.DeleteTable.class, Set.of(DeleteTableStatus.SUCCESS, DeleteTableStatus.TABLE_NOT_FOUND));

    private TerminalReplies() {}

    private static Set<Class<?>> orNoSuchSegment(Class<? extends SegmentReply> replyType) {
        return Set.of(replyType, NoSuchSegment.class);
    }

    static boolean isTerminal(SegmentCommand command, SegmentReply reply) {
        return BY_SEGMENT_COMMAND.getOrDefault(command.getClass(), CHANGED).contains(reply.getClass());
    }

    /** @throws IllegalArgumentException if the command is not used by any workflow */
    static boolean isTerminal(StreamCommand command, StreamReply reply) {
        if (command instanceof StreamCommand.ListStreams) {
            return reply instanceof StreamReply.NamePage;
        }
        Set<StreamReply> replies = BY_STREAM_COMMAND.get(command.getClass());
        if (replies == null) {
            throw new IllegalArgumentException("unsupported workflow call: " + command.getClass());
        }
        return replies.contains(reply);
    }
}
