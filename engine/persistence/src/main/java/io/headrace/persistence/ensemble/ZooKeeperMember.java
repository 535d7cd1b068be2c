/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.platform.DaemonThreads;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.security.sasl.SaslException;
import org.apache.zookeeper.server.DatadirCleanupManager;
import org.apache.zookeeper.server.ServerConfig;
import org.apache.zookeeper.server.ZooKeeperServerMain;
import org.apache.zookeeper.server.quorum.Learner;
import org.apache.zookeeper.server.quorum.LearnerHandler;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;
import org.slf4j.MDC;

/**
 * Runs a ZooKeeper server in this process. Every write is synced to disk before it is acknowledged (ZooKeeper's
 * default). The server runs until the process exits, which is safe at any time.
 */
public final class ZooKeeperMember {
    private static final int TICK_MILLIS = 500;

    /** How long the servers take to detect a lost leader. No ledger can replace a bookie during this time. */
    private static final int SYNC_MILLIS = 2_000;

    private static final int INIT_MILLIS = 20_000;
    private static final int MIN_SESSION_MILLIS = 2_000;
    private static final int MAX_SESSION_MILLIS = 20_000;
    private static final int IDENTITY_CHECK_MILLIS = 1_000;
    private static final int POLL_MILLIS = 50;

    private ZooKeeperMember() {}

    /**
     * Starts a server and blocks until it is listening, without waiting for a quorum.
     *
     * @param directory the data directory
     * @param host the bind address for client connections
     * @param port the client port
     * @param id this server's ID
     * @param servers all servers in the ensemble as {@code host:port:port}, keyed by ID
     * @param certificate the server's certificate; if present, mutual TLS is required for clients and peers
     * @param onFailure called on any thread if the server stops unexpectedly or has been replaced; the process must
     *     then exit
     */
    public static void start(
            Path directory,
            InetAddress host,
            int port,
            int id,
            Map<Integer, String> servers,
            Optional<ProcessCertificate> certificate,
            Consumer<String> onFailure)
            throws InterruptedException {
        // Otherwise the readiness check could mistake another process on the port for this server.
        PortAvailabilityCheck.check("ZooKeeper", host, port);
        // Closing a TLS connection to a silent peer would take another sync limit; see
        // findings/zookeeper-tls-failover.sh.
        System.setProperty(Learner.LEARNER_CLOSE_SOCKET_ASYNC, "true");
        System.setProperty(LearnerHandler.LEADER_CLOSE_SOCKET_ASYNC, "true");
        // By default, a follower gives a busy new leader only 0.4 s to open its port, and the leader then waits for
        // that follower until the init limit.
        System.setProperty("zookeeper.leaderConnectDelayDuringRetryMs", "400");
        System.setProperty("zookeeper.leader.maxTimeToWaitForEpoch", "2000");
        Properties properties = new Properties();
        properties.setProperty("tickTime", Integer.toString(TICK_MILLIS));
        properties.setProperty("initLimit", Integer.toString(INIT_MILLIS / TICK_MILLIS));
        properties.setProperty("syncLimit", Integer.toString(SYNC_MILLIS / TICK_MILLIS));
        // A server that can send but not receive can win an election. By default, the others try to reach it until the
        // init limit.
        properties.setProperty("connectToLearnerMasterLimit", Integer.toString(SYNC_MILLIS / TICK_MILLIS));
        properties.setProperty("minSessionTimeout", Integer.toString(MIN_SESSION_MILLIS));
        properties.setProperty("maxSessionTimeout", Integer.toString(MAX_SESSION_MILLIS));
        properties.setProperty("dataDir", directory.toString());
        String listener = certificate.isPresent() ? "secureClientPort" : "clientPort";
        properties.setProperty(listener, Integer.toString(port));
        properties.setProperty(listener + "Address", host.getHostAddress());
        certificate.ifPresent(cert -> properties.putAll(cert.zooKeeperServerSettings()));
        properties.setProperty("admin.enableServer", "false");
        properties.setProperty("autopurge.purgeInterval", "1");
        properties.setProperty("maxClientCnxns", "1000");
        if (servers.size() > 1) {
            // A single server runs in standalone mode, without leader election.
            servers.forEach((number, address) -> properties.setProperty("server." + number, address));
        }
        QuorumPeerConfig config = new QuorumPeerConfig();
        try {
            Files.createDirectories(directory);
            // The data includes the cluster's password hashes and signing keys.
            if (Files.getOwner(directory).getName().equals(System.getProperty("user.name"))) {
                Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
            }
            Files.writeString(directory.resolve("myid"), id + "\n", StandardCharsets.UTF_8);
            config.parseProperties(properties);
            electionAddress(config).ifPresent(address -> ZooKeeperIdentityCheck.verifyAddress(id, address));
            ZooKeeperIdentityCheck.verifyDirectory(
                    directory, config.isDistributed() ? "server " + id + "=" + servers.get(id) : "a single server");
        } catch (IOException | QuorumPeerConfig.ConfigException e) {
            throw new EnsembleException("failed to start ZooKeeper in " + directory + ": " + e.getMessage(), e);
        }
        // QuorumPeerConfig sets myid in this thread's MDC. Clear it, because the thread also starts the other roles.
        MDC.remove("myid");
        // Purge old snapshots and logs. ZooKeeper starts this task automatically only when it is configured from a
        // file.
        new DatadirCleanupManager(
                        config.getDataDir(),
                        config.getDataLogDir(),
                        config.getSnapRetainCount(),
                        config.getPurgeIntervalInMs())
                .start();
        Thread thread = new Thread(() -> run(config, onFailure), "zookeeper");
        thread.start();
        awaitListening(thread, host, port);
        electionAddress(config).ifPresent(address -> watchForReplacement(address, onFailure));
    }

