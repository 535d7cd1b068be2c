/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.SegmentAlreadyExists;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentReply.SegmentDeleted;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentReply.SegmentTruncated;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.CreateSegment;
import io.headrace.codecs.wire.SegmentRequest.DeleteSegment;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.SegmentRequest.TruncateSegment;
import io.headrace.codecs.wire.WireCommand;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Writes to a dedicated segment until stopped, reconnecting indefinitely. */
final class ReconnectingWriter implements AutoCloseable {
    private static final int EVENT_BYTES = 64 << 10;
    private static final int BYTES_IN_FLIGHT = 2 << 20;
    private static final int READ_BYTES = 1 << 20;
    private static final long SETUP = 1;

    private final Supplier<String> store;
    private final String segment;
    private final long rolloverBytes;
    private final int eventBytes;
    private final long pauseNanos;
    private final LongPredicate isCompressible;

    /** The stored size of an event, including its header. */
    private final int size;

    private final UUID writer;
    private final Thread thread;
    private volatile long acknowledged;
    private final AtomicInteger connections = new AtomicInteger();
    private volatile boolean stopped;
    private volatile boolean suspended;
    private volatile @Nullable AssertionError failure;

    /** The number of events for which truncation has been requested. */
    private long truncated;

    /** @param store supplies the segment store address, which may change after a restart */
    ReconnectingWriter(Supplier<String> store, int number) {
        this(store, number, 0, EVENT_BYTES, 0);
    }

    /**
     * @param rolloverBytes the chunk rollover size, or 0 for the default
     * @param eventBytes the event size; each event is one append
     * @param pauseMillis the delay between events, which avoids starving other work
     */
    ReconnectingWriter(Supplier<String> store, int number, long rolloverBytes, int eventBytes, int pauseMillis) {
        this(store, number, rolloverBytes, eventBytes, pauseMillis, event -> false);
    }

    /** @param isCompressible selects, by number, the events that are mostly zeros instead of entirely random */
    ReconnectingWriter(
            Supplier<String> store,
            int number,
            long rolloverBytes,
            int eventBytes,
            int pauseMillis,
            LongPredicate isCompressible) {
        this.isCompressible = isCompressible;
        this.store = store;
        this.segment = "scope/stream/" + number + ".#epoch.0";
        this.rolloverBytes = rolloverBytes;
        this.eventBytes = eventBytes;
        this.pauseNanos = TimeUnit.MILLISECONDS.toNanos(pauseMillis);
        this.size = EventFrames.HEADER_BYTES + eventBytes;
        this.writer = new UUID(7, number);
        this.thread = new Thread(this::run, "writer-" + number);
        thread.setDaemon(true);
        thread.start();
    }

    /** Returns the last acknowledged event number. Numbering starts at 1. */
    long acknowledged() {
        AssertionError failed = failure;
        if (failed != null) {
            throw failed;
        }
        return acknowledged;
    }

    /** Returns the number of connections opened so far. */
    int connections() {
        return connections.get();
    }

    /** Signals the writer to stop once the request in flight is acknowledged or rejected. */
    void stop() {
        stopped = true;
    }

    /** Sets whether the writer stays disconnected once it has lost its connection. */
    void setSuspended(boolean isSuspended) {
        suspended = isSuspended;
    }

    /** Waits for the writer thread to exit. */
    void join() throws InterruptedException {
        thread.join();
    }

    @Override
    public void close() {
        stop();
    }

