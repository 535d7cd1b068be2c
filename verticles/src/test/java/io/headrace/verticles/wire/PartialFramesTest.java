/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.headrace.client.internal.wire.StoreConnection;
import io.headrace.codecs.wire.AppendCommand.AppendBlock;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.TableReply.TableEntriesUpdated;
import io.headrace.codecs.wire.TableReply.TableRead;
import io.headrace.codecs.wire.TableRequest.CreateTableSegment;
import io.headrace.codecs.wire.TableRequest.ReadTable;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.codecs.wire.TableRequest.UpdateTableEntries;
import io.headrace.codecs.wire.WireCommand.KeepAlive;
import io.netty.buffer.Unpooled;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;

/** Verifies that incomplete commands use bounded memory and do not affect other peers. */
@ExtendWith(VertxExtension.class)
final class PartialFramesTest {
    private static final long NEVER = 1_000_000;
    private static final int MIB = 1 << 20;
    private static final long SETUP = 1;
    private static final int HEADER_BYTES = 8;

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private TestStore store;
    private Vertx vertx;

    private void restart(WireLimits limits) {
        store.close();
        store = new TestStore(vertx, TestStore.OPTIONS.withLimits(limits), 64L * MIB);
    }

    @BeforeEach
    void captureLog(Vertx vertx) {
        this.vertx = vertx;
        store = new TestStore(vertx);
        log.start();
        ((Logger) LoggerFactory.getLogger(WireNode.class)).addAppender(log);
    }

    @AfterEach
    void close() {
        ((Logger) LoggerFactory.getLogger(WireNode.class)).detachAppender(log);
        eventually("all connections are closed", () -> store.node.counters().openConnections() == 0);
        assertThat(store.node.partialFrames().inFlight()).isZero();
        store.close();
    }

    /** Returns the start of a frame that declares a payload of {@code length} bytes. */
    private static byte[] partialFrame(int length, int sent) {
        return ByteBuffer.allocate(HEADER_BYTES + sent).putInt(3).putInt(length).array();
    }

    private void assertServes() {
        try (WireClient healthyClient = store.connect()) {
            healthyClient.assertReply(KeepAlive.INSTANCE, KeepAlive.INSTANCE);
        }
    }

