/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import ch.qos.logback.classic.ClassicConstants;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.DefaultJoranConfigurator;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.joran.spi.ConsoleTarget;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.status.NopStatusListener;

/**
 * The default logging configuration for all processes. Logs go to standard error because standard output is reserved
 * for the READY line. Configured in code because parsing a {@code logback.xml} would take a tenth of the startup time.
 * A file specified with {@code -Dlogback.configurationFile} takes precedence.
 *
 * <p>Logback discovers this class through {@code META-INF/services}.
 */
public final class DefaultLog extends ContextAwareBase implements Configurator {
    private static final String PATTERN = "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0}: %msg";

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        if (System.getProperty(ClassicConstants.CONFIG_FILE_PROPERTY) != null) {
            DefaultJoranConfigurator configurator = new DefaultJoranConfigurator();
            configurator.setContext(context);
            if (configurator.configure(context) == ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY) {
                return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
            }
        }
        setUp(context);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    static void setUp(LoggerContext context) {
        context.getStatusManager().add(new NopStatusListener());
        BrokenConnectionFilter broken = new BrokenConnectionFilter();
        broken.setContext(context);
        broken.start();
        context.addTurboFilter(broken);

        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(standardError(context, "stderr", PATTERN + "%n%rEx{full}"));
        context.getLogger(Logging.HEADRACE_LOGGER).setLevel(Level.INFO);
        // Storage libraries log without stack traces unless log-level=debug (see Logging).
        Logger storage = context.getLogger(Logging.STORAGE_LOGGER);
        storage.setLevel(Level.WARN);
        storage.setAdditive(false);
        storage.addAppender(standardError(
                context, "stderr-brief", PATTERN + "%replace( %ex{short}){'[\\r\\n]+.*|^ $', ''}%n%nopex"));
    }

    private static ConsoleAppender<ILoggingEvent> standardError(LoggerContext context, String name, String pattern) {
        LogNoiseFilter noise = new LogNoiseFilter();
        noise.setContext(context);
        noise.start();
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setPattern(pattern);
        encoder.start();
        ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
        appender.setContext(context);
        appender.setName(name);
        appender.setTarget(ConsoleTarget.SystemErr.getName());
        appender.addFilter(noise);
        appender.setEncoder(encoder);
        appender.start();
        return appender;
    }
}