    private void run() {
        while (!stopped) {
            if (suspended) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
                continue;
            }
            try (StoreClient client = new StoreClient(store.get())) {
                connections.incrementAndGet();
                write(client);
            } catch (AssertionError e) {
                failure = e;
                stopped = true;
            } catch (IOException e) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
        }
    }

    private void write(StoreClient client) throws IOException {
        client.send(new CreateSegment(SETUP, segment, 0, 0, "", rolloverBytes));
        assertThat(nextReply(client)).isInstanceOfAny(SegmentCreated.class, SegmentAlreadyExists.class);
        client.send(new SetupAppend(SETUP, writer, segment, ""));
        long sent = Math.max(0, expect(AppendSetup.class, client).lastEventNumber());
        assertThat(sent).as("last stored event number").isGreaterThanOrEqualTo(acknowledged);
        acknowledged = sent;
        client.send(new GetStreamSegmentInfo(SETUP, segment, ""));
        assertThat(expect(StreamSegmentInfo.class, client).writeOffset())
                .as("segment contains only complete appends")
                .isEqualTo(sent * size);
        int inFlight = Math.max(2, BYTES_IN_FLIGHT / eventBytes);
        while (!stopped) {
            while (sent < acknowledged + inFlight) {
                sent++;
                client.append(writer, sent, event(sent), SETUP);
                if (pauseNanos > 0) {
                    client.flush();
                    LockSupport.parkNanos(pauseNanos);
                }
            }
            WireCommand reply = client.read();
            if (reply instanceof DataAppended appended) {
                acknowledged = appended.eventNumber();
            } else if (!(reply instanceof WireCommand.KeepAlive)) {
                throw new IOException("append rejected: " + reply);
            }
        }
    }

    private static <T extends WireCommand> T expect(Class<T> type, StoreClient client) throws IOException {
        WireCommand reply = nextReply(client);
        assertThat(reply).isInstanceOf(type);
        return type.cast(reply);
    }

    /** A cluster node that is stopping redirects its clients, which then reconnect. */
    private static WireCommand nextReply(StoreClient client) throws IOException {
        WireCommand reply = client.read();
        while (reply instanceof WireCommand.KeepAlive) {
            reply = client.read();
        }
        if (reply instanceof WrongHost) {
            throw new IOException("redirected: " + reply);
        }
        return reply;
    }

    /** Truncates the segment, retaining the last {@code kept} acknowledged events. */
    void truncate(StoreClient client, long kept) throws IOException {
        truncated = Math.max(truncated, acknowledged() - kept);
        client.send(new TruncateSegment(SETUP, segment, truncated * size, ""));
        client.read(SegmentTruncated.class);
    }

    /** Deletes the segment. The writer must be stopped first. */
    void delete(StoreClient client) throws IOException {
        client.send(new DeleteSegment(SETUP, segment, ""));
        client.read(SegmentDeleted.class);
    }

    void assertDeleted(StoreClient client) throws IOException {
        client.send(new GetStreamSegmentInfo(SETUP, segment, ""));
        client.read(NoSuchSegment.class);
    }

    /** Asserts that the segment contains every acknowledged, untruncated event exactly once and in order. */
    void assertStored(StoreClient client) throws IOException {
        long events = truncated;
        long offset = truncated * size;
        ByteBuf unread = Unpooled.EMPTY_BUFFER;
        long last = acknowledged();
        while (events < last) {
            int length = (int) Math.min(last * size - offset, Math.max(size, READ_BYTES));
            client.send(new ReadSegment(segment, offset, length, "", SETUP));
            Reply reply = client.read(Reply.class);
            assertThat(reply).isInstanceOf(SegmentRead.class);
            ByteBuf data = ((SegmentRead) reply).data();
            offset += data.readableBytes();
            unread = Unpooled.wrappedBuffer(unread, data);
            for (ByteBuf event = EventFrames.read(unread, eventBytes);
                    event != null;
                    event = EventFrames.read(unread, eventBytes)) {
                events++;
                assertThat(event).isEqualTo(Unpooled.wrappedBuffer(event(events)));
            }
            unread = Unpooled.copiedBuffer(unread);
        }
    }

    private byte[] event(long number) {
        byte[] event = new byte[eventBytes];
        new Random(writer.getLeastSignificantBits() << 40 | number).nextBytes(event);
        if (isCompressible.test(number)) {
            for (int i = 0; i < eventBytes; i += 1_024) {
                Arrays.fill(event, i, Math.min(eventBytes, i + 768), (byte) 0);
            }
        }
        return event;
    }
}
