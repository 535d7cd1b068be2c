/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.AppendCommand.AppendBlock;
import io.headrace.codecs.wire.AppendCommand.ConditionalAppend;
import io.headrace.codecs.wire.AppendCommand.ConditionalBlockEnd;
import io.headrace.codecs.wire.AppendReply.ConditionalCheckFailed;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.FailureReply.InvalidEventNumber;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.DeleteSegment;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.SegmentRequest.SealSegment;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.engine.log.LogException;
import io.headrace.verticles.host.HostedPartition;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests append acknowledgements, conditional appends and append errors. */
@ExtendWith(VertxExtension.class)
final class WireAppendsTest {
    private static final long ID = 0x1_0000_0000L;
    private static final String SEGMENT = "s/a/0.#epoch.0";
    private static final UUID WRITER = new UUID(1, 2);
    private static final byte[] DATA = {1, 2, 3, 4};

    private TestStore store;
    private WireClient client;

    @BeforeEach
    void setUp(Vertx vertx) {
        store = new TestStore(vertx);
        client = store.connect();
    }

    @AfterEach
    void close() {
        client.close();
        store.close();
    }

    private void setUpWriter() {
        client.createSegment(SEGMENT);
        client.setUp(WRITER, SEGMENT, ID, Long.MIN_VALUE);
    }

    @Test
    void chainsAcknowledgementsByEventNumber() {
        setUpWriter();
        client.append(WRITER, 3, 3, DATA, ID);
        assertThat(client.read()).isEqualTo(new DataAppended(WRITER, 3, Long.MIN_VALUE, ID, 4));
        client.append(WRITER, 4, 1, new byte[0], ID);
        assertThat(client.read()).isEqualTo(new DataAppended(WRITER, 4, 3, ID, 4));
        try (WireClient reconnected = store.connect()) {
            reconnected.setUp(WRITER, SEGMENT, ID, 4);
        }
    }

    @Test
    void coalescesAcknowledgements() {
        setUpWriter();
        store.logs.holdAcks();
        for (int event = 1; event <= 50; event++) {
            client.append(WRITER, event, 1, DATA, ID);
        }
        // The keep-alive response confirms that all appends have been submitted to the partition.
        client.send(WireCommand.KeepAlive.INSTANCE).read(WireCommand.KeepAlive.class);
        store.logs.releaseAcks();
        long previous = Long.MIN_VALUE;
        int replies = 0;
        while (previous < 50) {
            DataAppended appended = client.read(DataAppended.class);
            assertThat(appended.previousEventNumber()).isEqualTo(previous);
            assertThat(appended.eventNumber()).isGreaterThan(previous);
            assertThat(appended.currentSegmentWriteOffset()).isEqualTo(appended.eventNumber() * DATA.length);
            previous = appended.eventNumber();
            replies++;
        }
        assertThat(replies).isLessThan(50);
    }

    @Test
    void acknowledgesAppendAfterAnotherWritersDataAlone() {
        setUpWriter();
        UUID other = UUID.randomUUID();
        client.setUp(other, SEGMENT, ID + 1, Long.MIN_VALUE);
        store.logs.holdAcks();
        for (int event = 1; event <= 10; event++) {
            client.append(WRITER, event, 1, DATA, ID).append(other, event, 1, DATA, ID + 1);
        }
        client.send(WireCommand.KeepAlive.INSTANCE).read(WireCommand.KeepAlive.class);
        store.logs.releaseAcks();
        for (int i = 0; i < 20; i++) {
            DataAppended appended = client.read(DataAppended.class);
            assertThat(appended.eventNumber()).isEqualTo(i / 2 + 1);
            assertThat(appended.currentSegmentWriteOffset()).isEqualTo((i + 1L) * DATA.length);
        }
    }

