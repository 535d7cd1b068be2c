/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.FailureReply.InvalidEventNumber;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentReply.SegmentSealed;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.SegmentRequest.SealSegment;
import io.headrace.codecs.wire.TableRequest.GetTableSegmentInfo;
import io.headrace.codecs.wire.TableRequest.ReadTable;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.verticles.host.HostedPartition;
import io.netty.buffer.Unpooled;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests requests for a partition that has no owner. */
@ExtendWith(VertxExtension.class)
final class TransitPolicyTest {
    private static final long ID = 0x1_0000_0000L;
    private static final String SEGMENT = "s/a/0.#epoch.0";
    private static final UUID WRITER = new UUID(1, 2);
    private static final SetupAppend SETUP = new SetupAppend(ID, WRITER, SEGMENT, "");
    private static final ReadSegment READ = new ReadSegment(SEGMENT, 0, 1, "", ID);
    private static final WrongHost WRONG_HOST = new WrongHost(ID, SEGMENT);

    private TestStore store;
    private WireClient client;
    private int index;
    private HostedPartition<SegmentCommand, SegmentReply> partition;
    private final AtomicBoolean hasRemoteOwner = new AtomicBoolean();

    @BeforeEach
    void putPartitionInTransit(Vertx vertx) {
        store = new TestStore(vertx);
        client = store.connect();
        index = store.partitions.indexOf(SEGMENT);
        partition = Objects.requireNonNull(store.partitions.getLocal(index));
        client.createSegment(SEGMENT);
        store.node.setTransitPolicy(new TransitPolicy(any -> !hasRemoteOwner.get(), Duration.ofDays(1)));
        store.partitions.setLocal(index, null);
    }

    @AfterEach
    void close() {
        client.close();
        store.close();
    }

    @Test
    void completesSetupWhenPartitionBecomesLocal() {
        sendAndAssertDeferred(SETUP);
        store.partitions.setLocal(index, partition);
        assertThat(client.read()).isEqualTo(new AppendSetup(ID, SEGMENT, WRITER, Long.MIN_VALUE));
        client.append(WRITER, 1, 1, new byte[1], ID).read(DataAppended.class);
    }

    @Test
    void rejectsSetupWhenAnotherNodeOwnsPartition() {
        sendAndAssertDeferred(SETUP);
        hasRemoteOwner.set(true);
        assertThat(client.read()).isEqualTo(WRONG_HOST);
    }

    @Test
    void rejectsSetupAfterTimeout() {
        store.node.setTransitPolicy(new TransitPolicy(any -> true, Duration.ofMillis(1)));
        client.assertReply(SETUP, WRONG_HOST);
    }

    @Test
    void rejectsSetupOnShutdown() {
        sendAndAssertDeferred(SETUP);
        store.stopListener();
        assertThat(client.read()).isEqualTo(WRONG_HOST);
    }

    @Test
    void rejectsSupersededSetup() {
        sendAndAssertDeferred(SETUP);
        client.assertReply(new SetupAppend(ID + 2, WRITER, SEGMENT, ""), WRONG_HOST);
        store.partitions.setLocal(index, partition);
        assertThat(client.read()).isEqualTo(new AppendSetup(ID + 2, SEGMENT, WRITER, Long.MIN_VALUE));
    }

    @Test
    void rejectsAppendsAfterPrematureAppend() {
        // A connection that used the partition before it moved would also be notified of the move, at any time.
        client.close();
        client = store.connect();
        sendAndAssertDeferred(SETUP);
        client.append(WRITER, 1, 1, new byte[1], ID + 2);
        assertThat(client.read()).isEqualTo(WRONG_HOST);
        assertThat(client.read()).isEqualTo(new WrongHost(ID + 2, SEGMENT));
        store.partitions.setLocal(index, partition);
        client.append(WRITER, 2, 1, new byte[1], ID + 2).read(InvalidEventNumber.class);
    }

    @Test
    void servesReadWhenPartitionBecomesLocal() {
        sendAndAssertDeferred(READ);
        store.partitions.setLocal(index, partition);
        try (WireClient writer = store.connect()) {
            writer.setUp(WRITER, SEGMENT, ID, Long.MIN_VALUE);
            writer.append(WRITER, 1, 1, new byte[1], ID).read(DataAppended.class);
        }
        client.read(SegmentRead.class);
    }

    @Test
    void rejectsReadWhenAnotherNodeOwnsPartition() {
        sendAndAssertDeferred(READ);
        hasRemoteOwner.set(true);
        assertThat(client.read()).isEqualTo(WRONG_HOST);
    }

    @Test
    void executesDeferredRequestBeforeLaterOnes() {
        sendAndAssertDeferred(new SealSegment(ID, SEGMENT, ""));
        store.partitions.setLocal(index, partition);
        client.send(new GetStreamSegmentInfo(ID + 1, SEGMENT, ""));

        client.read(SegmentSealed.class);
        assertThat(client.read(StreamSegmentInfo.class).isSealed()).isTrue();
    }

    @Test
    void defersTableRequestUntilAnotherNodeOwnsPartition() {
        sendAndAssertDeferred(new GetTableSegmentInfo(ID, SEGMENT, ""));
        hasRemoteOwner.set(true);

        assertThat(client.read()).isEqualTo(WRONG_HOST);
    }

    @Test
    void rejectsTableReadsThatWouldExhaustTheBudget() {
        List<TableKey> keys = Collections.nCopies(16, new TableKey(Unpooled.wrappedBuffer(new byte[1]), 0));
        sendAndAssertDeferred(new ReadTable(ID, SEGMENT, "", keys));

        client.assertReply(new ReadTable(ID + 1, SEGMENT, "", keys), WRONG_HOST);
        assertThat(client.read()).isEqualTo(new WrongHost(ID + 1, SEGMENT));
    }

    @Test
    void countsDeferredRequestUntilDisconnect() {
        sendAndAssertDeferred(new ReadSegment(SEGMENT, 0, 1, "t".repeat(60_000), ID));
        eventually(
                "the request is charged to the budget",
                () -> store.node.requestBytes().inFlight() > 60_000);
        client.close();
        eventually(
                "the request budget is released",
                () -> store.node.requestBytes().inFlight() == 0);
    }

    /**
     * Sends a request and asserts that it is deferred. A rejection would arrive before the response to a later
     * keep-alive.
     */
    private void sendAndAssertDeferred(WireCommand request) {
        client.send(request).assertReply(WireCommand.KeepAlive.INSTANCE, WireCommand.KeepAlive.INSTANCE);
    }
}
