/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.SealedException;
import io.headrace.client.TruncatedException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides when failures are final. A single failure is not, because the source may have changed during the pass.
 * Confined to the event loop.
 */
final class MirrorFailureTracker {
    private static final Duration PERSISTENT_TIMEOUT = Duration.ofSeconds(3);

    /** How long one resource may be unavailable before the others are completed without it. */
    private static final Duration TRANSIENT_TIMEOUT = Duration.ofMinutes(5);

    /** Shorter transient failures are not reported. */
    private static final Duration REPORT_DELAY = Duration.ofSeconds(10);

    private final MirrorListener listener;

    /** The start time of the first pass in each resource's current series of failures. */
    private final Map<String, Long> failingSinceNanos = new HashMap<>();

    MirrorFailureTracker(MirrorListener listener) {
        this.listener = listener;
    }

    /** Records the failures of a pass, and returns whether all of them are final. */
    boolean update(PassFailures failures, long passStartNanos) {
        failingSinceNanos.keySet().retainAll(failures.all().keySet());
        boolean areFinal = true;
        for (Map.Entry<String, HeadraceException> failure : failures.all().entrySet()) {
            long elapsedNanos =
                    passStartNanos - failingSinceNanos.computeIfAbsent(failure.getKey(), name -> passStartNanos);
            boolean isTransient = isTransient(failure.getValue());
            if (isTransient && elapsedNanos >= REPORT_DELAY.toNanos()) {
                listener.onTransientFailure(
                        failure.getKey(), String.valueOf(failure.getValue().getMessage()));
            }
            areFinal &= elapsedNanos >= (isTransient ? TRANSIENT_TIMEOUT : PERSISTENT_TIMEOUT).toNanos();
        }
        return areFinal;
    }

    /** Returns whether a failure is retryable or was caused by a source change that the next poll will detect. */
    static boolean isTransient(HeadraceException cause) {
        return cause.isRetryable()
                || cause instanceof NotFoundException
                || cause instanceof SealedException
                || cause instanceof TruncatedException;
    }
}
