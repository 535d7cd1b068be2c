/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Administration;
import io.headrace.client.ConflictException;
import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.Position;
import io.headrace.client.RejectedException;
import io.headrace.client.RetentionPolicy;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.Transaction;
import io.headrace.client.WriteResult;
import io.headrace.client.internal.control.ControllerAddressSelector;
import io.headrace.client.internal.control.ControllerRpcClient;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.AppendCommand.ConditionalBlockEnd;
import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.mirror.remote.MirrorCalls;
import io.headrace.mirror.remote.MirrorCalls.State;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClient;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a mirrored stream before and after its release. */
final class MirroredStreamTest {
    private static final UUID MIRROR = UUID.randomUUID();
    private static final UUID OTHER = UUID.randomUUID();
    private static final StreamName STREAM = new StreamName("s", "t");
    private static final long LOW = SegmentName.id(1, 1);
    private static final long HIGH = SegmentName.id(1, 2);

    /** The start offset of segment {@link #LOW}, which is truncated on the source. */
    private static final long START = 1000;

    private static final StreamEpoch FIRST = new StreamEpoch(0, 1_000, List.of(new StreamSegment(0, 0, 1)));
    private static final StreamEpoch SPLIT =
            new StreamEpoch(1, 2_000, List.of(new StreamSegment(LOW, 0, 0.5), new StreamSegment(HIGH, 0.5, 1)));

    @TempDir
    Path data;

    private TestServer server;
    private HeadraceClient client;
    private Administration admin;
    private ClientLoopGroup loops;
    private MirrorCalls mirror;

    @BeforeEach
    void start() {
        server = TestServer.with(data, Map.of("retention-check-interval", "1s"));
        client = HeadraceClient.connect(server.controller());
        admin = client.administration();
        admin.createScope("s").ignoreElement().blockingAwait();
        loops = ClientLoopGroup.start(1);
        URI controller = server.controller();
        ControllerRpcClient calls = new ControllerRpcClient(
                loops.all().get(0),
                GrpcClient.client(loops.vertx()),
                List.of(SocketAddress.inetSocketAddress(controller.getPort(), controller.getHost())),
                Duration.ofMinutes(1),
                Optional.empty(),
                ControllerAddressSelector.none());
        mirror = new MirrorCalls(calls, MIRROR);
    }

    @AfterEach
    void tearDown() {
        loops.close().toCompletionStage().toCompletableFuture().join();
        client.close();
        server.close();
    }

    private State call(Function<MirrorCalls, Future<State>> step) {
        ClientLoop loop = loops.all().get(0);
        return loop.single(() -> step.apply(mirror)).blockingGet();
    }

    private static String segment(long id) {
        return SegmentName.of("s", "t", id).qualified();
    }

    /** Appends an event like the mirror: conditionally at its offset, with the end offset as the event number. */
    private static void copy(StoreClient store, long segment, long offset, String event) throws IOException {
        ByteBuf frame = Unpooled.buffer();
        EventFrames.write(frame, event.getBytes(StandardCharsets.UTF_8));
        store.send(new SetupAppend(1, MIRROR, segment(segment), ""));
        store.read(AppendSetup.class);
        long end = offset + frame.readableBytes();
        store.send(new ConditionalBlockEnd(MIRROR, end, offset, frame, 1));
        assertThat(store.read(DataAppended.class).currentSegmentWriteOffset()).isEqualTo(end);
    }

    private List<String> readAll() {
        return client.reader(STREAM, Serializers.utf8())
                .until(admin.tail(STREAM).blockingGet())
                .events()
                .map(Event::value)
                .toList()
                .blockingGet();
    }

