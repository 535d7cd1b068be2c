/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Holds one connection's requests for partitions that are in transit ({@link TransitPolicy}). The requests count as in
 * flight, which bounds their memory. Confined to the connection's event loop.
 */
final class DeferredRequestQueue {
    private static final int SMALL_REQUEST_BYTES = 64 << 10;

    /** @param deadline a {@link System#nanoTime} value */
    private record Request(Object key, int partition, int bytes, long deadline, Runnable submit) {}

    private final WireNode node;
    private final FlowControl flow;
    private final Map<Object, Request> requests = new LinkedHashMap<>(0);

    DeferredRequestQueue(WireNode node, FlowControl flow) {
        this.node = node;
        this.flow = flow;
    }

    private boolean isInTransit(int partition) {
        return node.partitions().getLocal(partition) == null
                && node.transit().partitions().test(partition);
    }

    /**
     * Submits a request, or defers it if its partition is in transit. Requests for one partition keep their order.
     *
     * @param key a key that is unique among the deferred requests
     * @param submit submits the request to its partition, or rejects it if the partition is not local
     */
    void submitOrDefer(Object key, int partition, int bytes, Runnable submit) {
        if (!isInTransit(partition) || !canHold(bytes)) {
            resumePartition(partition);
            submit.run();
            return;
        }
        flow.onRequestSubmitted(bytes);
        long deadline = System.nanoTime() + node.transit().timeout().toNanos();
        requests.put(key, new Request(key, partition, bytes, deadline, submit));
    }

    /** A table read reserves space for its largest possible reply. Holding many would pause traffic to other partitions. */
    private boolean canHold(int bytes) {
        return bytes <= SMALL_REQUEST_BYTES || flow.hasAmpleCapacity(bytes);
    }

    boolean contains(Object key) {
        return requests.containsKey(key);
    }

    /** Immediately submits the request with the given key, if any. */
    void resume(Object key) {
        Request request = requests.isEmpty() ? null : requests.remove(key);
        if (request != null) {
            flow.onRequestCompleted(request.bytes);
            request.submit.run();
        }
    }

    /** Submits the requests that have timed out or whose partitions are no longer in transit. */
    void resumeDue(long now) {
        for (Request request : List.copyOf(requests.values())) {
            if (now - request.deadline >= 0) {
                resume(request.key);
            } else if (contains(request.key) && !isInTransit(request.partition)) {
                resumePartition(request.partition);
            }
        }
    }

    private void resumePartition(int partition) {
        if (requests.isEmpty()) {
            return;
        }
        for (Request request : List.copyOf(requests.values())) {
            if (request.partition == partition) {
                resume(request.key);
            }
        }
    }

    void resumeAll() {
        List.copyOf(requests.keySet()).forEach(this::resume);
    }

    void close() {
        requests.values().forEach(request -> flow.onRequestDiscarded(request.bytes));
        requests.clear();
    }
}
