/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import static io.headrace.client.internal.control.StreamMetadataCalls.toProto;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.internal.control.AdminCalls;
import io.headrace.client.internal.control.ControllerRpcClient;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.control.GrpcStatusMapper;
import io.headrace.client.internal.control.ScopeCalls;
import io.headrace.client.internal.control.StreamConfigConverter;
import io.headrace.client.internal.control.StreamMetadataCalls;
import io.headrace.client.internal.control.TableCalls;
import io.headrace.client.internal.format.Watermark;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.codecs.control.MirrorBegin;
import io.headrace.codecs.control.MirrorEpoch;
import io.headrace.codecs.control.MirrorLag;
import io.headrace.codecs.control.MirrorLags;
import io.headrace.codecs.control.MirrorLagsNoted;
import io.headrace.codecs.control.MirrorRecovery;
import io.headrace.codecs.control.MirrorScopeResponse;
import io.headrace.codecs.control.MirrorScopeStep;
import io.headrace.codecs.control.MirrorSegmentResponse;
import io.headrace.codecs.control.MirrorSegmentStep;
import io.headrace.codecs.control.MirrorState;
import io.headrace.codecs.control.MirrorStep;
import io.headrace.codecs.control.MirrorWatermark;
import io.headrace.codecs.control.MirroredTableRequest;
import io.headrace.codecs.control.MirroredTableResponse;
import io.headrace.codecs.control.SegmentId;
import io.headrace.codecs.control.SegmentOffset;
import io.headrace.codecs.control.SegmentRange;
import io.headrace.mirror.endpoint.Lag;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Controller calls from a mirror to its target. All steps are idempotent. A step fails with {@link ConflictException}
 * if the stream does not belong to this mirror or is not in the expected state, and with {@link NotFoundException} if
 * the stream, or the scope of a new stream, does not exist. Confined to the event loop.
 */
public final class MirrorCalls {

    /**
     * The state of a stream on the target.
     *
     * @param mirror the mirror ID; empty if the stream has been released or was never mirrored
     * @param epoch the current epoch number
     */
    public record State(Optional<UUID> mirror, int epoch) {}

    private final ControllerRpcClient controller;
    private final UUID mirror;

    /**
     * Creates an instance for one mirror.
     *
     * @param mirror the mirror ID, whose upper 64 bits are shared by the mirror's writer IDs
     */
    public MirrorCalls(ControllerRpcClient controller, UUID mirror) {
        this.controller = controller;
        this.mirror = mirror;
    }

    /** See {@link MirrorTarget#configureScope}. */
    public Future<Void> configureScope(String scope, ScopeConfiguration settings) {
        return execute(scope, settings, MirrorScopeStep.newBuilder()).mapEmpty();
    }

    /** See {@link MirrorTarget#releaseScope}. */
    public Future<Boolean> releaseScope(String scope, boolean isRecovery) {
        return execute(
                        scope,
                        ScopeConfiguration.defaults(),
                        MirrorScopeStep.newBuilder().setRelease(true).setIsRecovery(isRecovery))
                .map(response -> !response.getLacksCombinedStream());
    }

    private Future<MirrorScopeResponse> execute(
            String scope, ScopeConfiguration settings, MirrorScopeStep.Builder builder) {
        MirrorScopeStep step = builder.setMirror(mirror.toString())
                .setConfig(ScopeCalls.toProto(scope, settings))
                .build();
        return controller
                .call("mirrorScope", step, MirrorScopeResponse.getDefaultInstance())
                .recover(cause -> {
                    if (!GrpcStatusMapper.isUnimplemented(cause)) {
                        return Future.failedFuture(cause);
                    }
                    return settings.equals(ScopeConfiguration.defaults())
                            ? Future.succeededFuture(MirrorScopeResponse.getDefaultInstance())
                            : Future.failedFuture(new RejectedException("the target cannot store the settings of scope "
                                    + scope + "; upgrade it to Headrace 0.5.0"));
                });
    }