    @Test
    void repliesToConditionalAppendsIndividually() {
        setUpWriter();
        store.logs.holdAcks();
        byte[] pipelined = WireClient.bytes(
                new ConditionalBlockEnd(WRITER, 1, 0, Unpooled.wrappedBuffer(DATA), 101),
                new ConditionalBlockEnd(WRITER, 2, 4, Unpooled.wrappedBuffer(DATA), 102),
                new ConditionalBlockEnd(WRITER, 3, 4, Unpooled.wrappedBuffer(DATA), 103),
                new ConditionalBlockEnd(WRITER, 4, -5, Unpooled.wrappedBuffer(DATA), 104));
        client.sendBytes(pipelined);
        store.logs.releaseAcks();
        assertThat(client.read()).isEqualTo(new DataAppended(WRITER, 1, Long.MIN_VALUE, 101, 4));
        assertThat(client.read()).isEqualTo(new DataAppended(WRITER, 2, 1, 102, 8));
        assertThat(client.read()).isEqualTo(new ConditionalCheckFailed(WRITER, 3, 103));
        assertThat(client.read()).isEqualTo(new DataAppended(WRITER, 4, 2, 104, 12));
    }

    @Test
    void storesEventHeaderOfConditionalAppend() {
        setUpWriter();
        ByteBuf event = Unpooled.wrappedBuffer(HexFormat.of().parseHex("0000000000000004636f6e64"));
        client.assertReply(
                new ConditionalAppend(WRITER, 1, 0, event, ID), new DataAppended(WRITER, 1, Long.MIN_VALUE, ID, 12));
        SegmentRead read = (SegmentRead) client.call(new ReadSegment(SEGMENT, 0, 100, "", ID));
        assertThat(ByteBufUtil.hexDump(read.data())).isEqualTo("0000000000000004636f6e64");
    }

    @Test
    void rejectsAndDisconnectsSupersededWriter() {
        setUpWriter();
        try (WireClient successor = store.connect()) {
            successor.setUp(WRITER, SEGMENT, ID + 1, Long.MIN_VALUE);
            client.append(WRITER, 1, 1, DATA, ID);
            assertThat(client.read()).isEqualTo(new InvalidEventNumber(WRITER, ID, 1));
            client.assertClosed();
            successor.append(WRITER, 1, 1, DATA, ID + 1);
            assertThat(successor.read()).isEqualTo(new DataAppended(WRITER, 1, Long.MIN_VALUE, ID + 1, 4));
        }
        try (WireClient reconnected = store.connect()) {
            reconnected.setUp(WRITER, SEGMENT, ID, 1);
            reconnected.append(WRITER, 2, 1, DATA, ID);
            assertThat(reconnected.read()).isEqualTo(new DataAppended(WRITER, 2, 1, ID, 8));
        }
        assertThat(store.node.counters().closedByError()).isZero();
    }

    @Test
    void rejectsDuplicateEventNumber() {
        setUpWriter();
        client.append(WRITER, 1, 1, DATA, ID).read(DataAppended.class);
        client.append(WRITER, 1, 1, DATA, ID);
        assertThat(client.read()).isEqualTo(new InvalidEventNumber(WRITER, ID, 1));
        client.assertClosed();
    }

    @Test
    void keepsConnectionOpenForSealedOrMissingSegment() {
        setUpWriter();
        client.append(WRITER, 1, 1, DATA, ID).read(DataAppended.class);
        client.call(new SealSegment(ID, SEGMENT, ""));
        client.append(WRITER, 2, 1, DATA, ID);
        assertThat(client.read()).isEqualTo(new SegmentIsSealed(ID, SEGMENT, 2));
        client.setUp(WRITER, SEGMENT, ID, 1);
        client.call(new DeleteSegment(ID, SEGMENT, ""));
        client.append(WRITER, 3, 1, DATA, ID);
        assertThat(client.read()).isEqualTo(new NoSuchSegment(ID, SEGMENT, -1));
    }

    @Test
    void roundTripsLargeAppend() {
        setUpWriter();
        byte[] large = new byte[8 << 20];
        new Random(7).nextBytes(large);
        client.append(WRITER, 1, 1, large, ID);
        assertThat(client.read(DataAppended.class).currentSegmentWriteOffset()).isEqualTo(large.length);
        ByteBuf all = Unpooled.buffer();
        while (all.readableBytes() < large.length) {
            SegmentRead read =
                    (SegmentRead) client.call(new ReadSegment(SEGMENT, all.readableBytes(), 4 << 20, "", ID));
            assertThat(read.data().readableBytes()).isBetween(1, 2 << 20);
            all.writeBytes(read.data());
        }
        assertThat(ByteBufUtil.getBytes(all)).isEqualTo(large);
    }

