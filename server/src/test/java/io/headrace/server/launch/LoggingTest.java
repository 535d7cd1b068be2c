/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LoggingTest {
    private final LoggerContext context = new LoggerContext();

    @BeforeEach
    void setUp() {
        context.setMDCAdapter(new LogbackMDCAdapter());
    }

    @Test
    void printsAttributesOfLibraryMessages() throws JoranException {
        configure();
        context.getMDCAdapter().put("ledgerId", "7");

        assertThat(text("org.apache", null)).contains("a line [ledgerId=7]");
        assertThat(text("ROOT", null)).contains("a line [ledgerId=7]");
        assertThat(line("{}", null).getJsonObject("mdc").getString("ledgerId")).isEqualTo("7");
    }

    @Test
    void writesStandardFieldsAsJson() {
        JsonObject line = line("a \"quote\", a \\ and\r\n\ta line of {} \u0001 \u00e4\u2028\ud83d\ude00", null);
        assertThat(line.fieldNames())
                .containsExactlyInAnyOrder(
                        "timestamp", "level", "threadName", "loggerName", "mdc", "formattedMessage", "throwable");
        assertThat(line.getValue("throwable")).isNull();
        assertThat(line.getLong("timestamp")).isEqualTo(1_234_567_890_123L);
        assertThat(line.getString("level")).isEqualTo("WARN");
        assertThat(line.getString("loggerName")).isEqualTo("io.headrace.Some");
        assertThat(line.getString("threadName"))
                .isEqualTo(Thread.currentThread().getName());
        assertThat(line.getString("formattedMessage"))
                .isEqualTo("a \"quote\", a \\ and\r\n\ta line of its own \u0001 \u00e4\u2028\ud83d\ude00");
    }

    @Test
    void includesExceptionInJsonLine() {
        IllegalStateException cause = new IllegalStateException("first\nsecond");
        JsonObject thrown = line("{}", new RuntimeException("outer", cause)).getJsonObject("throwable");
        assertThat(thrown.getString("className")).isEqualTo(RuntimeException.class.getName());
        assertThat(thrown.getString("message")).isEqualTo("outer");
        assertThat(thrown.getJsonObject("cause").getString("message")).isEqualTo("first\nsecond");
        JsonArray steps = thrown.getJsonArray("stepArray");
        assertThat(steps.getJsonObject(0).getString("className")).isEqualTo(LoggingTest.class.getName());
    }

    @Test
    void omitsStackTracesOnlyForStorage() throws JoranException {
        configure();
        IllegalStateException cause = new IllegalStateException("first\nsecond");
        assertThat(text("ROOT", cause))
                .matches(
                        "(?s)\\d{4}-\\d\\d-\\d\\dT[^ ]+ WARN  Some: a line\\R.*IllegalStateException: first.*\\tat .*");
        assertThat(text("org.apache", cause)).matches("[^ ]+ WARN  Some: a line .*IllegalStateException: first\\R");
        assertThat(text("org.apache", null)).matches("[^ ]+ WARN  Some: a line\\R");
    }

    @Test
    void limitsLibraryMessagesPerLoggerAndLevel() throws JoranException {
        configure();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        RateLimitedAppender appender =
                (RateLimitedAppender) context.getLogger("ROOT").getAppender("stderr");
        appender.setOutputStream(out);
        int limit = RateLimitedAppender.MESSAGES_PER_INTERVAL;
        for (int i = 0; i < limit + 3; i++) {
            log("library.Noisy", Level.WARN, i);
            log("io.headrace.Own", Level.WARN, i);
        }
        log("library.Noisy", Level.ERROR, 100);
        log("library.Quiet", Level.WARN, 100);
        List<String> lines = out.toString(StandardCharsets.UTF_8).lines().toList();
        assertThat(lines).filteredOn(line -> line.contains("WARN  Noisy")).hasSize(limit);
        assertThat(lines).filteredOn(line -> line.contains("Own")).hasSize(limit + 3);
        assertThat(lines).anyMatch(line -> line.contains("ERROR Noisy")).anyMatch(line -> line.contains("Quiet"));

        out.reset();
        log("library.Noisy", Level.WARN, RateLimitedAppender.INTERVAL_MILLIS);
        assertThat(out.toString(StandardCharsets.UTF_8))
                .containsSubsequence("Noisy: Suppressed 3 messages", "Noisy: a line");
    }

    private void configure() throws JoranException {

        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(Logging.class.getResource("/logback.xml"));
    }

    private void log(String logger, Level level, long millis) {
        LoggingEvent event = new LoggingEvent("", context.getLogger(logger), level, "a line", null, null);
        event.setTimeStamp(millis);
        context.getLogger(logger).callAppenders(event);
    }

    /** Formats a message with the encoder of the given logger's appender. */
    private String text(String logger, @Nullable Throwable cause) {
        LoggingEvent event = new LoggingEvent("", context.getLogger("a.Some"), Level.WARN, "a line", cause, null);
        ConsoleAppender<?> appender = (ConsoleAppender<?>)
                context.getLogger(logger).iteratorForAppenders().next();
        return new String(((PatternLayoutEncoder) appender.getEncoder()).encode(event), StandardCharsets.UTF_8);
    }

    private JsonObject line(String message, @Nullable Throwable cause) {
        LoggingEvent event = new LoggingEvent(
                "", context.getLogger("io.headrace.Some"), Level.WARN, message, cause, new Object[] {"its own"});
        event.setTimeStamp(1_234_567_890_123L);
        String text = new String(Logging.jsonEncoder(context).encode(event), StandardCharsets.UTF_8);
        assertThat(text).endsWith("\n");
        assertThat(text.strip()).doesNotContain("\n", "\r");
        return new JsonObject(text);
    }
}
