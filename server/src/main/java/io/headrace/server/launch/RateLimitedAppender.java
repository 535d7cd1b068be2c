/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A console appender that limits the rate of library messages, which repeat for every request during an outage. Each
 * logger and level has its own limit, so a flood of warnings cannot hide an error. The number of suppressed messages is
 * logged before the next message of that logger and level. Thread-safe.
 */
public final class RateLimitedAppender extends ConsoleAppender<ILoggingEvent> {
    static final int MESSAGES_PER_INTERVAL = 10;
    static final long INTERVAL_MILLIS = 60_000;

    private record Source(String logger, Level level) {}

    private static final class Interval {
        long startMillis;
        long messages;
    }

    private final Map<Source, Interval> intervals = new ConcurrentHashMap<>();

    @Override
    protected void append(ILoggingEvent event) {
        if (event.getLoggerName().startsWith(Logging.HEADRACE_LOGGER)) {
            super.append(event);
            return;
        }
        Interval interval = intervals.computeIfAbsent(
                new Source(event.getLoggerName(), event.getLevel()), source -> new Interval());
        synchronized (interval) {
            // The wall clock can also jump backwards.
            if (Math.abs(event.getTimeStamp() - interval.startMillis) >= INTERVAL_MILLIS) {
                if (interval.messages > MESSAGES_PER_INTERVAL) {
                    super.append(summary(event, interval.messages - MESSAGES_PER_INTERVAL));
                }
                interval.startMillis = event.getTimeStamp();
                interval.messages = 0;
            }
            if (++interval.messages <= MESSAGES_PER_INTERVAL) {
                super.append(event);
            }
        }
    }

    private ILoggingEvent summary(ILoggingEvent next, long suppressed) {
        return new LoggingEvent(
                RateLimitedAppender.class.getName(),
                ((LoggerContext) getContext()).getLogger(next.getLoggerName()),
                next.getLevel(),
                "Suppressed " + suppressed + " messages from this logger",
                null,
                null);
    }
}
