/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.Row.SubscriberRow;
import io.headrace.engine.streams.api.InternalCommand.AddSubscriber;
import io.headrace.engine.streams.api.InternalCommand.RemoveSubscriber;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Subscribers;
import io.headrace.engine.streams.api.StreamReply.SubscribersStatus;
import io.headrace.engine.streams.api.StreamReply.UpdateSubscriberStatus;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.engine.streams.epochs.StreamCuts.Order;
import java.util.List;

/**
 * Maintains subscriptions: the reader groups whose positions limit retention. A subscription belongs to a stream name, so it also
 * applies to a stream that is created later or recreated. Only its group removes it.
 */
final class SubscriptionManager {

    void list(StreamCommand.ListSubscribers command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        c.reply(
                replyTo,
                stream == null
                        ? new Subscribers(SubscribersStatus.STREAM_NOT_FOUND, List.of(), List.of())
                        : new Subscribers(
                                SubscribersStatus.SUCCESS,
                                List.copyOf(c.state().subscribers(stream.name()).keySet()),
                                positions(stream, c.state())));
    }

    void finalCut(StreamCommand.GetFinalCut command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Row.FinalCutRow row = c.state().finalCuts.get(command.stream());
        c.reply(replyTo, new StreamReply.Cut(row == null ? StreamCut.UNBOUNDED : row.lengths()));
    }

    void add(AddSubscriber command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        SubscriberRow existing = c.state().subscribers(command.stream()).get(command.subscriber());
        if (existing == null
                || !existing.groupId().equals(command.groupId())
                || existing.generation() < command.generation()) {
            c.put(new SubscriberRow(
                    command.stream(),
                    command.subscriber(),
                    command.groupId(),
                    command.generation(),
                    stream == null ? StreamCut.UNBOUNDED : startPosition(stream, command.start())));
            RetentionManager.onChanged(command.stream(), c);
        }
        c.reply(replyTo, UpdateSubscriberStatus.SUCCESS);
    }

    /** Returns the positions of a stream's subscribers, ordered by subscriber name. */
    static List<StreamCut> positions(StreamData stream, StreamsState state) {
        return state.subscribers(stream.name()).values().stream()
                .map(row -> position(stream, row))
                .toList();
    }

    private static StreamCut position(StreamData stream, SubscriberRow row) {
        // A policy's maximum can move the head so far past a subscriber that its segments expire.
        return row.cut().isUnbounded() || !StreamCuts.isKnown(stream.graph, row.cut())
                ? StreamCuts.beginning(stream.graph)
                : row.cut();
    }

    /** Returns the group's configured start position, or the head if that position is invalid or precedes the head. */
    private static StreamCut startPosition(StreamData stream, StreamCut requested) {
        StreamCut cut = StreamCuts.ofClient(stream.sealedSizes, requested);
        return isValidCut(stream, cut) && StreamCuts.compare(stream.graph, cut, stream.head()) == Order.EQUAL_OR_AFTER
                ? cut
                : stream.head();
    }

    private static boolean isValidCut(StreamData stream, StreamCut cut) {
        return cut.offsets().size() <= StreamTruncation.MAX_CUT_SEGMENTS && StreamCuts.isValid(stream.graph, cut);
    }

    void remove(RemoveSubscriber command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        SubscriberRow existing = c.state().subscribers(command.stream()).get(command.subscriber());
        if (existing != null && existing.groupId().equals(command.groupId())) {
            c.remove(existing);
            Row.FinalCutRow finalCut = c.state().finalCuts.get(command.stream());
            if (finalCut != null && c.state().subscribers(command.stream()).isEmpty()) {
                c.remove(finalCut);
            }
            RetentionManager.onChanged(command.stream(), c);
        }
        c.reply(replyTo, UpdateSubscriberStatus.SUCCESS);
    }

    void update(StreamCommand.UpdateSubscriberCut command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        if (stream == null) {
            c.reply(replyTo, UpdateSubscriberStatus.STREAM_NOT_FOUND);
            return;
        }
        SubscriberRow existing = c.state().subscribers(stream.name()).get(command.subscriber());
        StreamCut cut = StreamCuts.ofClient(stream.sealedSizes, command.cut());
        if (existing == null || !existing.groupId().equals(command.groupId())) {
            c.reply(replyTo, UpdateSubscriberStatus.SUBSCRIBER_NOT_FOUND);
        } else if (existing.generation() != command.generation()) {
            c.reply(replyTo, UpdateSubscriberStatus.GENERATION_MISMATCH);
        } else if (!isValidCut(stream, cut)
                || StreamCuts.compare(stream.graph, cut, position(stream, existing)) != Order.EQUAL_OR_AFTER) {
            c.reply(replyTo, UpdateSubscriberStatus.STREAM_CUT_NOT_VALID);
        } else {
            SubscriberRow next = existing.withCut(cut);
            if (!c.quota().allows(next, existing)) {
                c.failQuotaExceeded(replyTo);
                return;
            }
            if (!next.equals(existing)) {
                c.put(next);
                RetentionManager.onChanged(command.stream(), c);
            }
            c.reply(replyTo, UpdateSubscriberStatus.SUCCESS);
        }
    }
}