    @Test
    void continuesFromSourceOffsetsAfterRelease() throws Exception {
        StreamConfiguration settings = StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES);
        assertThat(call(calls -> calls.begin(STREAM, settings, List.of(FIRST, SPLIT))))
                .isEqualTo(new State(Optional.of(MIRROR), 1));
        call(calls -> calls.truncate(new StreamCut(STREAM, Map.of(LOW, START, HIGH, 0L))));
        assertThat(admin.head(STREAM).blockingGet().offsets()).isEqualTo(Map.of(LOW, START, HIGH, 0L));

        EventWriter<String> writer = client.writer(STREAM, Serializers.utf8());
        Single<WriteResult> early = writer.write("k", "early").cache();
        var subscription = early.subscribe(written -> {}, failure -> {});
        try (StoreClient store = new StoreClient("127.0.0.1:" + server.storePort());
                StoreClient other = new StoreClient("127.0.0.1:" + server.storePort())) {
            copy(store, LOW, START, "copied");
            copy(store, HIGH, 0, "copied too");
            other.send(new SetupAppend(7, OTHER, segment(LOW), ""));
            other.send(new GetStreamSegmentInfo(8, segment(LOW), ""));
            assertThat(other.read(StreamSegmentInfo.class).startOffset())
                    .as("later request completes while the writer is blocked")
                    .isEqualTo(START);
            assertThat(readAll()).containsExactlyInAnyOrder("copied", "copied too");
            assertThatThrownBy(() -> admin.sealStream(STREAM).blockingAwait())
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("only its mirror can change it");

            assertThat(call(calls -> calls.release(STREAM))).isEqualTo(new State(Optional.empty(), 1));
            assertThat(other.read(AppendSetup.class).requestId()).isEqualTo(7);
        }
        assertThat(client.reader(STREAM, Serializers.utf8())
                        .fetch(early.timeout(HANG_SECONDS, TimeUnit.SECONDS)
                                .blockingGet()
                                .pointer()
                                .orElseThrow())
                        .blockingGet())
                .isEqualTo("early");
        subscription.dispose();
        assertThat(readAll()).containsExactlyInAnyOrder("copied", "copied too", "early");
        assertThatThrownBy(() -> call(calls -> calls.seal(STREAM)))
                .isInstanceOf(ConflictException.class)
                .hasMessageContaining("it cannot be changed by a mirror");
        assertBehavesLikeOrdinaryStream(writer);
    }

    /** Verifies that scaling, transactions, watermarks and retention work after the release. */
    private void assertBehavesLikeOrdinaryStream(EventWriter<String> writer) {
        admin.scale(STREAM, Set.of(HIGH), List.of(new KeyRange(0.5, 0.75), new KeyRange(0.75, 1)))
                .blockingAwait();
        assertThat(admin.currentSegments(STREAM).blockingGet())
                .extracting(StreamSegment::id)
                .containsExactly(LOW, SegmentName.id(2, 3), SegmentName.id(2, 4));
        Transaction<String> transaction = writer.begin().blockingGet();
        transaction.write("k", "of a transaction").ignoreElement().blockingAwait();
        transaction.commit().blockingAwait();
        eventually(() -> readAll().contains("of a transaction"));

        Position first = client.reader(STREAM, Serializers.utf8())
                .events()
                .blockingFirst()
                .position();
        long[] time = {0};
        eventually(() -> {
            writer.noteTime(Instant.ofEpochMilli(++time[0])).blockingAwait();
            writer.write("k", "later").ignoreElement().blockingAwait();
            return client.reader(STREAM, Serializers.utf8())
                    .timeWindow(first)
                    .blockingGet()
                    .upper()
                    .isPresent();
        });
        admin.updateStream(
                        STREAM,
                        StreamConfiguration.fixed(3)
                                .withFormat(StreamFormat.VALUES)
                                .withRetention(new RetentionPolicy.BySize(1)))
                .blockingAwait();
        eventually(() -> {
            writer.write("k", "last").ignoreElement().blockingAwait();
            // Check the head instead of reading, because retention may overtake a reader.
            return admin.head(STREAM).blockingGet().offsets().getOrDefault(LOW, START) > START;
        });
    }
}
