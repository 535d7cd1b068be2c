/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.wire.WireFormatException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Charges the writers, pending reads and transient segments of one connection to its owner. The charges include the memory
 * that partitions hold for them, so an owner reaches its share before it can fill the partitions' own limit. Confined to
 * the connection's event loop.
 */
final class BindingTracker {
    /** The heap for a writer or pending read in the listener and its partition, excluding the segment name. */
    static final int BINDING_BYTES = 704;

    /** The heap for a segment that its partition cannot evict while it is in use. */
    static final int SEGMENT_BYTES = 1024;

    // The fraction of an owner's usage that its writers must have to be evicted. Reads need more, because the evicted
    // writers may be active.
    private static final double MIN_FRACTION_FOR_WRITER = 0.125;
    private static final double MIN_FRACTION_FOR_READ = 0.5;

    private final BudgetOwner owner;
    private final ByteBudget share;
    private final WriterEvictionPolicy<BindingTracker> eviction;
    private final Consumer<String> evict;
    private final AtomicBoolean isEvicted = new AtomicBoolean();
    private final Map<String, Integer> bindingsBySegment = new HashMap<>(0);
    private final Set<String> transients = new HashSet<>(0);

    /** Excludes reads, which can outlive the connection. */
    private long bytes;

    /** @param evict closes the connection with the given reason; called on any thread */
    BindingTracker(WireNode node, BudgetOwner owner, Consumer<String> evict) {
        this.owner = owner;
        this.share = node.bindings().shareOf(owner);
        this.eviction = node.writerEviction();
        this.evict = evict;
    }

    /**
     * Counts a writer until the connection closes, because the protocol cannot end one. Writers leave part of the share to reads.
     *
     * @throws WireFormatException at the limit, unless another connection is closed instead
     */
    void addWriter(String segment) {
        eviction.addWriter(owner, this, countWriter(segment));
    }

    /** Returns the bytes charged. */
    private int countWriter(String segment) {
        if (!share.isBelowLowWaterMark()) {
            BindingTracker victim = evictWriters(MIN_FRACTION_FOR_WRITER);
            if (victim == null || victim == this || share.isFull()) {
                throw new WireFormatException(limitMessage());
            }
        }
        int added = bytesOf(segment) + pin(segment);
        charge(added);
        return added;
    }

    /** Starts closing a connection of the owner and returns it, or returns null if its writers have less than that fraction. */
    private @Nullable BindingTracker evictWriters(double minFraction) {
        BindingTracker victim = eviction.selectVictim(owner, (long) (minFraction * share.inFlight()));
        if (victim != null && victim.isEvicted.compareAndSet(false, true)) {
            victim.evict.accept(limitMessage());
        }
        return victim;
    }

    /** @throws WireFormatException at the limit */
    void addTransient(String segment) {
        countWriter(segment);
        transients.add(segment);
    }

    /** Does nothing unless this connection has created the segment. */
    void removeTransient(String segment) {
        if (transients.remove(segment)) {
            charge(-bytesOf(segment) - unpin(segment));
        }
    }

    boolean tryAddRead(String segment, int readBytes) {
        if (!share.tryReserve(readBytes)) {
            var unused = evictWriters(MIN_FRACTION_FOR_READ);
            return false;
        }
        charge(pin(segment));
        return true;
    }

    void removeRead(String segment, int readBytes) {
        share.release(readBytes);
        charge(-unpin(segment));
    }

    /** Releases a read after the connection has closed. Thread-safe. */
    void discardRead(int readBytes) {
        share.release(readBytes);
    }

    String limitMessage() {
        return "the writers and waiting reads of " + owner + " have reached their share of the heap ("
                + share.inFlight() / 1024 + " KiB); retry after closing some, or increase the heap size";
    }

    void close() {
        charge(-bytes);
        eviction.removeConnection(owner, this);
    }

    static int bytesOf(String segment) {
        return BINDING_BYTES + segment.length();
    }

    private int pin(String segment) {
        return bindingsBySegment.merge(segment, 1, Integer::sum) == 1 ? SEGMENT_BYTES : 0;
    }

    private int unpin(String segment) {
        Integer remaining = bindingsBySegment.computeIfPresent(segment, (name, count) -> count == 1 ? null : count - 1);
        return remaining == null ? SEGMENT_BYTES : 0;
    }

    private void charge(long change) {
        share.resize(bytes, bytes + change);
        bytes += change;
    }
}
