/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.codecs.control.CreateReaderGroupResponse;
import io.headrace.codecs.control.DeleteReaderGroupStatus;
import io.headrace.codecs.control.ReaderGroupConfigResponse;
import io.headrace.codecs.control.ReaderGroupInfo;
import io.headrace.codecs.control.SubscriberStreamCut;
import io.headrace.codecs.control.SubscribersResponse;
import io.headrace.codecs.control.UpdateReaderGroupResponse;
import io.headrace.codecs.control.UpdateSubscriberStatus;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/** Controller calls for reader groups. Confined to the event loop. */
public final class GroupCalls {
    private static final long NO_CHECKPOINTS = -1;

    private final ControllerRpcClient controller;

    public GroupCalls(ControllerRpcClient controller) {
        this.controller = controller;
    }

    /** Creates a group if it does not exist. Completes with the configuration stored by the controller. */
    public Future<GroupConfig> create(String scope, String group, GroupConfig config) {
        return callCreate("createReaderGroup", scope, group, config);
    }

    /** Replicates a group's configuration from a mirror source. Does not create the group's state stream. */
    public Future<GroupConfig> mirror(String scope, String group, GroupConfig config) {
        return callCreate("mirrorReaderGroup", scope, group, config);
    }

    private Future<GroupConfig> callCreate(String method, String scope, String group, GroupConfig config) {
        return controller
                .call(method, toProto(scope, group, config), CreateReaderGroupResponse.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(fromProto(reply.getConfig()));
                    case SCOPE_NOT_FOUND ->
                        Future.failedFuture(new NotFoundException("scope " + scope + " does not exist"));
                    case INVALID_RG_NAME ->
                        Future.failedFuture(new RejectedException("invalid reader group name \"" + group + "\""));
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("create reader group " + group));
                });
    }

    public Future<GroupConfig> get(String scope, String group) {
        return controller
                .call("getReaderGroupConfig", info(scope, group), ReaderGroupConfigResponse.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(fromProto(reply.getConfig()));
                    case RG_NOT_FOUND -> Future.failedFuture(groupNotFound(scope, group));
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("look up reader group " + group));
                });
    }

    /**
     * Updates a group's configuration and completes with the new generation. Fails with {@link ConflictException} if
     * the group's ID or generation does not match {@code config}, unless the last update was this one.
     */
    public Future<Long> update(String scope, String group, GroupConfig config) {
        return controller
                .call(
                        "updateReaderGroup",
                        toProto(scope, group, config),
                        UpdateReaderGroupResponse.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(reply.getGeneration());
                    case RG_NOT_FOUND -> Future.failedFuture(groupNotFound(scope, group));
                    case INVALID_CONFIG -> confirmUpdate(scope, group, config);
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("update reader group " + group));
                });
    }

    /** A call that is repeated after a lost response conflicts with its own first attempt. */
    private Future<Long> confirmUpdate(String scope, String group, GroupConfig config) {
        GroupConfig updated = new GroupConfig(config.settings(), config.id(), config.generation() + 1);
        return get(scope, group)
                .compose(stored -> stored.equals(fromProto(toProto(scope, group, updated)))
                        ? Future.succeededFuture(stored.generation())
                        : Future.failedFuture(new ConflictException(
                                "reader group " + scope + '/' + group + " was modified concurrently")));
    }

    /** Deletes a group. Completes with false if no group with the given ID exists. */
    public Future<Boolean> delete(String scope, String group, GroupConfig config) {
        ReaderGroupInfo info = info(scope, group).toBuilder()
                .setReaderGroupId(config.id().toString())
                .setGeneration(config.generation())
                .build();
        return controller
                .call("deleteReaderGroup", info, DeleteReaderGroupStatus.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(true);
                    case RG_NOT_FOUND -> Future.succeededFuture(false);
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("delete reader group " + group));
                });
    }

    /** Notifies the controller that a group no longer needs the data before {@code cut}. */
    public Future<Void> release(String scope, String group, GroupConfig config, StreamCut cut) {
        SubscriberStreamCut request = SubscriberStreamCut.newBuilder()
                .setSubscriber(scope + '/' + group)
                .setGeneration(config.generation())
                .setReaderGroupId(config.id().toString())
                .setStreamCut(StreamMetadataCalls.toProto(cut.stream(), cut.offsets()))
                .build();
        return controller
                .call("updateSubscriberStreamCut", request, UpdateSubscriberStatus.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture();
                    case STREAM_NOT_FOUND ->
                        Future.failedFuture(new NotFoundException("stream " + cut.stream() + " does not exist"));
                    case SUBSCRIBER_NOT_FOUND, STREAM_CUT_NOT_VALID, GENERATION_MISMATCH ->
                        Future.failedFuture(new ConflictException("reader group " + scope + '/' + group
                                + " cannot release data in stream " + cut.stream() + ": " + reply.getStatus()));
                    default ->
                        Future.failedFuture(ScopeCalls.unspecifiedFailure("release data in stream " + cut.stream()));
                });
    }

    /**
     * Fetches the cut up to which a group has released a stream. The result is empty if the group does not constrain
     * the stream's retention.
     */
    public Future<Optional<StreamCut>> releasedCut(String scope, String group, StreamName stream) {
        return listSubscribers(stream).map(reply -> {
            int index = reply.getSubscribersList().indexOf(scope + '/' + group);
            return index < 0 || index >= reply.getReleasedCount()
                    ? Optional.<StreamCut>empty()
                    : Optional.of(new StreamCut(stream, reply.getReleased(index).getCutMap()));
        });
    }

    /**
     * Fetches the final lengths of those segments of a deleted stream that had only empty successors, by segment ID. The result
     * is empty if no group constrained the stream's retention, or if the server cannot tell.
     */
    public Future<Map<Long, Long>> finalLengths(StreamName stream) {
        return controller
                .call(
                        "getFinalCut",
                        StreamMetadataCalls.toProto(stream),
                        io.headrace.codecs.control.StreamCut.getDefaultInstance())
                .map(reply -> reply.getCutMap())
                .otherwise(Map.of());
    }

    /** Fetches the groups that constrain a stream's retention, as {@code scope/name}. */
    public Future<List<String>> subscribers(StreamName stream) {
        return listSubscribers(stream).map(SubscribersResponse::getSubscribersList);
    }

    private Future<SubscribersResponse> listSubscribers(StreamName stream) {
        return controller
                .call("listSubscribers", StreamMetadataCalls.toProto(stream), SubscribersResponse.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(reply);
                    case STREAM_NOT_FOUND ->
                        Future.failedFuture(new NotFoundException("stream " + stream + " does not exist"));
                    default ->
                        Future.failedFuture(ScopeCalls.unspecifiedFailure("list subscribers of stream " + stream));
                });
    }

    private static NotFoundException groupNotFound(String scope, String group) {
        return new NotFoundException("reader group " + scope + '/' + group + " does not exist");
    }

    private static ReaderGroupInfo info(String scope, String group) {
        return ReaderGroupInfo.newBuilder()
                .setScope(scope)
                .setReaderGroup(group)
                .build();
    }

    public static io.headrace.codecs.control.ReaderGroupConfiguration toProto(
            String scope, String group, GroupConfig config) {
        ReaderGroupConfiguration settings = config.settings();
        long interval = settings.checkpointInterval().toMillis();
        var proto = io.headrace.codecs.control.ReaderGroupConfiguration.newBuilder()
                .setScope(scope)
                .setReaderGroupName(group)
                .setGroupRefreshTimeMillis(settings.refreshInterval().toMillis())
                .setAutomaticCheckpointIntervalMillis(interval == 0 ? NO_CHECKPOINTS : interval)
                .setMaxOutstandingCheckpointRequest(settings.maxCheckpoints())
                .setRetentionType(settings.retention().number())
                .setGeneration(config.generation())
                .setReaderGroupId(config.id().toString());
        settings.streams().forEach((name, bounds) -> {
            StreamName stream = StreamName.of(name);
            proto.addStartingStreamCuts(toProto(stream, bounds.from()));
            proto.addEndingStreamCuts(toProto(stream, bounds.to()));
        });
        return proto.build();
    }

    private static io.headrace.codecs.control.StreamCut toProto(StreamName stream, Optional<StreamCut> cut) {
        return StreamMetadataCalls.toProto(
                stream, cut.<Map<Long, Long>>map(StreamCut::offsets).orElse(Map.of()));
    }

    public static GroupConfig fromProto(io.headrace.codecs.control.ReaderGroupConfiguration proto) {
        Map<String, Optional<StreamCut>> ends = cuts(proto.getEndingStreamCutsList());
        SortedMap<String, Bounds> streams = new TreeMap<>();
        cuts(proto.getStartingStreamCutsList())
                .forEach((stream, start) ->
                        streams.put(stream, new Bounds(start, ends.getOrDefault(stream, Optional.empty()))));
        ReaderGroupConfiguration settings = ReaderGroupConfiguration.of(streams)
                .withCheckpointInterval(Duration.ofMillis(Math.max(0, proto.getAutomaticCheckpointIntervalMillis())))
                .withRefreshInterval(Duration.ofMillis(Math.max(1, proto.getGroupRefreshTimeMillis())))
                .withMaxCheckpoints(Math.max(1, proto.getMaxOutstandingCheckpointRequest()))
                .withRetention(Retention.of(proto.getRetentionType()));
        return new GroupConfig(settings, UUID.fromString(proto.getReaderGroupId()), proto.getGeneration());
    }

    private static Map<String, Optional<StreamCut>> cuts(List<io.headrace.codecs.control.StreamCut> protos) {
        Map<String, Optional<StreamCut>> cuts = new TreeMap<>();
        for (io.headrace.codecs.control.StreamCut proto : protos) {
            StreamName stream = new StreamName(
                    proto.getStreamInfo().getScope(), proto.getStreamInfo().getStream());
            cuts.put(
                    stream.toString(),
                    proto.getCutMap().isEmpty()
                            ? Optional.empty()
                            : Optional.of(new StreamCut(stream, proto.getCutMap())));
        }
        return cuts;
    }
}
