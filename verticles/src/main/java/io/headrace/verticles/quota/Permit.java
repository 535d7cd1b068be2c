/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import java.util.function.Consumer;

/** Allows one transfer to proceed. The permits of an owner are granted in order. Thread-safe. */
public final class Permit {
    final long bytes;
    private final RateLimiter.Share share;
    private final Consumer<Permit> onGranted;
    private volatile boolean isGranted;

    Permit(RateLimiter.Share share, long bytes, Consumer<Permit> onGranted) {
        this.share = share;
        this.bytes = bytes;
        this.onGranted = onGranted;
    }

    void grant() {
        isGranted = true;
        onGranted.accept(this);
    }

    public boolean isGranted() {
        return isGranted;
    }

    /** Removes this permit from the wait queue. Must be called if the permit is no longer needed. */
    public void cancel() {
        share.cancel(this);
    }
}
