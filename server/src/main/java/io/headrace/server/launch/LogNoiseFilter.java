/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Suppresses library log messages that look alarming but occur in normal operation. Each rule is as specific as
 * possible.
 */
public final class LogNoiseFilter extends Filter<ILoggingEvent> {

    /**
     * Matches a message by logger, prefix, and the class of its exception or any cause. An empty class name matches
     * all.
     */
    private record Rule(String logger, String prefix, String cause) {
        Rule(String logger, String prefix) {
            this(logger, prefix, "");
        }

        boolean matches(ILoggingEvent event) {
            return event.getLoggerName().equals(logger)
                    && event.getFormattedMessage().startsWith(prefix)
                    && (cause.isEmpty() || hasCause(event.getThrowableProxy()));
        }

        private boolean hasCause(@Nullable IThrowableProxy thrown) {
            return thrown != null && (thrown.getClassName().equals(cause) || hasCause(thrown.getCause()));
        }
    }

    private static final String REJECTED = "java.util.concurrent.RejectedExecutionException";

    private static final String BOOKIE_CONNECTION = "org.apache.bookkeeper.proto.BookieRequestHandler";
    private static final String REPLICATION = "org.apache.bookkeeper.replication.ReplicationWorker";
    private static final String UNHANDLED = "Unhandled exception occurred in I/O thread";

    private static final List<Rule> RULES = List.of(
            // On its first start, a bookie tries to read a file that it has not created yet.
            new Rule("org.apache.bookkeeper.bookie.Journal", "Problems reading from file (this is okay"),
            // When new bookies start concurrently, one creates the ZooKeeper paths and the others find that they exist.
            new Rule("org.apache.bookkeeper.discover.ZKRegistrationManager", "Ledger root path already exists"),
            // In a new cluster, the auditor has not checked the ledgers yet.
            new Rule(
                    "org.apache.bookkeeper.meta.ZkLedgerUnderreplicationManager",
                    "checkAllLedgersCtimeZnode is not yet"),
            // Logged on every start for optional features that Headrace does not use.
            new Rule("org.apache.zookeeper.server.ServerCnxnFactory", "maxCnxns is not configured"),
            new Rule(
                    "org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicyImpl",
                    "Failed to initialize DNS Resolver"),
            // Logged for each ledger when a lost bookie is replaced.
            new Rule(
                    "org.apache.bookkeeper.client.TopologyAwareEnsemblePlacementPolicy",
                    "Cannot resolve bookieId to a network address"),
            // During ZooKeeper startup, a port probe may disconnect before the server has loaded its data.
            new Rule(
                    "org.apache.zookeeper.server.WorkerService",
                    "Unexpected exception",
                    "java.lang.NullPointerException"),
            new Rule(
                    "io.netty.util.concurrent.DefaultPromise",
                    "An exception was thrown by org.apache.zookeeper.server.NettyServerCnxnFactory$CertificateVerifier",
                    "java.lang.NullPointerException"),
            // Logged for every port probe of a TLS-enabled ZooKeeper. Rejected clients are logged separately with the
            // reason.
            new Rule("org.apache.zookeeper.server.NettyServerCnxnFactory", "Unsuccessful handshake with session"),
            // After a kill, the last (unacknowledged) transaction may be incomplete.
            new Rule("org.apache.zookeeper.server.persistence.Util", "Last transaction was partial"),
            // Logged by a bookie when a node exits with unread responses (native and NIO transport).
            new Rule(BOOKIE_CONNECTION, UNHANDLED, "io.netty.channel.unix.Errors$NativeIoException"),
            new Rule(BOOKIE_CONNECTION, UNHANDLED, "java.net.SocketException"),
            // During shutdown, a connection may be accepted while the listener is closing.
            new Rule(
                    "io.netty.bootstrap.ServerBootstrap",
                    "Failed to register an accepted channel",
                    "java.lang.IllegalStateException"),
            // Every bookie shutdown interrupts the idle AutoRecovery worker.
            new Rule(REPLICATION, "Interrupted"),
            new Rule(REPLICATION, "UnavailableException", "java.lang.InterruptedException"),
            // On every shutdown, two threads stop the bookie, and the second finds it already stopped.
            new Rule("org.apache.bookkeeper.client.BookKeeper", "The mainWorkerPool did not shutdown cleanly"),
            new Rule("org.apache.bookkeeper.bookie.BookieImpl", "Got Exception while trying to shutdown", REJECTED),
            new Rule("org.apache.bookkeeper.bookie.BookieThread", "Uncaught exception in thread", REJECTED));

    @Override
    public FilterReply decide(ILoggingEvent event) {
        return RULES.stream().anyMatch(rule -> rule.matches(event)) ? FilterReply.DENY : FilterReply.NEUTRAL;
    }
}