    @Test
    void buffersOnlyReceivedBytes() {
        List<WireClient> clients = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            clients.add(store.connect().sendBytes(partialFrame(15 * MIB, 100)));
        }
        eventually(
                "all partial frames are received",
                () -> store.node.partialFrames().inFlight() == 200 * (HEADER_BYTES + 100));
        assertServes();
        clients.forEach(WireClient::close);
    }

    @Test
    void countsIncompleteAppendBlock() {
        UUID writer = new UUID(1, 2);
        try (WireClient client = store.connect()) {
            client.createSegment("s/a/0.#epoch.0");
            client.setUp(writer, "s/a/0.#epoch.0", SETUP, Long.MIN_VALUE);
            client.send(new AppendBlock(writer, Unpooled.wrappedBuffer(new byte[MIB])));
            eventually("the block is received", () -> store.node.partialFrames().inFlight() == MIB);
        }
    }

    @Test
    void closesConnectionWhenIncompleteCommandTimesOut() {
        restart(new WireLimits(NEVER, NEVER, NEVER, 200, NEVER));
        try (WireClient client = store.connect();
                WireClient idle = store.connect()) {
            idle.assertReply(KeepAlive.INSTANCE, KeepAlive.INSTANCE);
            client.sendBytes(partialFrame(1000, 10));
            client.assertClosed();
            idle.assertReply(KeepAlive.INSTANCE, KeepAlive.INSTANCE);
        }
        assertThat(messages()).singleElement().asString().contains("incomplete command timed out after 200 ms");
    }

    @Test
    void closesIdleConnectionAfterTimeout() {
        restart(new WireLimits(NEVER, NEVER, 200, NEVER, NEVER));
        try (WireClient silent = store.connect()) {
            silent.assertClosed();
        }
        assertThat(messages()).singleElement().asString().contains("no command received within 200 ms");
    }

    @Test
    void evictsStalledPeersAtPartialFrameLimit() {
        restart(new WireLimits(4 * MIB, NEVER, NEVER, NEVER, 2_000));
        List<CompletableFuture<Void>> hostile = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            hostile.add(CompletableFuture.runAsync(
                    () -> {
                        try (WireClient client = store.connect()) {
                            client.sendBytes(partialFrame(16 * MIB - 100, 8 * MIB));
                            client.assertClosed();
                        } catch (UncheckedIOException disconnected) {
                            assertThat(disconnected).isNotNull();
                        }
                    },
                    task -> new Thread(task).start()));
        }
        eventually(
                "the partial frame limit is reached",
                () -> store.node.partialFrames().inFlight() >= 4 * MIB);
        assertServes();
        assertThat(store.node.partialFrames().inFlight()).isLessThan((4 + 16 + 4) * MIB);
        writeUntilAcknowledged(new UUID(5, 6), new byte[MIB]);
        hostile.forEach(CompletableFuture::join);
        assertThat(store.node.counters().closedByError()).isGreaterThanOrEqualTo(30);
        assertThat(messages()).anySatisfy(line -> assertThat(line).contains("too many incomplete commands"));
    }

    /** Appends data and retries on disconnect, because a well-behaved peer can also be evicted. */
    private void writeUntilAcknowledged(UUID writer, byte[] data) {
        String segment = "s/b/0.#epoch.0";
        try (WireClient client = store.connect()) {
            client.createSegment(segment);
        }
        for (boolean acknowledged = false; !acknowledged; ) {
            try (WireClient client = store.connect()) {
                client.setUp(writer, segment, SETUP, Long.MIN_VALUE);
                client.append(writer, 1, 1, data, SETUP);
                client.read(DataAppended.class);
                acknowledged = true;
            } catch (UncheckedIOException disconnected) {
                assertThat(disconnected).isNotNull();
            }
        }
    }

    @Test
    void completesFramesSequentiallyWhenBudgetIsFull() {
        restart(new WireLimits(100_000, NEVER, NEVER, NEVER, NEVER));
        List<CompletableFuture<Void>> writing = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            UUID writer = new UUID(9, i);
            String segment = "s/many/" + i + ".#epoch.0";
            writing.add(CompletableFuture.runAsync(
                    () -> {
                        try (WireClient client = store.connect()) {
                            client.createSegment(segment);
                            client.setUp(writer, segment, SETUP, Long.MIN_VALUE);
                            for (int event = 1; event <= 5; event++) {
                                client.append(writer, event, 1, new byte[MIB], SETUP);
                                client.read(DataAppended.class);
                            }
                        }
                    },
                    task -> new Thread(task).start()));
        }
        writing.forEach(CompletableFuture::join);
    }

    @Test
    void servesOtherConnectionsWhileWritesArePaused() {
        UUID writer = new UUID(1, 2);
        try (WireClient client = store.connect()) {
            client.createSegment("s/a/0.#epoch.0");
            client.setUp(writer, "s/a/0.#epoch.0", SETUP, Long.MIN_VALUE);
            store.node.setWritesPaused(true);
            long before = store.node.counters().pauses();
            client.append(writer, 1, 1, new byte[1000], SETUP);
            eventually("the socket is paused", () -> store.node.counters().pauses() > before);
            client.read(KeepAlive.class);
            assertServes();
            store.node.setWritesPaused(false);
            assertThat(client.read(DataAppended.class).eventNumber()).isEqualTo(1);
            assertThat(store.node.counters().closedByError()).isZero();
        }
    }

    @Test
    void servesReadsOnWriterConnectionWhileWritesArePaused() {
        UUID writer = new UUID(1, 2);
        String segment = "s/a/0.#epoch.0";
        String table = "s/t_kvtable/0.#epoch.0";
        TableKey key = new TableKey(Unpooled.wrappedBuffer(new byte[] {1}), TableKey.NO_VERSION);
        UpdateTableEntries put = new UpdateTableEntries(
                SETUP, table, "", List.of(new TableEntry(key, Unpooled.wrappedBuffer(new byte[9]))), -1);
        ReadTable get = new ReadTable(SETUP, table, "", List.of(key));
        ReadSegment read = new ReadSegment(segment, 0, 100, "", SETUP);
        try (WireClient client = store.connect()) {
            client.createSegment(segment);
            client.setUp(writer, segment, SETUP, Long.MIN_VALUE);
            client.append(writer, 1, 1, new byte[10], SETUP).read(DataAppended.class);
            client.send(new CreateTableSegment(SETUP, table, "", false, 1, 0)).read(SegmentCreated.class);
            client.send(put).read(TableEntriesUpdated.class);
            store.node.setWritesPaused(true);
            assertThat(client.send(read).read(SegmentRead.class).data().readableBytes())
                    .isEqualTo(10);
            assertThat(client.send(get).read(TableRead.class).entries()).hasSize(1);
            long before = store.node.counters().pauses();
            client.send(put);
            eventually("the socket is paused", () -> store.node.counters().pauses() > before);
            store.node.setWritesPaused(false);
            client.read(TableEntriesUpdated.class);
        }
    }

    @Test
    void acceptsReaderGroupUpdatesWhileWritesArePaused() {
        UUID reader = new UUID(3, 4);
        String state = "s/_RGg/0.#epoch.0";
        store.node.setWritesPaused(true);
        try (WireClient client = store.connect()) {
            client.createSegment("s/a/0.#epoch.0");
            client.setUp(new UUID(1, 2), "s/a/0.#epoch.0", SETUP, Long.MIN_VALUE);
            client.createSegment(state);
            client.setUp(reader, state, SETUP, Long.MIN_VALUE);
            client.append(reader, 1, 1, new byte[1000], SETUP);
            assertThat(client.read(DataAppended.class).eventNumber()).isEqualTo(1);
        }
    }

    @Test
    void usesKeepAliveIntervalBelowClientTimeout() {
        assertThat(Duration.ofMillis(2 * FlowControl.KEEP_ALIVE_MILLIS))
                .isLessThanOrEqualTo(StoreConnection.KEEP_ALIVE_TIMEOUT);
    }

    private List<String> messages() {
        eventually("a message is logged", () -> !log.list.isEmpty());
        return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }
}
