/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps messages of libraries out of the log that look alarming but belong to normal runs. Each line is as narrow as
 * possible.
 */
public final class KnownNoise extends Filter<ILoggingEvent> {

    /** A message to leave out: its logger, how it starts, and the class of its exception or of a cause, empty for any. */
    private record Line(String logger, String start, String cause) {
        Line(String logger, String start) {
            this(logger, start, "");
        }

        boolean is(ILoggingEvent event) {
            return event.getLoggerName().equals(logger)
                    && event.getFormattedMessage().startsWith(start)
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

    private static final List<Line> LINES = List.of(
            // First start of a bookie: it looks for what is about to be created.
            new Line("org.apache.bookkeeper.bookie.Journal", "Problems reading from file (this is okay"),
            // First start of several bookies at once: one of them makes the paths in ZooKeeper, and the others find
            // them.
            new Line("org.apache.bookkeeper.discover.ZKRegistrationManager", "Ledger root path already exists"),
            // First start of a cluster: the auditor has not checked the ledgers before.
            new Line(
                    "org.apache.bookkeeper.meta.ZkLedgerUnderreplicationManager",
                    "checkAllLedgersCtimeZnode is not yet"),
            // Every start: optional features that are not used here.
            new Line("org.apache.zookeeper.server.ServerCnxnFactory", "maxCnxns is not configured"),
            new Line(
                    "org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicyImpl",
                    "Failed to initialize DNS Resolver"),
            // For each ledger whose bookie is lost, when another takes its place.
            new Line(
                    "org.apache.bookkeeper.client.TopologyAwareEnsemblePlacementPolicy",
                    "Cannot resolve bookieId to a network address"),
            // Some starts of ZooKeeper: whoever looks whether it listens has gone before it has read its data.
            new Line(
                    "org.apache.zookeeper.server.WorkerService",
                    "Unexpected exception",
                    "java.lang.NullPointerException"),
            new Line(
                    "io.netty.util.concurrent.DefaultPromise",
                    "An exception was thrown by org.apache.zookeeper.server.NettyServerCnxnFactory$CertificateVerifier",
                    "java.lang.NullPointerException"),
            // Each time that somebody looks whether an encrypted ZooKeeper listens. Who was refused has another line,
            // with the reason.
            new Line("org.apache.zookeeper.server.NettyServerCnxnFactory", "Unsuccessful handshake with session"),
            // After a kill: the last transaction, which was not acknowledged, may be incomplete.
            new Line("org.apache.zookeeper.server.persistence.Util", "Last transaction was partial"),
            // At a bookie, when a node has ended before it had read all answers; with and without Netty's native
            // transport.
            new Line(BOOKIE_CONNECTION, UNHANDLED, "io.netty.channel.unix.Errors$NativeIoException"),
            new Line(BOOKIE_CONNECTION, UNHANDLED, "java.net.SocketException"),
            // Some shutdowns: a connection that comes in while its port is being closed is closed, too.
            new Line(
                    "io.netty.bootstrap.ServerBootstrap",
                    "Failed to register an accepted channel",
                    "java.lang.IllegalStateException"),
            // Every shutdown of a bookie: the idle worker of AutoRecovery is stopped by an interrupt.
            new Line(REPLICATION, "Interrupted"),
            new Line(REPLICATION, "UnavailableException", "java.lang.InterruptedException"),
            // Every shutdown: two threads of the bookie both shut it down, and the second finds that done.
            new Line("org.apache.bookkeeper.client.BookKeeper", "The mainWorkerPool did not shutdown cleanly"),
            new Line("org.apache.bookkeeper.bookie.BookieImpl", "Got Exception while trying to shutdown", REJECTED),
            new Line("org.apache.bookkeeper.bookie.BookieThread", "Uncaught exception in thread", REJECTED));

    @Override
    public FilterReply decide(ILoggingEvent event) {
        return LINES.stream().anyMatch(line -> line.is(event)) ? FilterReply.DENY : FilterReply.NEUTRAL;
    }
}
