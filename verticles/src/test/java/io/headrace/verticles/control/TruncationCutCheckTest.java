/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentReply.EventsWalked;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that failures of partitions do not let an unchecked cut pass. */
final class TruncationCutCheckTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @Test
    void refusesCutIfReadFails() {
        assertThat(truncate((partition, command, replyTo) -> replyTo.lost("storage is down")))
                .contains("cannot check", "storage is down");
    }

    @Test
    @Tag("long")
    void refusesCutIfReadStalls() {
        assertThat(truncate((partition, command, replyTo) -> {})).contains("cannot check", "no response");
    }

    @Test
    void checksSegmentsAfterMissingOne() {
        assertThat(truncate((partition, command, replyTo) -> replyTo.reply(
                        command.segment().startsWith("s/t/0.")
                                ? new SegmentReply.NoSuchSegment(command.segment())
                                : EventsWalked.at(0, EventsWalked.Outcome.INSIDE_EVENT))))
                .contains("inside the event");
    }

    private String truncate(PartitionRouter.RemoteTransport<SegmentCommand, SegmentReply> transport) {
        var records = new StreamConfiguration(ScalingPolicy.fixed(2), null, 0, new TreeSet<>(), 0, true);
        PartitionRouter<StreamCommand, StreamReply> streams = PartitionRouter.ofScopes(PartitionRouter.evenTable(1));
        streams.setRemoteTransport((partition, command, replyTo) -> replyTo.reply(
                command instanceof StreamCommand.TruncateStream
                        ? StreamReply.Accepted.INSTANCE
                        : new StreamReply.Configuration(new StreamName("s", "t"), records, null)));
        var segments = PartitionRouter.ofSegments(PartitionRouter.evenTable(1));
        segments.setRemoteTransport(transport);
        var truncate = new StreamCommand.TruncateStream(new StreamName("s", "t"), StreamCut.of(Map.of(0L, 1L, 1L, 1L)));
        CompletableFuture<String> result = new CompletableFuture<>();
        new TruncationCutCheck(vertx, streams, segments, truncate, new ReplyTo<>() {
                    @Override
                    public void reply(StreamReply reply) {
                        result.complete(reply.toString());
                    }

                    @Override
                    public void lost(String reason) {
                        result.complete(reason);
                    }
                })
                .start();
        return result.join();
    }
}
