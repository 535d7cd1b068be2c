/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.flow.FeedLoop;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.client.Delivery;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.RejectedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.ProblemException;
import io.headrace.platform.LogLimiter;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Connects a {@link WorkerPool} to its member of the reader group, and accounts for their memory. Confined to the pool's event loop. */
final class PoolMember implements WorkerPool.Host {
    // Many workers share these limits, so they are those of a Java consumer.
    private static final int MAX_PENDING_EVENTS = 10_000;
    private static final int MAX_PENDING_BYTES = 16 << 20;

    /** The member does not read the key of an event that exceeds a batch, so such events are delivered one at a time. */
    private static final int MAX_BATCH_BYTES = 1 << 20;

    /** While its owner has ample memory, a member gets this fraction of it, and at least the following size. */
    private static final int SHARE_DIVISOR = 16;

    private static final int MIN_PENDING_BYTES = 1 << 20;

    /** Once an owner has used half of its share, its further members get small buffers, so that it can have many more. */
    private static final int SMALL_PENDING_BYTES = 64 << 10;

    private final WorkerPool pool;
    private final FeedLoop loop;
    private final PoolKey key;
    private final BudgetOwner owner;
    private final ReaderGroup group;
    private final MemoryLimiter state;
    private final MemoryLimiter.Reservation memory;
    private final LogLimiter log;
    private final Runnable closeHandler;
    private boolean isClosed;

    /**
     * @param node the ID of this node
     * @throws ProblemException if the owner has used its share of the memory
     */
    PoolMember(
            FeedLoop loop,
            HeadraceClient client,
            MemoryLimiter state,
            WorkerCommand.Fetch first,
            String node,
            LogLimiter log,
            Runnable closeHandler) {
        StreamName name = StreamName.of(first.group());
        this.loop = loop;
        this.key = first.pool();
        this.owner = first.owner();
        this.group = client.readerGroups(name.scope()).group(name.name());
        this.state = state;
        this.log = log;
        this.closeHandler = closeHandler;
        this.pool = new WorkerPool(loop, key, WorkerPoolManager.deliveryPrefix(node), this);
        this.memory = state.reserve(owner, PeerLimits.SUBSCRIPTION_BYTES);
    }

    WorkerPool pool() {
        return pool;
    }

    /** Joins the group once all its streams are authorized, because no worker may be waiting when it acquires a segment. */
    void start(Context context, String node) {
        RxFutureAdapter.toFuture(context, group.configuration())
                .compose(settings -> Future.all(settings.streams().keySet().stream()
                        .map(pool::authorize)
                        .toList()))
                .map(authorized -> {
                    pool.join(() -> deliveries(key.memberName(node)));
                    return pool;
                })
                .onFailure(pool::fail);
    }

    private Flowable<Delivery<byte[]>> deliveries(String name) {
        long pendingBytes = state.hasAmpleCapacity(owner)
                ? Math.max(MIN_PENDING_BYTES, Math.min(MAX_PENDING_BYTES, state.available(owner) / SHARE_DIVISOR))
                : SMALL_PENDING_BYTES;
        int batchBytes = (int) Math.min(MAX_BATCH_BYTES, pendingBytes / 4);
        long bufferBytes = pendingBytes + 3L * batchBytes;
        memory.resize(bufferBytes);
        return group.reader(name, Serializers.bytes())
                .with(key.consumerOptions()
                        .withAckTimeout(Duration.ofDays(1))
                        .withMaxPending(MAX_PENDING_EVENTS, pendingBytes))
                .with(EventFlow.readerOptions(batchBytes)
                        .withSegmentListener(segments ->
                                loop.execute(() -> resize(bufferBytes + PeerLimits.tailReaderBytes(segments)))))
                .withAuthorizer(this::authorize)
                .deliveries();
    }

    /** Ends a member whose owner cannot afford the segments that it has acquired. */
    private void resize(long bytes) {
        try {
            if (!isClosed) {
                memory.resize(bytes);
            }
        } catch (ProblemException shareUsed) {
            pool.fail(shareUsed);
        }
    }

    /** The client has the node's permissions, so it asks before it reads a stream. Thread-safe. */
    private Completable authorize(StreamName stream) {
        return Completable.create(result -> loop.execute(() -> pool.authorize(stream.toString())
                .onComplete(
                        allowed -> result.onComplete(),
                        denied -> result.tryOnError(
                                new RejectedException(String.valueOf(denied.getMessage()), denied)))));
    }

    /** Removes the members that failed nodes ran for these workers, which would keep their segments for the session timeout. */
    void removePredecessors(List<String> liveNodes) {
        Set<String> live = liveNodes.stream().map(key::memberName).collect(Collectors.toSet());
        String prefix = key.memberPrefix();
        group.readers()
                .flattenAsFlowable(readers -> readers)
                .filter(reader -> reader.startsWith(prefix) && !live.contains(reader))
                .concatMapCompletable(group::readerOffline)
                // They then expire with their sessions.
                .onErrorComplete()
                .subscribe();
    }

    @Override
    public Runnable reserve(BudgetOwner worker) {
        return state.reserve(worker, PeerLimits.SUBSCRIPTION_BYTES)::release;
    }

    @Override
    public WorkerReply.Failure describe(Throwable cause) {
        WorkerReply.Failure failure = WorkerPoolManager.toFailure(cause);
        if (failure.status() == WorkerReply.Failure.DATA_LOST || failure.status() == WorkerReply.Failure.EVENT_FAILED) {
            log.warn("The workers of {} have left group {}: {}", key.account(), key.group(), failure.detail());
        }
        return failure;
    }

    @Override
    public void onClosed() {
        isClosed = true;
        memory.release();
        closeHandler.run();
    }
}
