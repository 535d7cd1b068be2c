/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.SealedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.wire.StoreConnection;
import io.headrace.codecs.wire.AppendBlockEncoder;
import io.headrace.codecs.wire.AppendCommand.AppendBlockEnd;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Batches one segment's events into blocks. A block is sent immediately unless too many are in flight, in which case it
 * keeps filling until one is acknowledged. A single event is therefore sent without delay, and blocks grow under load.
 * Confined to the event loop.
 */
public final class SegmentWriter implements SegmentAppender.Handler<SegmentWriter.Block> {
    private static final int BLOCK_BYTES = 256 << 10;

    /**
     * Full blocks wait while this many bytes are in flight for the segment. The window is large enough to saturate a
     * disk or slow link, and below the 16 MiB at which a segment store stops reading from a connection.
     */
    private static final int WINDOW_BYTES = 12 << 20;

    /** The number of in-flight blocks at which a partial block waits for more events. */
    private static final int MAX_BLOCKS = 8;

    /** Like {@link #MAX_BLOCKS}, for blocks smaller than {@link #SMALL_BLOCK_BYTES}. */
    private static final int MAX_SMALL_BLOCKS = 2;

    private static final int SMALL_BLOCK_BYTES = 32 << 10;

    /** Receives write results. */
    public interface Owner {
        /** See {@link SegmentAppender.Handler#onSetUp}. */
        default Future<Void> onSetUp(long lastNumber) {
            return Future.succeededFuture();
        }

        /** Returns the event number that precedes those of a block. The numbers of later blocks must be higher. */
        long numberBefore(List<PendingEvent> block);

        void onDurable(List<PendingEvent> events);

        /** Called once after a series of {@link #onDurable} calls. */
        void onProgress();

        /** Called once when the segment is sealed. Unstored events are available from {@link #takeAll}. */
        void onSealed(SegmentWriter writer);

        /** Called when the writer has failed permanently. */
        void fail(HeadraceException cause);
    }

    /** A batch of events that are appended together. */
    static final class Block implements SegmentAppender.Append, Consumer<ByteBuf> {
        private final List<PendingEvent> events;
        private final int bytes;

        /** The offset at which the block is stored. */
        private long offset = AppendLocator.UNKNOWN_OFFSET;

        private Block(List<PendingEvent> events, int bytes) {
            this.events = events;
            this.bytes = bytes;
        }

        private boolean needsPointers() {
            return events.stream().anyMatch(PendingEvent::needsPointer);
        }

        private ByteBuf storedForm() {
            ByteBuf out = Unpooled.buffer(bytes);
            accept(out);
            return out;
        }

        @Override
        public int bytes() {
            return bytes;
        }

        @Override
        public int eventCount() {
            return events.size();
        }

        @Override
        public ByteBuf encode(ByteBufAllocator allocator, UUID writerId, long lastNumber, long requestId) {
            AppendBlockEnd end =
                    new AppendBlockEnd(writerId, bytes, Unpooled.EMPTY_BUFFER, events.size(), lastNumber, requestId);
            return AppendBlockEncoder.encode(allocator, end, this);
        }

        @Override
        public void accept(ByteBuf out) {
            for (PendingEvent event : events) {
                event.write(out);
            }
        }
    }

    private final LoopResources resources;
    private final long segmentId;
    private final String segment;
    private final Owner owner;
    private final SegmentAppender<Block> appender;

    /** Events not yet assigned to a block. */
    private final Deque<PendingEvent> unsent = new ArrayDeque<>();

    private long unsentBytes;

    /** Appends the first unsent event if it is too large for a block. Other appends wait until it completes. */
    private @Nullable LargeEventAppender largeAppender;

    /** The segment length after the last large event, or -1 if unknown. */
    private long largeOffset = -1;

    /** The segment length at a time when none of the pending events was stored. */
    private long observedLength;

    /** Whether the last durable event lies beyond {@link #writeOffset}, because its acknowledgement was lost. */
    private boolean isEndUnknown;

    /** The greatest segment length that {@link #durableEnd} has fetched, or -1. */
    private long fetchedLength = -1;

    /** Whether the segment was deleted while the outcome of a large event was unknown. */
    private boolean isLargeInDoubt;

    /** Whether a large event was given up after its merge had been requested. */
    private boolean isMergeAbandoned;

    public SegmentWriter(LoopResources resources, long segmentId, String segment, UUID writerId, Owner owner) {
        this.resources = resources;
        this.segmentId = segmentId;
        this.segment = segment;
        this.owner = owner;
        this.appender = new SegmentAppender<>(resources, segment, writerId, this);
    }

