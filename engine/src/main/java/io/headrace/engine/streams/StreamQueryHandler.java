/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.dispatch.CommandTable;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Configuration;
import io.headrace.engine.streams.api.StreamReply.Cut;
import io.headrace.engine.streams.api.StreamReply.Epochs;
import io.headrace.engine.streams.api.StreamReply.Exists;
import io.headrace.engine.streams.api.StreamReply.PastEpoch;
import io.headrace.engine.streams.api.StreamReply.PastSegment;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.Successor;
import io.headrace.engine.streams.api.StreamReply.Successors;
import io.headrace.engine.streams.api.StreamReply.Valid;
import io.headrace.engine.streams.epochs.CutPosition;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.EpochGraph;
import io.headrace.engine.streams.epochs.KeySpace;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.engine.streams.epochs.StreamCuts.Order;
import io.headrace.engine.streams.epochs.UpperBound;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Handles read-only queries about streams, their segments and their history. */
final class StreamQueryHandler {

    void addTo(CommandTable<StreamCommand, StreamReply, StreamsContext> commands) {
        commands.put(
                StreamCommand.CheckStreamExists.class,
                (query, replyTo, c) -> c.reply(replyTo, new Exists(exists(query.stream(), c.state()))));
        // A confirmed reply would make an idle partition write frames. The next owner reports an incomplete list.
        commands.put(
                StreamCommand.ListDeletions.class,
                (query, replyTo, c) -> c.turn()
                        .reply(
                                replyTo,
                                c.state().deletions.since(query, c.state().owner())));
        commands.put(StreamCommand.GetStreamConfiguration.class, (query, replyTo, c) -> {
            StreamData stream = c.state().stream(query.stream());
            c.reply(
                    replyTo,
                    stream == null
                            ? notFound(query)
                            : new Configuration(
                                    query.stream(),
                                    stream.configuration,
                                    Identities.of(c.state(), stream),
                                    stream.lineage,
                                    !stream.isLocallyManaged()));
        });
        register(
                commands,
                StreamCommand.GetCurrentSegments.class,
                (stream, query) -> new Segments(
                        stream.isSealed() ? List.of() : stream.current().segments()));
        register(
                commands,
                StreamCommand.GetEpochSegments.class,
                (stream, query) -> epochSegments(stream, query.epoch()));
        register(
                commands,
                StreamCommand.GetEpochs.class,
                (stream, query) -> epochs(stream, query.fromMillis(), query.toMillis()));
        register(
                commands,
                StreamCommand.GetRetainedEpoch.class,
                (stream, query) -> retainedEpoch(stream, query.epoch()));
        register(commands, StreamCommand.GetHead.class, (stream, query) -> new Cut(stream.head()));
        register(commands, StreamCommand.GetSuccessors.class, (stream, query) -> successors(stream, query.segmentId()));
        register(
                commands,
                StreamCommand.GetSegmentsBetween.class,
                (stream, query) -> between(stream, query.from(), StreamCuts.ofClient(stream.sealedSizes, query.to())));
        register(
                commands,
                StreamCommand.IsSegmentValid.class,
                (stream, query) ->
                        new Valid(!stream.isSealed() && stream.current().contains(query.segmentId())));
        register(
                commands,
                StreamCommand.IsStreamCutValid.class,
                (stream, query) -> new Valid(StreamCuts.isValid(stream.graph, query.cut())));
    }

    private static boolean exists(StreamName name, StreamsState state) {
        return name.isMark() ? state.cache.load(name).listsMark() : state.stream(name) != null;
    }

    /** Registers a handler for a segment query. */
    private static <Q extends StreamCommand.Query> void register(
            CommandTable<StreamCommand, StreamReply, StreamsContext> commands,
            Class<Q> type,
            BiFunction<StreamData, Q, StreamReply> handler) {
        commands.put(type, (query, replyTo, c) -> {
            StreamData stream = c.state().stream(query.stream());
            boolean exists = stream != null && stream.state() != StreamState.CREATING;
            c.reply(replyTo, exists ? handler.apply(stream, query) : unavailable(query, stream));
        });
    }

    /** Returns the failure reply for a stream that does not exist or is still being created. */
    static StreamReply unavailable(StreamCommand.OfStream command, @Nullable StreamData stream) {
        return stream == null
                ? notFound(command)
                : new StreamReply.Failed(Code.INTERNAL, "stream " + command.stream() + " is being created");
    }

    private static StreamReply notFound(StreamCommand.OfStream command) {
        return new StreamReply.Failed(Code.NOT_FOUND, "stream " + command.stream() + " does not exist");
    }

    private static StreamReply epochSegments(StreamData stream, int epoch) {
        if (epoch < 0 || epoch >= stream.graph.size()) {
            return noSuchEpoch(stream, epoch);
        } else if (epoch == 0) {
            return new Segments(stream.graph.origin().segments());
        }
        return stream.graph.hasEpoch(epoch)
                ? new Segments(stream.graph.epoch(epoch).renumbered(epoch))
                : expired(stream, "epoch " + epoch);
    }

    private static StreamReply retainedEpoch(StreamData stream, int number) {
        if (number < 0 || number >= stream.graph.size()) {
            return noSuchEpoch(stream, number);
        }
        return new Segments(stream.graph.epochOrOldest(number).segments());
    }