    /**
     * Creates a mirrored stream. Has no effect if this mirror has already created it.
     *
     * @param history epoch 0 and the epochs that have not expired; only the last epoch's segments are created
     */
    public Future<State> begin(StreamName stream, StreamConfiguration settings, List<StreamEpoch> history) {
        MirrorBegin.Builder begin =
                MirrorBegin.newBuilder().setConfiguration(StreamConfigConverter.toProto(stream, settings));
        history.forEach(epoch -> begin.addHistory(toProtoEpoch(epoch)));
        return execute(step(stream).setBegin(begin)).compose(state -> checkFormat(stream, settings, state));
    }

    /** Applies a stream configuration without replacing any segments. */
    public Future<State> configure(StreamName stream, StreamConfiguration settings) {
        return execute(step(stream).setConfigure(StreamConfigConverter.toProto(stream, settings)))
                .compose(state -> checkFormat(stream, settings, state));
    }

    private Future<State> checkFormat(StreamName stream, StreamConfiguration settings, State state) {
        return new AdminCalls(controller).checkFormat(stream, settings).map(state);
    }

    /** Starts the next epoch and seals the segments that are not part of it. */
    public Future<State> advance(StreamName stream, StreamEpoch next) {
        return execute(step(stream).setAdvance(toProtoEpoch(next)));
    }

    /**
     * Discards a segment's data before {@code offset}, because the source no longer has it. If the target segment is
     * shorter, both its start and its end move to that offset.
     */
    public Future<State> skip(StreamName stream, long segmentId, long offset) {
        SegmentOffset position = SegmentOffset.newBuilder()
                .setSegmentId(segmentId)
                .setOffset(offset)
                .build();
        return execute(step(stream).setSkip(position));
    }

    /** Truncates the stream to the source's head, skipping any earlier data that has not been copied. */
    public Future<State> truncate(StreamCut cut) {
        return execute(step(cut.stream()).setTruncate(toProto(cut.stream(), cut.offsets())));
    }

    public Future<State> seal(StreamName stream) {
        return execute(step(stream).setSeal(true));
    }

    /** Seals a segment, but not its stream. */
    public Future<Void> sealSegment(String segment) {
        return execute(segment, MirrorSegmentStep.newBuilder().setSeal(true)).mapEmpty();
    }

    public Future<Void> deleteSegment(String segment) {
        return execute(segment, MirrorSegmentStep.newBuilder().setDelete(true)).mapEmpty();
    }

    /** Compares and sets an attribute, even on a sealed segment. Returns false if it is not {@code expected}. */
    public Future<Boolean> updateAttribute(String segment, UUID attribute, long value, long expected) {
        return execute(
                segment,
                MirrorSegmentStep.newBuilder()
                        .setAttribute(MirrorSegmentStep.Attribute.newBuilder()
                                .setId(attribute.toString())
                                .setValue(value)
                                .setExpected(expected)));
    }

    /** Creates a key-value table that belongs to this mirror. Leaves an existing table unchanged. */
    public Future<Void> createTable(TableName table, TableConfiguration settings) {
        return create(MirroredTableRequest.newBuilder().setTable(TableCalls.toProto(table, settings)));
    }

    /** Creates a table segment that belongs to this mirror. Leaves an existing segment unchanged. */
    public Future<Void> createTableSegment(String segment, int keyLength) {
        return create(MirroredTableRequest.newBuilder()
                .setSegment(MirroredTableRequest.Segment.newBuilder()
                        .setName(segment)
                        .setKeyLength(keyLength)));
    }

    private Future<Void> create(MirroredTableRequest.Builder request) {
        request.setMirror(mirror.toString());
        return controller
                .call("createMirroredTable", request.build(), MirroredTableResponse.getDefaultInstance())
                .recover(cause -> Future.failedFuture(
                        GrpcStatusMapper.isUnimplemented(cause) ? new RejectedException(MirrorTarget.TOO_OLD) : cause))
                .mapEmpty();
    }

    /** Reserves a table segment for this mirror. It must be empty, or already reserved. */
    public Future<Void> claimTableSegment(String segment) {
        return execute(
                        segment,
                        MirrorSegmentStep.newBuilder().setClaimTable(MirrorSegmentStep.Claim.getDefaultInstance()))
                .mapEmpty();
    }

    public Future<Void> releaseTableSegment(String segment) {
        return execute(segment, MirrorSegmentStep.newBuilder().setReleaseTable(true))
                .mapEmpty();
    }