    public long segmentId() {
        return segmentId;
    }

    /** Returns the segment length from the last acknowledgement, or -1 if none was received. */
    private long writeOffset() {
        return Math.max(appender.writeOffset(), largeOffset);
    }

    /** Completes with an offset after all durable events of this writer, or -1 if it has none. Never decreases. */
    Future<Long> durableEnd() {
        Future<Long> length = isEndUnknown
                ? SegmentOperations.info(resources, segment)
                        .map(info -> info.writeOffset())
                        .recover(cause -> cause instanceof NotFoundException
                                ? Future.succeededFuture(-1L)
                                : Future.failedFuture(cause))
                : Future.succeededFuture(-1L);
        return length.map(fetched -> {
            fetchedLength = Math.max(fetchedLength, fetched);
            return Math.max(fetchedLength, writeOffset());
        });
    }

    public void add(PendingEvent event) {
        unsent.add(event);
        unsentBytes += event.storedBytes();
    }

    boolean isIdle() {
        return unsent.isEmpty() && appender.inFlight() == 0;
    }

    /** See {@link SegmentAppender#isInDoubt}. */
    public boolean isInDoubt() {
        return isLargeInDoubt || appender.isInDoubt();
    }

    /**
     * Returns whether a failed event could still be stored after later ones. Event numbers prevent this for appends,
     * but not for the merge of a large event. Valid after {@link #close}.
     */
    boolean isMergeAbandoned() {
        return isMergeAbandoned;
    }

    /** Returns the time the oldest pending event was accepted, or the current time if no events are pending. */
    long oldestNanos() {
        Block block = appender.oldest();
        PendingEvent oldest = block == null ? unsent.peek() : block.events.get(0);
        return oldest == null ? System.nanoTime() : oldest.acceptedNanos();
    }

    /** Removes and returns all pending events, in order. The writer can be reused afterwards. */
    List<PendingEvent> takeAll() {
        List<PendingEvent> all = new ArrayList<>();
        appender.takeAll().forEach(block -> all.addAll(block.events));
        all.addAll(unsent);
        unsent.clear();
        unsentBytes = 0;
        return all;
    }

    /** Stops sending and ignores further responses. */
    public void close() {
        if (largeAppender != null) {
            isMergeAbandoned |= largeAppender.isMergeRequested();
            largeAppender.cancel();
            largeAppender = null;
        }
        appender.stop();
    }

    /** Releases the connection until the next send. */
    void disconnect() {
        appender.disconnect();
    }

    /** Sends as many blocks as the window allows. Call once after a series of {@link #add} calls. */
    public void sendPending() {
        resources.loop().checkInLoop();
        while (largeAppender == null && canSendBlock() && appender.ensureReady()) {
            PendingEvent first = unsent.element();
            if (!first.isLarge()) {
                append(nextBlock());
            } else if (appender.inFlight() == 0) {
                appendLargeEvent(first);
            } else {
                return;
            }
        }
    }

    private void append(Block block) {
        appender.beginAfter(owner.numberBefore(block.events));
        appender.append(block);
    }

    private boolean canSendBlock() {
        if (unsentBytes >= BLOCK_BYTES) {
            return appender.sentBytes() < WINDOW_BYTES;
        }
        return !unsent.isEmpty()
                && appender.inFlight() < (unsentBytes < SMALL_BLOCK_BYTES ? MAX_SMALL_BLOCKS : MAX_BLOCKS);
    }

    private Block nextBlock() {
        List<PendingEvent> events = new ArrayList<>();
        long bytes = 0;
        for (PendingEvent next = unsent.peek(); next != null && !next.isLarge(); next = unsent.peek()) {
            if (!events.isEmpty() && bytes + next.storedBytes() > BLOCK_BYTES) {
                break;
            }
            bytes += next.storedBytes();
            events.add(unsent.remove());
        }
        unsentBytes -= bytes;
        return new Block(events, (int) bytes);
    }

    @Override
    public Future<Void> onSetUp(StoreConnection connection, long lastNumber) {
        boolean needsPointers =
                appender.anyInFlight(Block::needsPointers) || unsent.stream().anyMatch(PendingEvent::needsPointer);
        int attempt = appender.attempt();
        isEndUnknown |= !appender.sentUpTo(lastNumber).isEmpty();
        return owner.onSetUp(lastNumber).compose(accepted -> {
            if (attempt == appender.attempt() && isOvertaken(lastNumber)) {
                UnavailableException cause =
                        new UnavailableException("another writer of the same producer has written to segment " + segment
                                + "; create a new writer");
                owner.fail(cause);
                return Future.failedFuture(cause);
            }
            return needsPointers ? locateStored(lastNumber) : Future.succeededFuture();
        });
    }

