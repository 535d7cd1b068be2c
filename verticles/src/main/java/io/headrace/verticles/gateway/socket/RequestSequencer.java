/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.protocol.SocketOp;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Makes the requests of one WebSocket take effect in order, although several are in progress. A request is deferred while an
 * earlier one is in progress whose effect it could observe or change, and so are the requests behind it. Those that keep
 * existing subscriptions alive are exempt, so that one unavailable stream does not stall the others. Confined to the
 * connection's event loop.
 */
final class RequestSequencer {
    private static final int MAX_DEFERRED_BYTES = 64 << 10;
    private static final int REQUEST_OVERHEAD_BYTES = 192;

    private record Request(SocketOp op, String id, int bytes, Runnable handler) {}

    private final Runnable onProgress;
    private final Deque<Request> deferred = new ArrayDeque<>();

    /** The IDs of the subscriptions, joins and resumed transactions that have no response yet. */
    private final List<String> opening = new ArrayList<>();

    private int writes;
    private long deferredBytes;

    /** @param onProgress called when {@link #runDeferred} may succeed */
    RequestSequencer(Runnable onProgress) {
        this.onProgress = onProgress;
    }

    /** Returns whether a request can run now. Otherwise, the caller must {@link #defer} it. */
    boolean admits(SocketOp op, String id) {
        return isUnblocked(op, id) && (deferred.isEmpty() || mayOvertake(op, id));
    }

    void defer(SocketOp op, String id, int bytes, Runnable handler) {
        deferred.add(new Request(op, id, bytes, handler));
        deferredBytes += bytes;
    }

    /** Returns the approximate memory of the deferred requests. */
    long memoryBytes() {
        return deferredBytes + (long) deferred.size() * REQUEST_OVERHEAD_BYTES;
    }

    private boolean isUnblocked(SocketOp op, String id) {
        return switch (op) {
            case PUBLISH, COMMIT, ABORT -> opening.isEmpty();
            case SUBSCRIBE, JOIN, STATUS -> writes == 0;
            case PERMIT, UNSUBSCRIBE -> !opening.contains(id);
            default -> true;
        };
    }

    private boolean mayOvertake(SocketOp op, String id) {
        return switch (op) {
            case ACK, NACK, RELEASE, EXTEND, PING, AUTHENTICATE -> true;
            case PERMIT -> deferred.stream().noneMatch(request -> request.id.equals(id));
            default -> false;
        };
    }

    /** Runs the oldest deferred request. Returns false if there is none, or if it must still wait. */
    boolean runDeferred() {
        Request next = deferred.peek();
        if (next == null || !isUnblocked(next.op, next.id)) {
            return false;
        }
        deferredBytes -= deferred.remove().bytes;
        next.handler.run();
        return true;
    }

    void trackWrite(Future<?> response) {
        writes++;
        response.onComplete(done -> {
            writes--;
            onProgress.run();
        });
    }

    /** Returns {@code response}. */
    Future<?> trackOpening(String id, Future<?> response) {
        opening.add(id);
        return response.onComplete(done -> {
            opening.remove(id);
            onProgress.run();
        });
    }

    boolean isEmpty() {
        return deferred.isEmpty();
    }

    /** Returns whether the connection must stop reading. */
    boolean isFull() {
        return deferredBytes >= MAX_DEFERRED_BYTES;
    }

    void clear() {
        deferred.clear();
        deferredBytes = 0;
    }
}