    public Future<Void> deleteTableSegment(String segment) {
        return execute(segment, MirrorSegmentStep.newBuilder().setDeleteTable(true))
                .mapEmpty();
    }

    /**
     * Records the latest copied watermark (see {@link io.headrace.client.internal.read.WatermarkReader#last}). Must be
     * called before {@link #release}, because the stream's own watermarks continue from this one.
     */
    public Future<State> recordWatermark(StreamName stream, Watermark last) {
        MirrorWatermark.Builder watermark =
                MirrorWatermark.newBuilder().setLower(last.lowerMillis()).setUpper(last.upperMillis());
        last.offsets().forEach((segment, offset) -> watermark.putPosition(segment.id(), offset));
        return execute(step(stream).setNote(watermark));
    }

    /** Converts the stream to a regular stream that accepts any writer. */
    public Future<State> release(StreamName stream) {
        return execute(step(stream).setRelease(true));
    }

    /** Like {@link #release}, and starts a new history at the given lengths of the open segments. */
    public Future<State> recover(StreamName stream, Map<Long, Long> lengths) {
        return execute(step(stream)
                .setRelease(true)
                .setRecovery(MirrorRecovery.newBuilder().putAllLengths(lengths)));
    }

    /** Fetches a stream's state on the target. Fails with {@link NotFoundException} if the stream does not exist. */
    public Future<State> state(StreamName stream) {
        return controller
                .call("getMirror", toProto(stream), MirrorState.getDefaultInstance())
                .map(MirrorCalls::fromProto)
                .recover(cause -> StreamMetadataCalls.translateNotFound(cause, stream));
    }

    /**
     * Replicates a reader group from the source, including its ID, generation and subscriptions. The group's state
     * stream is mirrored like any other stream. Completes with the configuration stored on the target.
     */
    public Future<GroupConfig> mirrorGroup(String scope, String group, GroupConfig config) {
        return new GroupCalls(controller).mirror(scope, group, config);
    }

    /** Reports the replication lag to the target, which exposes it in its metrics for several seconds. */
    public Future<Void> reportLags(List<Lag> lags) {
        MirrorLags.Builder request = MirrorLags.newBuilder();
        lags.forEach(lag -> request.addLag(MirrorLag.newBuilder()
                .setStreamInfo(toProto(lag.stream()))
                .setMissingBytes(lag.missingBytes())
                .setBehindMillis(lag.behind().toMillis())));
        return controller
                .call("noteMirrorLags", request.build(), MirrorLagsNoted.getDefaultInstance())
                .mapEmpty();
    }

    private MirrorStep.Builder step(StreamName stream) {
        return MirrorStep.newBuilder().setStreamInfo(toProto(stream)).setMirror(mirror.toString());
    }

    private Future<State> execute(MirrorStep.Builder step) {
        return controller
                .call("mirrorStream", step.build(), MirrorState.getDefaultInstance())
                .map(MirrorCalls::fromProto);
    }

    private Future<Boolean> execute(String segment, MirrorSegmentStep.Builder step) {
        step.setSegment(segment).setMirror(mirror.toString());
        return controller
                .call("mirrorSegment", step.build(), MirrorSegmentResponse.getDefaultInstance())
                .map(MirrorSegmentResponse::getApplied);
    }

    private static State fromProto(MirrorState state) {
        return new State(
                state.getMirror().isEmpty() ? Optional.empty() : Optional.of(UUID.fromString(state.getMirror())),
                state.getEpoch());
    }

    public static MirrorEpoch toProtoEpoch(StreamEpoch epoch) {
        MirrorEpoch.Builder proto =
                MirrorEpoch.newBuilder().setEpoch(epoch.number()).setCreatedMillis(epoch.createdMillis());
        for (StreamSegment segment : epoch.segments()) {
            proto.addSegments(SegmentRange.newBuilder()
                    .setSegmentId(SegmentId.newBuilder().setSegmentId(segment.id()))
                    .setMinKey(segment.low())
                    .setMaxKey(segment.high()));
        }
        return proto.build();
    }

    public static StreamEpoch fromProtoEpoch(MirrorEpoch epoch) {
        return new StreamEpoch(
                epoch.getEpoch(), epoch.getCreatedMillis(), StreamMetadataCalls.segments(epoch.getSegmentsList()));
    }
}
