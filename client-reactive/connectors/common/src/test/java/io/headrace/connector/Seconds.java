/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.reactivex.rxjava3.core.Flowable;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;

/** A server remembers when events came to the second. */
public final class Seconds {
    private Seconds() {}

    /** Waits for the next second, and returns its beginning: it lies between what was written and what will be. */
    public static Instant nextSecond() {
        Instant next = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        Flowable.interval(10, TimeUnit.MILLISECONDS)
                .takeWhile(tick -> Instant.now().isBefore(next))
                .blockingSubscribe();
        return next;
    }
}
