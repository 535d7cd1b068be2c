/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.verticles.control.Procedure.command;

import io.headrace.codecs.control.CreateReaderGroupResponse;
import io.headrace.codecs.control.MirrorEpoch;
import io.headrace.codecs.control.MirrorState;
import io.headrace.codecs.control.ReaderGroupConfiguration;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.engine.streams.api.Lineage;
import io.headrace.engine.streams.api.MirrorStep;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Procedures that replicate changes from a mirror's source to this server. */
final class MirrorProcedures {
    private MirrorProcedures() {}

    static List<Procedure<?, ?>> all(Procedure.Target target) {
        MirrorState state = MirrorState.getDefaultInstance();
        return List.of(
                command(
                        target,
                        "mirrorStream",
                        io.headrace.codecs.control.MirrorStep.getDefaultInstance(),
                        state,
                        request -> new StreamCommand.MirrorStream(
                                FromProto.stream(request.getStreamInfo()), parseId(request.getMirror()), step(request)),
                        StreamReply.Mirror.class,
                        (request, reply) -> state(reply)),
                command(
                        target,
                        "getMirror",
                        StreamInfo.getDefaultInstance(),
                        state,
                        request -> new StreamCommand.GetMirror(FromProto.stream(request)),
                        StreamReply.Mirror.class,
                        (request, reply) -> state(reply)),
                command(
                        target,
                        "mirrorReaderGroup",
                        ReaderGroupConfiguration.getDefaultInstance(),
                        CreateReaderGroupResponse.getDefaultInstance(),
                        request -> new StreamCommand.MirrorReaderGroup(
                                request.getScope(), request.getReaderGroupName(), FromProto.readerGroup(request)),
                        StreamReply.ReaderGroupCreated.class,
                        GroupProcedures::toCreateResponse));
    }

    static UUID parseId(String text) {
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("mirror ID must be a UUID, got \"" + text + "\"", e);
        }
    }

    private static MirrorStep step(io.headrace.codecs.control.MirrorStep request) {
        return switch (request.getStepCase()) {
            case BEGIN ->
                new MirrorStep.Begin(
                        FromProto.configuration(request.getBegin().getConfiguration()),
                        request.getBegin().getHistoryList().stream()
                                .map(MirrorProcedures::epoch)
                                .toList(),
                        lineage(request.getBegin().getConfiguration()));
            case CONFIGURE ->
                new MirrorStep.Configure(
                        FromProto.configuration(request.getConfigure()), lineage(request.getConfigure()));
            case ADVANCE -> epoch(request.getAdvance());
            case SKIP ->
                new MirrorStep.Skip(
                        request.getSkip().getSegmentId(), request.getSkip().getOffset());
            case TRUNCATE -> new MirrorStep.Truncate(FromProto.cut(request.getTruncate()));
            case NOTE ->
                new MirrorStep.RecordWatermark(
                        request.getNote().getLower(),
                        request.getNote().getUpper(),
                        StreamCut.of(request.getNote().getPositionMap()));
            case SEAL -> new MirrorStep.Seal();
            case RELEASE ->
                new MirrorStep.Release(
                        request.hasRecovery()
                                ? StreamCut.of(request.getRecovery().getLengthsMap())
                                : null);
            case STEP_NOT_SET ->
                throw new IllegalArgumentException("mirror step is missing or not supported by this version");
        };
    }

    private static @Nullable Lineage lineage(StreamConfig config) {
        return config.hasLineage()
                ? new Lineage(
                        config.getLineage().getHistory(),
                        config.getLineage().getForksList().stream()
                                .map(fork -> new Lineage.Fork(fork.getHistory(), StreamCut.of(fork.getEndMap())))
                                .toList())
                : null;
    }

    private static MirrorStep.Advance epoch(MirrorEpoch epoch) {
        return new MirrorStep.Advance(
                epoch.getEpoch(),
                epoch.getCreatedMillis(),
                epoch.getSegmentsList().stream()
                        .map(segment -> new SegmentRange(
                                segment.getSegmentId().getSegmentId(), segment.getMinKey(), segment.getMaxKey()))
                        .toList());
    }

    private static MirrorState state(StreamReply.Mirror reply) {
        UUID mirror = reply.mirror();
        return MirrorState.newBuilder()
                .setMirror(mirror == null ? "" : mirror.toString())
                .setEpoch(reply.epoch())
                .build();
    }
}
