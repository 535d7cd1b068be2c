/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.platform;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.slf4j.Logger;

/**
 * Rate-limits log messages so that peers cannot flood the log. Excess messages are only counted. Control characters in
 * arguments are replaced to prevent log injection. Thread-safe.
 */
public final class LogLimiter {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final Pattern CONTROL_CHARACTERS = Pattern.compile("\\p{Cc}+");

    private final Logger log;
    private final int linesPerInterval;
    private final AtomicLong intervalStart = new AtomicLong(System.nanoTime());
    private final AtomicLong lines = new AtomicLong();

    public LogLimiter(Logger log, int linesPerInterval) {
        this.log = log;
        this.linesPerInterval = linesPerInterval;
    }

    public void warn(String format, Object... arguments) {
        long now = System.nanoTime();
        long start = intervalStart.get();
        if (now - start > INTERVAL_NANOS && intervalStart.compareAndSet(start, now)) {
            long written = lines.getAndSet(0);
            if (written > linesPerInterval) {
                log.warn("Suppressed {} similar log messages", written - linesPerInterval);
            }
        }
        if (lines.incrementAndGet() <= linesPerInterval) {
            log.warn(format, Arrays.stream(arguments).map(LogLimiter::sanitize).toArray());
        }
    }

    private static String sanitize(Object argument) {
        return CONTROL_CHARACTERS.matcher(String.valueOf(argument)).replaceAll(" ");
    }
}
