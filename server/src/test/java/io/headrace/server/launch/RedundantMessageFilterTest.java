/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

final class RedundantMessageFilterTest {
    @Test
    void keepsOtherMessagesTlsFailuresAndDebugLogs() {
        LoggerContext context = new LoggerContext();
        context.addTurboFilter(new RedundantMessageFilter());
        context.getLogger(Logging.HEADRACE_LOGGER).setLevel(Level.INFO);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        Logger bus = context.getLogger("io.vertx.core.eventbus.impl.clustered.ClusteredEventBus");
        bus.addAppender(logged);

        bus.warn("Connecting to server a failed", new ConnectException());
        bus.warn("Connecting to server b failed", new SSLHandshakeException("unknown CA"));
        bus.warn("Another problem");
        context.getLogger(Logging.HEADRACE_LOGGER).setLevel(Level.DEBUG);
        bus.warn("Connecting to server c failed", new ConnectException());

        assertThat(logged.list)
                .extracting(ILoggingEvent::getMessage)
                .containsExactly("Connecting to server b failed", "Another problem", "Connecting to server c failed");
    }

    @Test
    void dropsOnlyNetworkErrorsOfConnectionLoggers() {
        LoggerContext context = new LoggerContext();
        context.addTurboFilter(new RedundantMessageFilter());
        context.getLogger(Logging.HEADRACE_LOGGER).setLevel(Level.INFO);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        Logger learner = context.getLogger("org.apache.zookeeper.server.quorum.Learner");
        learner.addAppender(logged);

        learner.warn("lost leader", new SocketTimeoutException());
        learner.warn("full disk", new IOException());

        assertThat(logged.list).extracting(ILoggingEvent::getMessage).containsExactly("full disk");
    }
}
