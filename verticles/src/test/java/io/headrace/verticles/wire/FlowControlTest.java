/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.MergeSegmentsBatch;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.WireCommand;
import io.netty.buffer.PooledByteBufAllocator;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Verifies that slow peers and partitions pause the socket, keep memory bounded, and cause no data loss or leaks. */
@ExtendWith(VertxExtension.class)
@Tag("long")
final class FlowControlTest {
    private static final long ID = 0x1_0000_0000L;
    private static final String SEGMENT = "s/a/0.#epoch.0";
    private static final UUID WRITER = new UUID(1, 2);
    private static final int BLOCK = 64 << 10;
    private static final int MIB = 1 << 20;
    private static final int FOUR_REQUESTS = 4 * FlowControl.REQUEST_OVERHEAD;

    /** A budget of which one owner's half holds a writer and twenty reads. */
    private static final int TWENTY_READS = 2 * (BindingTracker.SEGMENT_BYTES + 21 * BindingTracker.bytesOf(SEGMENT));

    private TestStore store;
    private Vertx vertx;

    @BeforeEach
    void setUp(Vertx vertx) {
        this.vertx = vertx;
        store = new TestStore(vertx, options(MIB, 4 * MIB, MIB), 64L * MIB);
    }

    private static WireOptions options(int requestBytes, int bindingBytes, int unsentBytes) {
        return new WireOptions("127.0.0.1", 0, 9090, 100, requestBytes, bindingBytes, unsentBytes, WireLimits.DEFAULT);
    }

    private void restart(WireOptions options, long requestBytes) {
        store.close();
        store = new TestStore(vertx, options, requestBytes);
    }

    @AfterEach
    void close() {
        store.logs.releaseAcks();
        eventually(
                "unsent bytes of disconnected peers are released",
                () -> store.node.unsent().inFlight() == 0);
        store.close();
    }

    private WireClient writer(UUID id, String segment) {
        WireClient client = store.connect();
        client.createSegment(segment);
        client.setUp(id, segment, ID, Long.MIN_VALUE);
        return client;
    }

    private void write(WireClient client, int blocks) {
        for (int event = 1; event <= blocks; event++) {
            client.append(WRITER, event, 1, new byte[BLOCK], ID);
        }
    }

    private static void awaitAcknowledgement(WireClient client, long lastEventNumber) {
        long acknowledged = Long.MIN_VALUE;
        while (acknowledged < lastEventNumber) {
            DataAppended appended = client.read(DataAppended.class);
            assertThat(appended.previousEventNumber()).isEqualTo(acknowledged);
            acknowledged = appended.eventNumber();
        }
    }

    @Test
    void pausesSocketWhenPartitionIsSlow() throws Exception {
        try (WireClient client = writer(WRITER, SEGMENT)) {
            store.logs.holdAcks();
            int blocks = 600;
            CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> write(client, blocks));
            eventually("the socket is paused", () -> store.node.counters().pauses() > 0);
            // Allow for the limit, the append that reached it, and the rest of the last socket read.
            assertThat(store.node.counters().bytesReceived()).isLessThan(MIB + 4 * BLOCK);
            assertThat(store.node.requestBytes().inFlight()).isLessThan(MIB + 2 * BLOCK);
            store.logs.releaseAcks();
            awaitAcknowledgement(client, blocks);
            writing.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
        eventually(
                "the request budget is released",
                () -> store.node.requestBytes().inFlight() == 0);
    }