    /** Returns whether a server has ever started in the directory. */
    public static boolean hasData(Path directory) {
        String[] files = directory.resolve("version-2").toFile().list();
        return files != null && files.length > 0;
    }

    private static Optional<InetSocketAddress> electionAddress(QuorumPeerConfig config) {
        return config.isDistributed()
                ? Optional.ofNullable(config.getServers().get(config.getServerId()))
                        .map(self -> self.electionAddr.getOne())
                : Optional.empty();
    }

    private static void watchForReplacement(InetSocketAddress bound, Consumer<String> onFailure) {
        var unused = Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("zookeeper-identity"))
                .scheduleWithFixedDelay(
                        () -> ZooKeeperIdentityCheck.detectReplacement(bound).ifPresent(onFailure),
                        IDENTITY_CHECK_MILLIS,
                        IDENTITY_CHECK_MILLIS,
                        TimeUnit.MILLISECONDS);
    }

    private static void run(QuorumPeerConfig config, Consumer<String> onFailure) {
        try {
            if (config.isDistributed()) {
                new QuorumPeerMain() {
                    @Override
                    protected QuorumPeer getQuorumPeer() throws SaslException {
                        return new AbstainingQuorumPeer();
                    }
                }.runFromConfig(config);
            } else {
                ServerConfig standalone = new ServerConfig();
                standalone.readFrom(config);
                new ZooKeeperServerMain().runFromConfig(standalone);
            }
            onFailure.accept("ZooKeeper stopped unexpectedly");
        } catch (Exception e) {
            onFailure.accept("ZooKeeper stopped due to an error: " + e);
        }
    }

    private static void awaitListening(Thread server, InetAddress host, int port) throws InterruptedException {
        while (server.isAlive()) {
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(host, port), POLL_MILLIS);
                return;
            } catch (IOException e) {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        }
        throw new EnsembleException(
                "ZooKeeper failed to listen on " + host.getHostAddress() + ":" + port + "; see the log above");
    }

    /**
     * Lets a server start at another address with the data of the same ID. The original must never join its ensemble again.
     *
     * @throws IOException if the directory cannot be updated
     */
    public static void allowNewAddress(Path directory, int id) throws IOException {
        ZooKeeperIdentityCheck.forgetAddress(directory, id);
    }
}
