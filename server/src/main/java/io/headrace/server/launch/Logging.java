/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.OutputStreamAppender;
import io.headrace.server.settings.Settings;
import java.util.Iterator;
import java.util.logging.LogManager;
import org.slf4j.LoggerFactory;

/** Adjusts the logging configuration in {@code logback.xml}. */
final class Logging {
    static final String HEADRACE_LOGGER = "io.headrace";
    static final String STORAGE_LOGGER = "org.apache";

    private Logging() {}

    /** Reduces logging for client commands, which report failures themselves. */
    static void silence() {
        setLevel(Settings.LogLevel.ERROR);
        if (LoggerFactory.getLogger("io.vertx") instanceof Logger library) {
            library.setLevel(Level.ERROR);
        }
        // If the launcher has disabled SLF4J, Vert.x falls back to JDK logging.
        LogManager.getLogManager().reset();
    }

    /** Disables storage logging for commands that expect storage failures and report them in their output. */
    static void silenceStorage() {
        if (LoggerFactory.getLogger(STORAGE_LOGGER) instanceof Logger storage) {
            storage.detachAndStopAllAppenders();
        }
    }

    static void setLevel(Settings.LogLevel level) {
        if (LoggerFactory.getLogger(HEADRACE_LOGGER) instanceof Logger headrace
                && LoggerFactory.getLogger(STORAGE_LOGGER) instanceof Logger storage) {
            headrace.setLevel(Level.valueOf(level.name()));
            if (level == Settings.LogLevel.DEBUG) {
                storage.detachAndStopAllAppenders();
                storage.setAdditive(true);
            }
        }
    }

    /** Sets the format of subsequent log messages. */
    static void setFormat(Settings.LogFormat format) {
        if (format == Settings.LogFormat.JSON
                && LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root
                && LoggerFactory.getLogger(STORAGE_LOGGER) instanceof Logger storage) {
            toJson(root.iteratorForAppenders());
            toJson(storage.iteratorForAppenders());
        }
    }

    private static void toJson(Iterator<Appender<ILoggingEvent>> appenders) {
        appenders.forEachRemaining(appender -> {
            if (appender instanceof OutputStreamAppender<ILoggingEvent> stream) {
                stream.setEncoder(jsonEncoder(stream.getContext()));
            }
        });
    }

    /** Creates an encoder that writes each message, including any exception, as one line of JSON. */
    static JsonEncoder jsonEncoder(Context context) {
        JsonEncoder encoder = new JsonEncoder();
        encoder.setContext(context);
        encoder.setWithMessage(false);
        encoder.setWithFormattedMessage(true);
        encoder.setWithArguments(false);
        encoder.setWithSequenceNumber(false);
        encoder.setWithNanoseconds(false);
        encoder.setWithContext(false);
        encoder.setWithMarkers(false);

        encoder.setWithKVPList(false);
        encoder.start();
        return encoder;
    }
}
