/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NumberedWriter;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.WriteResult;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.headrace.client.internal.write.SingleWrite;
import io.headrace.client.internal.write.StreamWriter;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.FailureReply;
import io.headrace.codecs.wire.FrameHeader;
import io.headrace.codecs.wire.SegmentReply;
import io.headrace.codecs.wire.SegmentRequest;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireDecoder;
import io.headrace.codecs.wire.WireEncoder;
import io.headrace.server.TestServer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests writers that return after the server has expired their event numbers. */
final class WriterExpiryTest {
    private static final StreamName STREAM = new StreamName("scope", "a");
    private static final Duration ABSENCE = Duration.ofDays(15);
    private static final int DATA_APPENDED = 7;
    private static final int SEGMENTS_MERGED = 59;

    private final AtomicLong suspendedMillis = new AtomicLong();
    private final ClientLoopGroup loops =
            ClientLoopGroup.start(1, () -> Instant.now().plusMillis(suspendedMillis.get()));

    private TestServer server;
    private DisconnectingProxy proxy;
    private HeadraceClient client;
    private StreamWriter writer;

    @BeforeEach
    void start(@TempDir Path data) throws IOException {
        server = TestServer.advertising(data, DisconnectingProxy.HOST);
        proxy = DisconnectingProxy.start(server.storePort());
        URI controller = URI.create("tcp://127.0.0.1:" + server.controller().getPort());
        client = HeadraceClient.connect(controller);
        client.administration().createScope(STREAM.scope()).ignoreElement().blockingAwait();
        client.administration()
                .createStream(STREAM, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
        Duration deadline = Duration.ofSeconds(HANG_SECONDS);
        writer = new StreamWriter(
                LoopResources.createAll(loops, ClientOptions.of(controller).withDeadline(deadline))
                        .get(0),
                STREAM,
                WriterOptions.defaults().withDeadline(deadline));
        addAttributes(STREAM.name());
    }

    @AfterEach
    void stop() {
        loops.close().await();
        client.close();
        proxy.close();
        server.close();
    }

    @Test
    void idleWriterContinues() throws IOException {
        write(1).join();
        proxy.disconnectAll();
        expireAfter(1);

        proxy.dropNext(DATA_APPENDED);
        write(2).join();
        assertThat(length()).isEqualTo(2 * FrameHeader.BYTES + 3);
    }

    @Test
    void suspendedWriterFailsInsteadOfResending() throws IOException {
        assertNotResent(DATA_APPENDED, 1);
    }

    @Test
    void suspendedWriterFailsInsteadOfResendingLargeEvent() throws IOException {
        assertNotResent(SEGMENTS_MERGED, EventFrames.MAX_EVENT + 1);
    }

    @Test
    void expiresOnlyEphemeralProducers() throws IOException {
        // The first producer creates the mark stream.
        assertThat(producer("first").last().blockingGet()).isZero();
        addAttributes(Names.markStream(STREAM.name()));
        for (String name : List.of("named", "_anonymous")) {
            NumberedWriter<String> producer = producer(name);
            producer.write(1, name).ignoreElement().andThen(producer.close()).blockingAwait();
        }
        // The number of a bound writer does not expire.
        server.pause();
        server.resume();
        server.advanceClock(ABSENCE);
        addAttributes(Names.markStream(STREAM.name()));
        addAttributes(STREAM.name());
        assertThat(producer("named").last().blockingGet()).isOne();
        assertThat(producer("_anonymous").last().blockingGet()).isZero();
    }

    private NumberedWriter<String> producer(String name) {
        return client.numberedWriter(STREAM, name, Serializers.utf8(), WriterOptions.defaults());
    }

    private void assertNotResent(int lostReply, int eventBytes) throws IOException {
        proxy.dropNextAndBlock(lostReply);
        CompletableFuture<WriteResult> written = write(eventBytes);
        eventually(proxy::hasDropped);
        expireAfter(eventBytes);

        proxy.unblock();
        assertThatThrownBy(written::join).hasMessageContaining("cannot determine whether events were stored");
        assertThat(length()).isEqualTo(FrameHeader.BYTES + eventBytes);
    }

    private CompletableFuture<WriteResult> write(int bytes) {
        return SingleWrite.of(writer, "key", new byte[bytes], Serializers.bytes())
                .toCompletionStage()
                .toCompletableFuture();
    }

    /** Truncates the only event and lets its writer expire. The restart ensures that the writer is no longer bound. */
    private void expireAfter(int eventBytes) throws IOException {
        server.pause();
        server.resume();
        call(new SegmentRequest.TruncateSegment(1, segment(STREAM.name()), FrameHeader.BYTES + eventBytes, ""));
        server.advanceClock(ABSENCE);
        suspendedMillis.set(ABSENCE.toMillis());
        addAttributes(STREAM.name());
    }

    /** Adds enough attributes to store them as rows and to start an expiry scan. */
    private void addAttributes(String stream) throws IOException {
        long prefix = UUID.randomUUID().getMostSignificantBits();
        for (int i = 0; i < 40; i++) {
            call(new SegmentRequest.UpdateSegmentAttribute(
                    1, segment(stream), new UUID(prefix, i), 1, Long.MIN_VALUE, ""));
        }
    }

    private long length() throws IOException {
        return ((SegmentReply.StreamSegmentInfo)
                        call(new SegmentRequest.GetStreamSegmentInfo(1, segment(STREAM.name()), "")))
                .writeOffset();
    }

    private static String segment(String stream) {
        return SegmentOperations.nameOf(new StreamName(STREAM.scope(), stream), 0);
    }

    /** Bypasses the proxy. */
    private WireCommand call(WireCommand request) throws IOException {
        ByteBuf encoded = WireEncoder.encode(request, ByteBufAllocator.DEFAULT);
        try (Socket socket = new Socket("127.0.0.1", server.storePort())) {
            socket.getOutputStream().write(ByteBufUtil.getBytes(encoded));
            DataInputStream in = new DataInputStream(socket.getInputStream());
            WireCommand reply = WireDecoder.decode(in.readInt(), Unpooled.wrappedBuffer(in.readNBytes(in.readInt())));
            assertThat(reply).isNotInstanceOf(FailureReply.class);
            return reply;
        } finally {
            encoded.release();
        }
    }
}
