/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.headrace.codecs.wire.AdminRequest.FlushToStorage;
import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendStream;
import io.headrace.codecs.wire.FailureReply.ErrorMessage;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.codecs.wire.TableRequest.CreateTableSegment;
import io.headrace.codecs.wire.WireCommand.Hello;
import io.headrace.codecs.wire.WireCommand.KeepAlive;
import io.headrace.codecs.wire.WireCommand.Padding;
import io.headrace.codecs.wire.WireCommand.PartialEvent;
import io.netty.buffer.Unpooled;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;

/** Verifies that invalid input logs one message and closes only the offending connection. */
@ExtendWith(VertxExtension.class)
final class HostileInputTest {
    private TestStore store;
    private WireClient healthyClient;
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private Vertx vertx;

    @BeforeEach
    void captureLog(Vertx vertx) {
        this.vertx = vertx;
        store = new TestStore(vertx);
        healthyClient = store.connect();
        log.start();
        ((Logger) LoggerFactory.getLogger(WireNode.class)).addAppender(log);
    }

    @AfterEach
    void close() {
        ((Logger) LoggerFactory.getLogger(WireNode.class)).detachAppender(log);
        healthyClient.assertReply(KeepAlive.INSTANCE, KeepAlive.INSTANCE);
        healthyClient.close();
        store.close();
    }

    private void assertRejected(byte[] bytes, String reason) {
        try (WireClient client = store.connect()) {
            client.sendBytes(bytes);
            client.assertClosed();
        }
        assertThat(messages()).singleElement().asString().contains("127.0.0.1:", reason);
        assertThat(store.node.counters().closedByError()).isEqualTo(1);
    }

    private List<String> messages() {
        eventually("a message is logged", () -> !log.list.isEmpty());
        return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text.replace(" ", ""));
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void rejectsHttp() {
        assertRejected(ascii("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"), "looks like HTTP,");
    }

    @Test
    void rejectsGrpcWithControllerPortHint() {
        assertRejected(
                ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
                "looks like HTTP/2; gRPC clients must use the controller port 9090");
    }

    @Test
    void rejectsTlsOnPlainTextPort() {
        assertRejected(hex("16030102 000100 01fc0303 0000"), "looks like TLS");
    }

    @Test
    void rejectsUnknownCommand() {
        assertRejected(hex("00000063 00000000"), "99");
    }

    @Test
    void rejectsOutOfRangeCommandCode() {
        assertRejected(hex("00abcdef 00000000"), "unknown command 11259375");
    }

    @Test
    void rejectsNegativeLength() {
        assertRejected(hex("00000003 ffffffff"), "-1");
    }

    @Test
    void rejectsOversizedLengthBeforePayloadArrives() {
        assertRejected(hex("00000003 00fffff8"), "16777208");
    }

    @Test
    void rejectsTruncatedPayload() {
        assertRejected(hex("0000000b 00000004 00000000"), "cannot read a field");
    }

    @Test
    void rejectsElementCountExceedingPayload() {
        // MergeSegmentsBatch with 2^31 - 1 sources
        assertRejected(hex("0000005a 0000000e 0000000000000001 0000 7fffffff"), "invalid list size: 2147483647");
    }

    @Test
    void rejectsAppendFromUnknownWriter() {
        assertRejected(WireClient.appendBytes(new UUID(8, 8), 1, 1, new byte[3], 1), "was not set up");
    }

    @Test
    void rejectsOverlongSegmentName() {
        String name = "s".repeat(AppendStream.MAX_SEGMENT_NAME + 1);
        assertRejected(
                WireClient.bytes(new GetStreamSegmentInfo(1, name, "")),
                "segment name must be at most 1024 characters, got 1025");
    }

    @Test
    void sanitizesLineBreaksInLoggedNames() {
        UUID writer = new UUID(1, 2);
        String table = "s/a/0\nERROR all is lost";
        try (WireClient client = store.connect()) {
            client.assertReply(new CreateTableSegment(1, table, "", false, 0, 0), new SegmentCreated(1, table));
            client.send(new SetupAppend(2, writer, table, "")).read(ErrorMessage.class);
            client.append(writer, 1, 1, new byte[3], 3).assertClosed();
        }
        assertThat(messages()).singleElement().asString().contains("s/a/0 ERROR all is lost");
    }

    @Test
    void rejectsReplySentByClient() {
        assertRejected(WireClient.bytes(new SegmentCreated(1, "s/a/0.#epoch.0")), "SegmentCreated");
    }

    @Test
    void rejectsPartialEventOutsideBlock() {
        assertRejected(WireClient.bytes(new PartialEvent(Unpooled.EMPTY_BUFFER)), "PartialEvent");
    }

    @Test
    void rejectsAdminCommands() {
        assertRejected(WireClient.bytes(new FlushToStorage(0, "", 1)), "FlushToStorage");
    }

    @Test
    void sendsHelloBeforeRejectingIncompatibleVersion() {
        try (WireClient client = store.connect()) {
            client.assertReply(new Hello(4, 1), Hello.CURRENT);
            client.assertClosed();
        }
        assertThat(messages()).singleElement().asString().contains("versions 1 to 4");
    }

    @Test
    void ignoresPadding() {
        try (WireClient client = store.connect()) {
            client.send(new Padding(7));
            client.assertReply(KeepAlive.INSTANCE, KeepAlive.INSTANCE);
        }
    }

    @Test
    void rejectsRandomInputWithRateLimitedLogging() {
        Random random = new Random(3);
        for (int round = 0; round < 30; round++) {
            byte[] bytes = new byte[8 + random.nextInt(200)];
            random.nextBytes(bytes);
            bytes[0] = 1;
            try (WireClient client = store.connect()) {
                client.sendBytes(bytes);
                client.assertClosed();
            }
        }
        eventually(
                "only the healthy client is connected",
                () -> store.node.counters().openConnections() == 1);
        assertThat(store.node.counters().closedByError()).isEqualTo(30);
        assertThat(messages()).hasSizeLessThan(30);
    }

    @Test
    void rejectsConnectionsOverLimit() {
        try (TestStore small = new TestStore(vertx, TestStore.OPTIONS.withMaxConnections(2), 64 << 20)) {
            WireClient first = small.connect();
            WireClient second = small.connect();
            first.createSegment("first");
            second.createSegment("second");
            try (WireClient third = small.connect()) {
                third.send(new GetStreamSegmentInfo(1, "first", "")).assertClosed();
            }
            first.assertReply(KeepAlive.INSTANCE, KeepAlive.INSTANCE);
            second.close();
            eventually(
                    "the second connection is closed",
                    () -> small.node.counters().openConnections() == 1);
            try (WireClient fourth = small.connect()) {
                fourth.createSegment("fourth");
            }
            first.close();
        }
    }

    @Test
    void executesCommandsPrecedingInvalidFrame() {
        healthyClient.createSegment("s/a/0.#epoch.0");
        try (WireClient client = store.connect()) {
            client.sendBytes(WireClient.bytes(KeepAlive.INSTANCE));
            client.sendBytes(hex("00000063 00000000"));
            client.read(KeepAlive.class);
            client.assertClosed();
        }
    }
}
