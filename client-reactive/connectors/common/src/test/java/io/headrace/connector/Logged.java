/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.filter.ThresholdFilter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import org.slf4j.LoggerFactory;

/** What this process logs until it is closed: all of the connector and its client, and of others what they log by default. */
public final class Logged implements AutoCloseable {
    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Logger ours = (Logger) LoggerFactory.getLogger("io.headrace");
    private final Level before = root.getLevel();
    private final StringBuilder text = new StringBuilder();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            synchronized (text) {
                text.append(event.getLevel())
                        .append(' ')
                        .append(event.getFormattedMessage())
                        .append('\n');
                text.append(ThrowableProxyUtil.asString(event.getThrowableProxy()));
            }
        }
    };

    public Logged() {
        // The console is not to get more than before.
        ThresholdFilter quiet = new ThresholdFilter();
        quiet.setLevel(before.toString());
        quiet.start();
        root.iteratorForAppenders().forEachRemaining(console -> console.addFilter(quiet));
        appender.start();
        root.addAppender(appender);
        root.setLevel(Level.INFO);
        ours.setLevel(Level.TRACE);
    }

    /** All messages so far, each after its level, and with its exception. */
    public String text() {
        synchronized (text) {
            return text.toString();
        }
    }

    @Override
    public void close() {
        ours.setLevel(null);
        root.setLevel(before);
        root.detachAppender(appender);
    }
}