    /** The leak check verifies that the buffers are released. */
    @Test
    void releasesLargeAppendBuffersOnAllPaths() {
        byte[] large = new byte[1 << 20];
        new Random(7).nextBytes(large);
        setUpWriter();
        store.logs.holdAcks();
        client.append(WRITER, 1, 1, large, ID);
        // Send an unterminated block and half a frame.
        client.send(new AppendBlock(WRITER, Unpooled.wrappedBuffer(large)));
        client.sendBytes(Arrays.copyOf(WireClient.appendBytes(WRITER, 2, 1, large, ID), large.length / 2));
        client.close();
        eventually(
                "the connection is closed", () -> store.node.counters().closed.sum() == 1);
        store.logs.releaseAcks();

        try (WireClient reconnected = store.connect()) {
            reconnected.setUp(WRITER, SEGMENT, ID, 1);
            SegmentRead read = (SegmentRead) reconnected.call(new ReadSegment(SEGMENT, 0, large.length, "", ID));
            assertThat(ByteBufUtil.getBytes(read.data())).isEqualTo(large);
            store.partitions.setLocal(store.partitions.indexOf(SEGMENT), null);
            reconnected.append(WRITER, 2, 1, large, ID).read(WrongHost.class);
        }
    }

    /** Fails the segment's partition and prevents it from reopening until {@code failOpens(0)} is called. */
    private void failPartition() {
        store.logs.failOpens(Integer.MAX_VALUE);
        store.logs.failIdle(store.partitionOf(SEGMENT), LogException.Kind.UNAVAILABLE);
        HostedPartition<?, ?> partition =
                Objects.requireNonNull(store.partitions.getLocal(store.partitions.indexOf(SEGMENT)));
        eventually("the partition is reopening", () -> partition.state() == HostedPartition.State.OPENING);
    }

    @Test
    void closesConnectionOnAppendToRecoveringPartition() {
        setUpWriter();
        failPartition();
        client.append(WRITER, 1, 1, DATA, ID).assertClosed();
        assertThat(store.node.counters().closedByError()).isZero();
        store.logs.failOpens(0);
        try (WireClient reconnected = store.connect()) {
            reconnected.setUp(WRITER, SEGMENT, ID, Long.MIN_VALUE);
            reconnected.append(WRITER, 1, 1, DATA, ID).read(DataAppended.class);
        }
    }

    @Test
    void dropsRequestIfClientDisconnectsDuringRecovery() {
        setUpWriter();
        failPartition();
        client.send(new SealSegment(ID, SEGMENT, ""));
        eventually("the request is received", () -> store.node.requestBytes().inFlight() > 0);
        client.close();
        eventually("the connection is closed", () -> store.node.counters().openConnections() == 0);
        store.logs.failOpens(0);
        try (WireClient other = store.connect()) {
            other.setUp(WRITER, SEGMENT, ID, Long.MIN_VALUE);
            other.append(WRITER, 1, 1, DATA, ID).read(DataAppended.class);
        }
    }

    @Test
    void closesConnectionsAndRecoversAfterPartitionFailure() {
        setUpWriter();
        client.append(WRITER, 1, 1, DATA, ID).read(DataAppended.class);
        store.logs.breakLog(store.partitionOf(SEGMENT), LogException.Kind.UNAVAILABLE);
        client.append(WRITER, 2, 1, DATA, ID);
        client.assertClosed();
        try (WireClient reconnected = store.connect()) {
            // The setup waits for recovery instead of failing.
            reconnected.setUp(WRITER, SEGMENT, ID, 1);
            reconnected.append(WRITER, 2, 1, DATA, ID);
            assertThat(reconnected.read()).isEqualTo(new DataAppended(WRITER, 2, 1, ID, 8));
            StreamSegmentInfo info = (StreamSegmentInfo) reconnected.call(new GetStreamSegmentInfo(ID, SEGMENT, ""));
            assertThat(info.writeOffset()).isEqualTo(8);
        }
    }
}