    /** Returns whether the segment has a numbered event that would be sent again, because another writer has stored it. */
    private boolean isOvertaken(long lastNumber) {
        Block block = appender.firstNotStored(lastNumber);
        PendingEvent next = block == null ? unsent.peek() : block.events.get(0);
        return next != null && next.sequence() > 0 && next.sequence() <= lastNumber;
    }

    /**
     * Locates the blocks whose acknowledgement was lost, and notes the segment length, which limits the next search.
     * Never fails, because the blocks are durable whether or not they are found.
     */
    private Future<Void> locateStored(long lastNumber) {
        int attempt = appender.attempt();
        List<Block> stored = appender.sentUpTo(lastNumber);
        return AppendLocator.locate(
                        resources,
                        segment,
                        minOffset(),
                        stored.stream().map(Block::storedForm).toList())
                .onSuccess(found -> {
                    // After an abandoned attempt the blocks stay pending, so the next search must not start past them.
                    if (attempt == appender.attempt()) {
                        observedLength = Math.max(observedLength, found.segmentLength());
                        for (int i = 0; i < stored.size(); i++) {
                            stored.get(i).offset = found.offsets().get(i);
                        }
                    }
                })
                .mapEmpty();
    }

    /** Returns an offset before which no unacknowledged event can be stored. */
    private long minOffset() {
        return Math.max(observedLength, writeOffset());
    }

    @Override
    public void onAcknowledged(long lastNumber, long length) {
        isEndUnknown = false;
        List<Block> blocks = appender.sentUpTo(lastNumber);
        long bytes = 0;
        for (Block block : blocks) {
            bytes += block.bytes;
        }
        // Unless the blocks fill the whole range, another writer's data may lie between them.
        int first = length - bytes == minOffset() ? 0 : blocks.size() - 1;
        long offset = length;
        for (int i = blocks.size() - 1; i >= Math.max(0, first); i--) {
            offset -= blocks.get(i).bytes;
            blocks.get(i).offset = Math.max(offset, AppendLocator.UNKNOWN_OFFSET);
        }
    }

    @Override
    public void onDurable(Block block) {
        long offset = block.offset;
        for (PendingEvent event : block.events) {
            event.onLocated(segment, offset);
            if (offset != AppendLocator.UNKNOWN_OFFSET) {
                offset += event.storedBytes();
            }
        }
        owner.onDurable(block.events);
    }

    @Override
    public void onProgress() {
        owner.onProgress();
        sendPending();
    }

    @Override
    public void onSealed(HeadraceException cause) {
        owner.onSealed(this);
    }

    @Override
    public void onFailed(HeadraceException cause) {
        owner.fail(cause);
    }

    private void appendLargeEvent(PendingEvent event) {
        LargeEventAppender append = new LargeEventAppender(resources, segment, event);
        largeAppender = append;
        append.run()
                .compose(length ->
                        length >= 0 || !event.needsPointer() ? Future.succeededFuture(length) : locateEnd(event))
                .onComplete(
                        length -> {
                            if (largeAppender == append) {
                                onLargeEventDurable(event, length);
                            }
                        },
                        cause -> {
                            if (largeAppender == append) {
                                onLargeEventFailed(append, ClientErrors.of(cause));
                            }
                        });
    }

    /** Finds the end offset of a large event whose response was lost, or -1. */
    private Future<Long> locateEnd(PendingEvent event) {
        return AppendLocator.locate(resources, segment, minOffset(), List.of(event.storedForm()))
                .map(found -> found.offsets().get(0))
                .map(offset -> offset == AppendLocator.UNKNOWN_OFFSET ? -1 : offset + event.storedBytes());
    }

    private void onLargeEventDurable(PendingEvent event, long length) {
        largeAppender = null;
        event.onLocated(segment, length < 0 ? AppendLocator.UNKNOWN_OFFSET : length - event.storedBytes());
        largeOffset = Math.max(largeOffset, length);
        isEndUnknown = length < 0;
        unsentBytes -= event.storedBytes();
        unsent.remove();
        owner.onDurable(List.of(event));
        onProgress();
    }

    private void onLargeEventFailed(LargeEventAppender append, HeadraceException cause) {
        isLargeInDoubt = cause instanceof NotFoundException && append.isMergeRequested();
        close();
        if (cause instanceof SealedException || cause instanceof NotFoundException) {
            owner.onSealed(this);
        } else {
            owner.fail(cause);
        }
    }
}
