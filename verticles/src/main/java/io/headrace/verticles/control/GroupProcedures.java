/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.verticles.control.Procedure.command;

import io.headrace.codecs.control.CreateReaderGroupResponse;
import io.headrace.codecs.control.DeleteReaderGroupStatus;
import io.headrace.codecs.control.ReaderGroupConfigResponse;
import io.headrace.codecs.control.ReaderGroupConfiguration;
import io.headrace.codecs.control.ReaderGroupInfo;
import io.headrace.codecs.control.StreamCut;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.SubscriberStreamCut;
import io.headrace.codecs.control.SubscribersResponse;
import io.headrace.codecs.control.UpdateReaderGroupResponse;
import io.headrace.codecs.control.UpdateSubscriberStatus;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Resource;
import java.util.List;
import java.util.function.Consumer;

/** Procedures for reader groups and subscribers. */
final class GroupProcedures {
    private GroupProcedures() {}

    static List<Procedure<?, ?>> all(Procedure.Target target) {
        ReaderGroupConfiguration configuration = ReaderGroupConfiguration.getDefaultInstance();
        ReaderGroupInfo group = ReaderGroupInfo.getDefaultInstance();
        return List.of(
                command(
                        target,
                        "createReaderGroup",
                        configuration,
                        CreateReaderGroupResponse.getDefaultInstance(),
                        request -> new StreamCommand.CreateReaderGroup(
                                request.getScope(), request.getReaderGroupName(), FromProto.readerGroup(request)),
                        StreamReply.ReaderGroupCreated.class,
                        GroupProcedures::toCreateResponse),
                command(
                        target,
                        "getReaderGroupConfig",
                        group,
                        ReaderGroupConfigResponse.getDefaultInstance(),
                        request -> new StreamCommand.GetReaderGroup(request.getScope(), request.getReaderGroup()),
                        StreamReply.ReaderGroup.class,
                        (request, reply) -> ReaderGroupConfigResponse.newBuilder()
                                .setStatus(ReaderGroupConfigResponse.Status.valueOf(
                                        reply.status().name()))
                                .setConfig(ToProto.readerGroup(
                                        request.getScope(), request.getReaderGroup(), reply.configuration()))
                                .build()),
                command(
                        target,
                        "updateReaderGroup",
                        configuration,
                        UpdateReaderGroupResponse.getDefaultInstance(),
                        request -> new StreamCommand.UpdateReaderGroup(
                                request.getScope(), request.getReaderGroupName(), FromProto.readerGroup(request)),
                        StreamReply.ReaderGroupUpdated.class,
                        (request, reply) -> UpdateReaderGroupResponse.newBuilder()
                                .setStatus(UpdateReaderGroupResponse.Status.valueOf(
                                        reply.status().name()))
                                .setGeneration(reply.generation())
                                .build()),
                command(
                        target,
                        "deleteReaderGroup",
                        group,
                        DeleteReaderGroupStatus.getDefaultInstance(),
                        request -> new StreamCommand.DeleteReaderGroup(
                                request.getScope(),
                                request.getReaderGroup(),
                                FromProto.groupId(request.getReaderGroupId())),
                        StreamReply.DeleteReaderGroupStatus.class,
                        (request, status) -> DeleteReaderGroupStatus.newBuilder()
                                .setStatus(DeleteReaderGroupStatus.Status.valueOf(status.name()))
                                .build()),
                command(
                        target,
                        "listSubscribers",
                        StreamInfo.getDefaultInstance(),
                        SubscribersResponse.getDefaultInstance(),
                        request -> new StreamCommand.ListSubscribers(FromProto.stream(request)),
                        StreamReply.Subscribers.class,
                        (request, reply) -> SubscribersResponse.newBuilder()
                                .setStatus(SubscribersResponse.Status.valueOf(
                                        reply.status().name()))
                                .addAllSubscribers(reply.subscribers())
                                .addAllReleased(reply.released().stream()
                                        .map(cut -> ToProto.cut(FromProto.stream(request), cut))
                                        .toList())
                                .build()),
                command(
                        target,
                        "getFinalCut",
                        StreamInfo.getDefaultInstance(),
                        StreamCut.getDefaultInstance(),
                        request -> new StreamCommand.GetFinalCut(FromProto.stream(request)),
                        StreamReply.Cut.class,
                        (request, reply) -> ToProto.cut(FromProto.stream(request), reply.cut())),
                command(
                        target,
                        "updateSubscriberStreamCut",
                        SubscriberStreamCut.getDefaultInstance(),
                        UpdateSubscriberStatus.getDefaultInstance(),
                        request -> new StreamCommand.UpdateSubscriberCut(
                                FromProto.stream(request.getStreamCut().getStreamInfo()),
                                request.getSubscriber(),
                                FromProto.groupId(request.getReaderGroupId()),
                                request.getGeneration(),
                                FromProto.cut(request.getStreamCut())),
                        StreamReply.UpdateSubscriberStatus.class,
                        (request, status) -> UpdateSubscriberStatus.newBuilder()
                                .setStatus(UpdateSubscriberStatus.Status.valueOf(status.name()))
                                .build()));
    }

    /** Passes the streams of a group to {@code onFound}, on any thread. A group that does not exist has none. */
    static void lookUpStreams(
            Procedure.Target target,
            String scope,
            String group,
            CallResponder<?> responder,
            Consumer<List<Resource>> onFound) {
        ReplyTo<StreamReply> onGroup = Procedure.replyTo(StreamReply.ReaderGroup.class, responder, reply -> {
            var configuration = reply.configuration();
            onFound.accept(
                    configuration == null
                            ? List.of()
                            : configuration.startCuts().keySet().stream()
                                    .map(stream -> Resource.ofSegments(stream.scope(), stream.stream()))
                                    .toList());
        });
        target.submit(new StreamCommand.GetReaderGroup(scope, group), new ReplyTo<>() {
            @Override
            public void reply(StreamReply reply) {
                // Each procedure reports a missing scope in its own way.
                if (reply instanceof StreamReply.Failed failed && failed.code() == StreamReply.Code.NOT_FOUND) {
                    onFound.accept(List.of());
                } else {
                    onGroup.reply(reply);
                }
            }

            @Override
            public void lost(String reason) {
                onGroup.lost(reason);
            }
        });
    }

    static CreateReaderGroupResponse toCreateResponse(
            ReaderGroupConfiguration request, StreamReply.ReaderGroupCreated reply) {
        return CreateReaderGroupResponse.newBuilder()
                .setStatus(
                        CreateReaderGroupResponse.Status.valueOf(reply.status().name()))
                .setConfig(ToProto.readerGroup(request.getScope(), request.getReaderGroupName(), reply.configuration()))
                .build();
    }
}
