/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.reactivex.rxjava3.core.Flowable;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;

/** Aligns tests with the one-second resolution of the server's event arrival times. */
public final class SecondBoundary {
    private SecondBoundary() {}

    /** Waits for the next second and returns its start, which separates earlier writes from later ones. */
    public static Instant awaitNextSecond() {
        Instant next = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        Flowable.interval(10, TimeUnit.MILLISECONDS)
                .takeWhile(tick -> Instant.now().isBefore(next))
                .blockingSubscribe();
        return next;
    }
}
