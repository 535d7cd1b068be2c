/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.filter.ThresholdFilter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import org.slf4j.LoggerFactory;

/**
 * Captures this process's log output until closed, at TRACE level for the connector and client and at INFO level
 * otherwise.
 */
public final class ConnectorLogCapture implements AutoCloseable {
    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Logger headraceLogger = (Logger) LoggerFactory.getLogger("io.headrace");
    private final Level previousLevel = root.getLevel();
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

    public ConnectorLogCapture() {
        // Keep the console at its previous level.
        ThresholdFilter consoleFilter = new ThresholdFilter();
        consoleFilter.setLevel(previousLevel.toString());
        consoleFilter.start();
        root.iteratorForAppenders().forEachRemaining(console -> console.addFilter(consoleFilter));
        appender.start();
        root.addAppender(appender);
        root.setLevel(Level.INFO);
        headraceLogger.setLevel(Level.TRACE);
    }

    /** Returns the captured messages, with levels and stack traces. */
    public String text() {
        synchronized (text) {
            return text.toString();
        }
    }

    @Override
    public void close() {
        headraceLogger.setLevel(null);
        root.setLevel(previousLevel);
        root.detachAppender(appender);
    }
}
