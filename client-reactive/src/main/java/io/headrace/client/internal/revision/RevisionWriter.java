/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.revision;

import io.headrace.client.HeadraceException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.wire.StoreConnection;
import io.headrace.client.internal.write.ConditionalRawAppend;
import io.headrace.client.internal.write.SegmentAppender;
import io.headrace.client.internal.write.WriterIdentity;
import io.headrace.codecs.wire.AppendBlockEncoder;
import io.headrace.codecs.wire.AppendCommand.ConditionalAppend;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.WireEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Writes entries to a segment, one at a time. Confined to the event loop. */
final class RevisionWriter implements SegmentAppender.Handler<RevisionWriter.PendingEntry> {
    /** The idle time after which the connection is released. A retired connection cannot close while it is in use. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(5);

    /**
     * An in-flight entry.
     *
     * @param expected the required segment length, or a negative value for an unconditional write
     * @param isBlock whether the payload consists of framed events instead of one value
     */
    record PendingEntry(ByteBuf payload, long expected, boolean isBlock, Promise<Boolean> result)
            implements SegmentAppender.Append {
        @Override
        public int eventCount() {
            return 1;
        }

        @Override
        public int bytes() {
            return isBlock ? payload.readableBytes() : EventFrames.sizeOf(payload);
        }

        @Override
        public ByteBuf encode(ByteBufAllocator allocator, UUID writerId, long lastNumber, long requestId) {
            if (isBlock) {
                return new ConditionalRawAppend(expected, payload, 1)
                        .encode(allocator, writerId, lastNumber, requestId);
            }
            if (expected < 0) {
                return AppendBlockEncoder.encode(allocator, writerId, List.of(payload), lastNumber, requestId);
            }
            ByteBuf event = Unpooled.buffer(bytes());
            EventFrames.write(event, payload);
            return WireEncoder.encode(
                    new ConditionalAppend(writerId, lastNumber, expected, event, requestId), allocator);
        }
    }

    private final LoopResources resources;
    private final String segment;
    private final SegmentAppender<PendingEntry> appender;
    private final LongSupplier numberBefore;
    private final SerialExecutor executor = new SerialExecutor();

    /** The timer that releases the idle connection. */
    private ClientLoop.@Nullable Cancellable idleTimer;

    private Supplier<Future<Void>> setUpCheck = Future::succeededFuture;

    /** Creates a writer that numbers its entries from 1. */
    RevisionWriter(LoopResources resources, String segment, UUID writerId) {
        this(resources, segment, writerId, new AtomicLong()::getAndIncrement);
    }

    RevisionWriter(LoopResources resources, String segment, WriterIdentity identity) {
        this(resources, segment, identity.writerId(segment), () -> identity.reserve(1));
    }

    private RevisionWriter(LoopResources resources, String segment, UUID writerId, LongSupplier numberBefore) {
        this.resources = resources;
        this.segment = segment;
        this.appender = new SegmentAppender<>(resources, segment, writerId, this);
        this.numberBefore = numberBefore;
    }

    /** Returns the event number of the last entry sent, or 0 if none has been. */
    long lastEventNumber() {
        return appender.lastNumber();
    }

    /** Writes an entry. Completes with false if the segment length differs from {@code expected}. */
    Future<Boolean> write(byte[] payload, long expected) {
        if (payload.length > EventFrames.MAX_EVENT) {
            return Future.failedFuture(new IllegalArgumentException(
                    "entry size must be at most " + EventFrames.MAX_EVENT + " bytes, got " + payload.length));
        }
        return executor.run(
                () -> send(new PendingEntry(Unpooled.wrappedBuffer(payload), expected, false, Promise.promise())));
    }

    /**
     * Like {@link #write}, for framed events that are stored atomically. If this fails because the segment is sealed or deleted,
     * they were not stored.
     *
     * @param check runs whenever the writer is bound to the segment anew, and must succeed before the events are sent
     */
    Future<Boolean> writeBlock(ByteBuf events, long expected, Supplier<Future<Void>> check) {
        return executor.run(() -> {
            setUpCheck = check;
            return send(new PendingEntry(events, expected, true, Promise.promise()));
        });
    }

    private Future<Boolean> send(PendingEntry entry) {
        if (idleTimer != null) {
            idleTimer.cancel();
        }
        appender.beginAfter(numberBefore.getAsLong());
        appender.append(entry);
        ClientLoop.Cancellable closeHook = resources.loop().addCloseHook(this::close);
        ClientLoop.Cancellable deadline = resources
                .loop()
                .schedule(
                        resources.options().deadline(),
                        () -> onFailed(new UnavailableException("write to segment " + segment + " timed out")));
        return entry.result.future().onComplete(done -> {
            closeHook.cancel();
            deadline.cancel();
            idleTimer = resources.loop().schedule(IDLE_TIMEOUT, appender::disconnect);
        });
    }

    @Override
    public Future<Void> onSetUp(StoreConnection connection, long lastNumber) {
        return setUpCheck.get();
    }

    @Override
    public void onDurable(PendingEntry entry) {
        entry.result.tryComplete(true);
    }

    @Override
    public void onConditionFailed(PendingEntry entry) {
        entry.result.tryComplete(false);
    }

    @Override
    public void onSealed(HeadraceException cause) {
        PendingEntry entry = appender.oldest();
        onFailed(
                entry != null && entry.isBlock && appender.isInDoubt()
                        ? new UnavailableException(
                                "cannot determine whether events were stored: the response was lost and "
                                        + cause.getMessage())
                        : cause);
    }

    /**
     * Fails the pending entry, which may or may not have been stored. The next entry's higher event number supersedes
     * it on the server.
     */
    @Override
    public void onFailed(HeadraceException cause) {
        appender.takeAll().forEach(entry -> entry.result.tryFail(cause));
    }

    /** Stops sending and ignores further responses. */
    void close() {
        onFailed(ClientLoop.closedError());
        if (idleTimer != null) {
            idleTimer.cancel();
        }
    }
}