    private static StreamReply noSuchEpoch(StreamData stream, int epoch) {
        return new StreamReply.Failed(Code.NOT_FOUND, "stream " + stream.name() + " has no epoch " + epoch);
    }

    private static StreamReply expired(StreamData stream, String subject) {
        return new StreamReply.Failed(
                Code.OUT_OF_RANGE,
                subject + " of stream " + stream.name()
                        + " was truncated and has expired from the stream's history; read from the earliest event, or reset the reader group");
    }

    private static StreamReply epochs(StreamData stream, long fromMillis, long toMillis) {
        EpochGraph graph = stream.graph;
        List<PastEpoch> found = new ArrayList<>();
        int segments = 0;
        for (int i = stream.current().number(); i >= graph.first(); i--) {
            Epoch epoch = graph.epoch(i);
            if (epoch.createdMillis() > toMillis) {
                continue;
            }
            segments += epoch.segments().size();
            if (segments > StreamCommand.MAX_EPOCH_SEGMENTS) {
                return invalid("stream " + stream.name()
                        + " has too many epochs in the requested time range; use a shorter range");
            }
            found.add(new PastEpoch(
                    epoch.createdMillis(),
                    epoch.segments().stream()
                            .map(segment -> new PastSegment(
                                    segment,
                                    graph.epochOrOldest(EpochGraph.createdIn(segment.id()))
                                            .createdMillis()))
                            .toList()));
            if (epoch.createdMillis() <= fromMillis) {
                break;
            }
        }
        Collections.reverse(found);
        return new Epochs(found);
    }

    private static StreamReply successors(StreamData stream, long segmentId) {
        if (stream.graph.isExpired(segmentId)) {
            return expired(stream, "segment " + SegmentName.shortName(segmentId));
        }
        if (stream.graph.find(segmentId) == null) {
            return new StreamReply.Failed(Code.NOT_FOUND, unknownSegmentMessage(stream, segmentId));
        }
        return new Successors(stream.graph.successors(segmentId).stream()
                .map(s -> new Successor(
                        s,
                        stream.graph.predecessors(s).stream()
                                .map(SegmentRange::id)
                                .sorted()
                                .toList()))
                .toList());
    }

    /**
     * Builds the error message for an unknown segment. A recreated stream continues the segment numbering, so segments
     * of the deleted stream are always detected.
     */
    private static String unknownSegmentMessage(StreamData stream, long segmentId) {
        return "segment " + SegmentName.shortName(segmentId) + " does not belong to stream " + stream.name()
                + "; if the stream was recreated, reset the reader group";
    }

    /** @param requested the start cut as sent by the client, in which a negative offset marks a fully read segment */
    private static StreamReply between(StreamData stream, StreamCut requested, StreamCut to) {
        EpochGraph graph = stream.graph;
        StreamCut from = StreamCuts.ofClient(stream.sealedSizes, requested);
        if (from.isUnbounded() && to.isUnbounded()) {
            return invalid("at least one stream cut must be bounded");
        }
        for (StreamCut cut : List.of(from, to)) {
            for (long id : cut.offsets().keySet()) {
                if (graph.find(id) == null && !graph.isExpired(id)) {
                    return invalid(unknownSegmentMessage(stream, id));
                }
            }
        }
        if (!StreamCuts.isKnown(graph, to)) {
            return expired(stream, "the end cut");
        }
        StreamCut start = from.isUnbounded() || !StreamCuts.isKnown(graph, from)
                ? UpperBound.of(graph, List.of(from, StreamCuts.beginning(graph)))
                : from;
        StreamCut end = to.isUnbounded() ? StreamCuts.cutOf(stream.current(), Long.MAX_VALUE) : to;
        if (!from.isUnbounded() && !to.isUnbounded() && StreamCuts.compare(graph, end, start) != Order.EQUAL_OR_AFTER) {
            return invalid("end cut must not precede start cut");
        }
        KeySpace<CutPosition> head = CutPosition.all(graph, stream.head());
        KeySpace<CutPosition> begin = CutPosition.all(graph, start);
        return new Segments(StreamCuts.segmentsBetween(graph, start, end).stream()
                .filter(s -> !isDeleted(s, head) && !isFullyRead(s, requested, begin))
                .toList());
    }

    /** Returns whether the head is past the segment for all routing keys. */
    private static boolean isDeleted(SegmentRange segment, KeySpace<CutPosition> head) {
        return head.values(segment.low(), segment.high()).stream().allMatch(p -> p.segment() > segment.id());
    }

    /**
     * Returns whether a client's cut marks a segment as fully read. Unreached segments have the same marker, but are
     * preceded by other segments in the cut.
     */
    private static boolean isFullyRead(SegmentRange segment, StreamCut requested, KeySpace<CutPosition> begin) {
        return requested.offsets().getOrDefault(segment.id(), 0L) < 0
                && begin.values(segment.low(), segment.high()).stream()
                        .allMatch(p -> p.segment() == segment.id() && p.offset() >= 0);
    }

    private static StreamReply invalid(String message) {
        return new StreamReply.Failed(Code.INVALID_ARGUMENT, message);
    }
}