    /** A paused client receives no responses to its keep-alives, and would otherwise close the connection as idle. */
    @Test
    void sendsKeepAliveWhilePaused() throws Exception {
        try (WireClient client = writer(WRITER, SEGMENT)) {
            store.logs.holdAcks();
            CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> write(client, 600));
            client.read(WireCommand.KeepAlive.class);
            store.logs.releaseAcks();
            awaitAcknowledgement(client, 600);
            writing.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Test
    void enforcesNodeWideRequestLimit() throws Exception {
        restart(options(16 * MIB, 4 * MIB, MIB), 2L * MIB);
        UUID other = new UUID(3, 4);
        try (WireClient first = writer(WRITER, SEGMENT);
                WireClient second = writer(other, "s/b/0.#epoch.0")) {
            store.logs.holdAcks();
            CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> write(first, 200));
            eventually("the socket is paused", () -> store.node.counters().pauses() > 0);
            assertThat(store.node.requestBytes().inFlight()).isLessThan(2 * MIB + 2 * BLOCK);
            second.append(other, 1, 1, new byte[BLOCK], ID);
            store.logs.releaseAcks();
            assertThat(second.read(DataAppended.class).eventNumber()).isEqualTo(1);
            awaitAcknowledgement(first, 200);
            writing.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Test
    void releasesBudgetWhenPausedPeerDisconnects() {
        WireClient client = writer(WRITER, SEGMENT);
        store.logs.holdAcks();
        CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> write(client, 600));
        eventually("the socket is paused", () -> store.node.counters().pauses() > 0);
        client.close();
        assertThat(writing.handle((ignored, failure) -> failure).join()).hasCauseInstanceOf(UncheckedIOException.class);
        store.logs.releaseAcks();
        eventually("the connection is closed", () -> store.node.counters().openConnections() == 0);
        eventually(
                "the request budget is released",
                () -> store.node.requestBytes().inFlight() == 0);
    }

    /** Otherwise short-lived writers could exhaust memory while a partition is slow. */
    @Test
    void countsAppendsOfDisconnectedPeerUntilComplete() {
        try (WireClient client = writer(WRITER, SEGMENT)) {
            store.logs.holdAcks();
            write(client, 4);
            eventually(
                    "the appends are received", () -> store.node.requestBytes().inFlight() > 4 * BLOCK);
        }
        eventually("the connection is closed", () -> store.node.counters().openConnections() == 0);
        assertThat(store.node.requestBytes().inFlight()).isGreaterThan(4 * BLOCK);
        store.logs.releaseAcks();
        eventually(
                "the request budget is released",
                () -> store.node.requestBytes().inFlight() == 0);
    }

    private void fill(int blocks) {
        try (WireClient client = writer(WRITER, SEGMENT)) {
            write(client, blocks);
            awaitAcknowledgement(client, blocks);
        }
        eventually("the writer is disconnected", () -> store.node.counters().openConnections() == 0);
    }

    /**
     * Sends reads without consuming the replies until the server pauses the connection. Reads are sent one at a time,
     * because concurrent replies share the budget and might all fit in the kernel buffers.
     *
     * @return the number of replies to expect, at consecutive offsets
     */
    private int sendReadsUntilPaused(WireClient client) {
        WireCounters counters = store.node.counters();
        long reads = counters.reads();
        long pauses = counters.pauses();
        for (int sent = 0; ; sent++) {
            if (counters.pauses() > pauses) {
                return sent;
            }
            long next = reads + sent + 1;
            client.send(new ReadSegment(SEGMENT, sent, MIB, "", ID));
            eventually(
                    "the read completes or the socket is paused",
                    () -> counters.reads() == next || counters.pauses() > pauses);
        }
    }

    @Test
    void pausesPeerUntilItReadsReplies() {
        fill(32);
        try (WireClient client = store.connect()) {
            int reads = sendReadsUntilPaused(client);
            for (int i = 0; i < reads; i++) {
                SegmentRead read = client.read(SegmentRead.class);
                assertThat(read.offset()).isEqualTo(i);
                assertThat(read.data().isReadable()).isTrue();
            }
        }
    }

    @Test
    void boundsMemoryForConcurrentReads() {
        restart(
                options(16 * MIB, 4 * MIB, 64 * MIB).withLimits(new WireLimits(MIB, MIB, 60_000, 60_000, 60_000)),
                64L * MIB);
        int appends = 256;
        int reads = 300;
        try (WireClient client = writer(WRITER, SEGMENT);
                WireClient reader = store.connect()) {
            // Replies with small events are copies, which are held until the log commits the events.
            store.logs.holdAcks();
            for (int event = 1; event <= appends; event++) {
                client.append(WRITER, event, 1, new byte[8 << 10], ID);
            }
            eventually("all appends are executed", () -> heldReplies() == appends);
            long before = PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
            WireCommand[] all = new WireCommand[reads];
            Arrays.fill(all, new ReadSegment(SEGMENT, 0, 2 * MIB, "", ID));
            reader.send(all);
            eventually("all reads are executed", () -> heldReplies() == appends + reads);
            assertThat(PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory() - before)
                    .isLessThan(32 * MIB);
            store.logs.releaseAcks();
            for (int i = 0; i < reads; i++) {
                assertThat(reader.read(SegmentRead.class).data().isReadable()).isTrue();
            }
        }
    }

    /** Returns the number of replies in the segment's partition that are waiting for the log. */
    private int heldReplies() {
        return Objects.requireNonNull(store.partitions.getLocal(store.partitions.indexOf(SEGMENT)))
                .sample()
                .heldOutputs();
    }

    @Test
    void evictsStalledPeerUnderMemoryPressure() {
        restart(
                options(MIB, 4 * MIB, 16 * MIB).withLimits(new WireLimits(MIB, 4 * MIB, 60_000, 60_000, 500)),
                64L * MIB);
        fill(32);
        try (WireClient stalled = new WireClient(store.port, 8 << 10);
                WireClient other = store.connect()) {
            WireCommand[] reads = new WireCommand[1000];
            Arrays.fill(reads, new ReadSegment(SEGMENT, 0, MIB, "", ID));
            stalled.send(reads);
            other.send(new ReadSegment(SEGMENT, 0, 100, "", ID));
            assertThat(other.read(SegmentRead.class).data().readableBytes()).isEqualTo(100);
            eventually(
                    "the stalled connection is closed",
                    () -> store.node.counters().openConnections() == 1);
            other.send(new ReadSegment(SEGMENT, 0, MIB, "", ID));
            assertThat(other.read(SegmentRead.class).data().readableBytes()).isEqualTo(MIB);
        }
    }

    @Test
    void releasesBudgetWhenStalledPeerDisconnects() {
        fill(32);
        WireClient client = store.connect();
        sendReadsUntilPaused(client);
        client.close();
        eventually("the connection is closed", () -> store.node.counters().openConnections() == 0);
    }

    @Test
    void abortsStalledConnectionAfterCloseTimeout() {
        restart(options(MIB, 4 * MIB, 64 * MIB), 64L * MIB);
        fill(32);
        long before = store.node.counters().bytesSent();
        try (WireClient client = new WireClient(store.port, 8 << 10)) {
            for (int i = 0; i < 40; i++) {
                client.send(new ReadSegment(SEGMENT, i, MIB, "", ID));
            }
            eventually(
                    "outbound data exceeds the kernel buffers",
                    () -> store.node.counters().bytesSent() - before > MIB);
            client.sendBytes(new byte[] {0, 0, 0, 99, 0, 0, 0, 0});
            eventually("the connection is aborted", () -> store.node.counters().openConnections() == 0);
        }
    }

    @Test
    void repliesToAllPipelinedRequests() {
        restart(options(FOUR_REQUESTS, MIB, MIB), 64L * MIB);
        try (WireClient client = writer(WRITER, SEGMENT)) {
            int requests = 2000;
            for (int i = 0; i < requests; i++) {
                client.send(new GetStreamSegmentInfo(i, SEGMENT, ""));
            }
            for (int i = 0; i < requests; i++) {
                assertThat(client.read(StreamSegmentInfo.class).requestId()).isEqualTo(i);
            }
        }
        assertThat(store.node.counters().pauses()).isPositive();
    }

    @Test
    void countsLargeRequestUntilComplete() {
        int sources = 1_000;
        store.logs.holdAcks();
        try (WireClient client = store.connect()) {
            client.send(new MergeSegmentsBatch(ID, SEGMENT, Collections.nCopies(sources, SEGMENT), ""));
            eventually(
                    "the request is charged to the budget",
                    () -> store.node.requestBytes().inFlight() > (long) sources * SEGMENT.length());
            store.logs.releaseAcks();
            client.read(NoSuchSegment.class);
        }
        eventually(
                "the request budget is released",
                () -> store.node.requestBytes().inFlight() == 0);
    }

    @Test
    void servesAppendsWhileReadsArePending() {
        restart(options(FOUR_REQUESTS, TWENTY_READS, MIB), 64L * MIB);
        try (WireClient client = writer(WRITER, SEGMENT)) {
            for (int i = 0; i < 20; i++) {
                client.send(new ReadSegment(SEGMENT, 0, 10, "", i));
            }
            client.append(WRITER, 1, 1, new byte[10], ID);
            int reads = 0;
            for (int i = 0; i < 21; i++) {
                reads +=
                        client.read() instanceof SegmentRead read && read.data().readableBytes() == 10 ? 1 : 0;
            }
            assertThat(reads).isEqualTo(20);
        }
    }

    @Test
    void rejectsReadsAndWritersBeyondShare() {
        restart(options(FOUR_REQUESTS, TWENTY_READS, MIB), 64L * MIB);
        try (WireClient client = writer(WRITER, SEGMENT)) {
            for (int i = 0; i < 21; i++) {
                client.send(new ReadSegment(SEGMENT, 0, 10, "", i));
            }
            WrongHost rejection = client.read(WrongHost.class);
            assertThat(rejection.requestId()).isEqualTo(20);
            assertThat(rejection.serverStackTrace()).contains("anonymous/127.0.0.1", "share of the heap");

            client.send(new SetupAppend(ID, new UUID(3, 4), SEGMENT, "")).assertClosed();
            eventually("the share is released", () -> store.node.bindings().inFlight() == 0);
        }
    }

    @Test
    void closesOldestConnectionWhenWritersFillShare() {
        restart(options(MIB, TWENTY_READS, MIB), 64L * MIB);
        try (WireClient oldest = writer(WRITER, SEGMENT);
                WireClient newest = store.connect()) {
            addIdleWritersUpToLimit(oldest);

            UUID id = new UUID(3, 4);
            newest.send(new SetupAppend(ID, id, SEGMENT, "")).read(AppendSetup.class);
            oldest.assertClosed();
            newest.append(id, 1, 1, new byte[10], ID).read(DataAppended.class);
        }
    }

    @Test
    void evictsWritersForRejectedRead() {
        restart(options(MIB, TWENTY_READS, MIB), 64L * MIB);
        try (WireClient writers = writer(WRITER, SEGMENT);
                WireClient reader = store.connect()) {
            addIdleWritersUpToLimit(writers);

            for (int i = 0; i < 5; i++) {
                reader.send(new ReadSegment(SEGMENT, 0, 10, "", i));
            }
            reader.read(WrongHost.class);
            writers.assertClosed();
        }
    }

    private void addIdleWritersUpToLimit(WireClient client) {
        ByteBudget share = store.node.bindings().shareOf(BudgetOwner.ofAddress("127.0.0.1"));
        for (int i = 0; share.isBelowLowWaterMark(); i++) {
            client.send(new SetupAppend(ID, new UUID(5, i), SEGMENT, "")).read(AppendSetup.class);
        }
    }

    @Test
    void dropsPendingReadsOnDisconnect() {
        try (WireClient client = writer(WRITER, SEGMENT)) {
            try (WireClient reader = store.connect()) {
                for (int i = 0; i < 100; i++) {
                    reader.send(new ReadSegment(SEGMENT, 0, BLOCK, "", i));
                }
                reader.send(new GetStreamSegmentInfo(ID, SEGMENT, "")).read(StreamSegmentInfo.class);
            }
            eventually("the reader is disconnected", () -> store.node.counters().openConnections() == 1);
            client.append(WRITER, 1, 1, new byte[BLOCK], ID).read(DataAppended.class);
        }
    }

    @Test
    void storesAllAppendsOfRateLimitedWriter() {
        store.node.setAppendRateLimit(MIB);
        try (WireClient client = writer(WRITER, SEGMENT)) {
            long start = System.nanoTime();
            for (int event = 1; event <= 3; event++) {
                client.append(WRITER, event, 1, new byte[MIB / 2], ID);
            }
            awaitAcknowledgement(client, 3);
            assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start)).isGreaterThanOrEqualTo(500);
            assertThat(store.node.counters().appendDelayMillis()).isEqualTo(750);
        }
    }

    @Test
    void completesPipelinedRequestsOfConnectionsThatTakeTurns() throws Exception {
        restart(options(64 * MIB, MIB, MIB), 256L * MIB);
        int requests = 5_000;
        try (WireClient first = writer(WRITER, SEGMENT);
                WireClient second = store.connect()) {
            for (int i = 0; i < requests; i++) {
                first.send(new GetStreamSegmentInfo(i, SEGMENT, ""));
                second.send(new GetStreamSegmentInfo(i, SEGMENT, ""));
            }
            for (int i = 0; i < requests; i++) {
                assertThat(first.read(StreamSegmentInfo.class).requestId()).isEqualTo(i);
                assertThat(second.read(StreamSegmentInfo.class).requestId()).isEqualTo(i);
            }
        }
    }
}
