/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.netty.channel.unix.Errors;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Drops library messages that accompany every start or failover. Libraries repeat them for each ledger and connection,
 * whereas Headrace logs the machine and the reaction once. They are kept at log level debug, and if TLS is the cause.
 */
public final class RedundantMessageFilter extends TurboFilter {
    private static final String BOOKKEEPER = "org.apache.bookkeeper.";
    private static final String ZOOKEEPER = "org.apache.zookeeper.server.";
    private static final String EVENT_BUS = "io.vertx.core.eventbus.impl.clustered.";

    /** The beginnings of the messages, by logger. */
    private static final Map<String, List<String>> MESSAGES = Map.ofEntries(
            entry(BOOKKEEPER + "bookie.Journal", "Problems reading from file (this is okay"),
            entry(BOOKKEEPER + "client.BookieWatcherImpl", "replaceBookie for bookie"),
            entry(BOOKKEEPER + "client.TopologyAwareEnsemblePlacementPolicy", "Cannot resolve bookieId"),
            entry(BOOKKEEPER + "client.LedgerHandle", "Closing ledger due to error"),
            entry(BOOKKEEPER + "client.LedgerRecoveryOp", "Failure while reading entries"),
            entry(
                    BOOKKEEPER + "client.PendingAddOp",
                    "Failed to write entry to bookie",
                    "Fencing exception",
                    "Write of ledger entry"),
            entry(BOOKKEEPER + "discover.ZKRegistrationManager", "Ledger root path already exists"),
            entry(
                    BOOKKEEPER + "meta.AbstractZkLedgerManager",
                    "Ledger node does not exist",
                    "Cancel watch ledger metadata failed"),
            entry(
                    BOOKKEEPER + "proto.PerChannelBookieClient",
                    "Could not connect to bookie",
                    "Cannot connect as endpoint"),
            entry(BOOKKEEPER + "proto.WriteEntryProcessorV3", "Ledger fenced"),
            entry(
                    BOOKKEEPER + "replication.ReplicationWorker",
                    "failed while replicating fragments",
                    "Missing bookie(s) from last segment",
                    "BKException while fencing",
                    "UnavailableException while",
                    "Interrupted  while"),
            // Both follow every connection probe, the first during elections. A failed TLS handshake has a further
            // message with its cause.
            entry(
                    "io.netty.util.concurrent.DefaultPromise",
                    "An exception was thrown by " + ZOOKEEPER + "NettyServerCnxnFactory$CertificateVerifier"),
            entry(ZOOKEEPER + "NettyServerCnxnFactory", "Unsuccessful handshake"),
            entry(ZOOKEEPER + "quorum.Learner", "Got zxid", "Unexpected exception, tries"),
            entry(ZOOKEEPER + "quorum.Leader", "Exception while shutting down acceptor"),
            entry("org.apache.zookeeper.ClientCnxnSocketNetty", "future isn't success"),
            entry(ZOOKEEPER + "quorum.LearnerHandler", "******* GOODBYE"),
            entry(ZOOKEEPER + "quorum.QuorumPeer", "configFilename is null"),
            entry(EVENT_BUS + "ClusteredEventBus", "Connecting to server"),
            entry(EVENT_BUS + "OutboundConnection", "No pong from server"),
            entry("org.apache.hadoop.util.NativeCodeLoader", "Unable to load native-hadoop"));

    /** These loggers report each broken connection, beside other errors. */
    private static final Set<String> CONNECTION_LOGGERS = Set.of(
            BOOKKEEPER + "proto.BookieRequestHandler",
            "org.apache.zookeeper.ClientCnxnSocketNetty",
            ZOOKEEPER + "quorum.Learner",
            ZOOKEEPER + "quorum.LearnerHandler");

    private static Map.Entry<String, List<String>> entry(String logger, String... messages) {
        return Map.entry(logger, List.of(messages));
    }

    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String message,
            Object @Nullable [] arguments,
            @Nullable Throwable cause) {
        // A null message indicates a level check, not a log call.
        boolean isRedundant = message != null
                && level.isGreaterOrEqual(Level.WARN)
                && (MESSAGES.getOrDefault(logger.getName(), List.of()).stream().anyMatch(message::startsWith)
                        || (CONNECTION_LOGGERS.contains(logger.getName()) && isNetworkError(cause)))
                && !(cause instanceof SSLException)
                && !logger.getLoggerContext().getLogger(Logging.HEADRACE_LOGGER).isDebugEnabled();
        return isRedundant ? FilterReply.DENY : FilterReply.NEUTRAL;
    }

    private static boolean isNetworkError(@Nullable Throwable cause) {
        return cause instanceof SocketException
                || cause instanceof SocketTimeoutException
                || cause instanceof Errors.NativeIoException;
    }
}
