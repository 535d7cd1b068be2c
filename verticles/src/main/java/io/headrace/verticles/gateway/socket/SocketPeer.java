/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.member.MemberPeer;
import io.vertx.core.Future;

/** The view of a WebSocket connection used by its request handlers. */
public interface SocketPeer extends MemberPeer {
    /** Adjusts the number of published bytes in flight. A negative value releases bytes. */
    void addInFlight(long bytes);

    /** Sets whether a message is waiting for the shared budget. Message handling is suspended while it waits. */
    void setAwaitingCapacity(boolean isWaiting);

    /** Counts a controller call as in-flight bytes until it completes. */
    default <T> Future<T> trackCall(Future<T> call) {
        addInFlight(PeerLimits.CALL_BYTES);
        return call.onComplete(done -> addInFlight(-PeerLimits.CALL_BYTES));
    }
}
