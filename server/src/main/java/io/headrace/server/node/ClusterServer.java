/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.codecs.node.Endpoint;
import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.BookieOptions;
import io.headrace.persistence.ensemble.BookieReport;
import io.headrace.persistence.ensemble.ZooKeeperMember;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.FatalErrorHandler;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.StartedComponents;
import io.headrace.server.health.BookieHealthServer;
import io.headrace.server.health.CertificateMonitor;
import io.headrace.server.membership.ProcessLayout;
import io.headrace.server.ports.ListenerConfig;
import io.headrace.server.ports.PreboundPorts;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.settings.EnsembleMember;
import io.headrace.server.settings.Settings;
import io.headrace.server.settings.Settings.Role;
import io.headrace.server.storage.ClusterStorage;
import io.headrace.server.storage.DataDirectory;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.ClusterException;
import io.netty.util.internal.PlatformDependent;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The process of {@code headrace server}: a ZooKeeper server, a bookie and a node, or some of them. They talk over TCP
 * like separate processes, start in this order and stop in reverse. ZooKeeper runs until the process exits.
 *
 * <p>{@link #stop} may be called from any thread, also during {@link #start}.
 */
public final class ClusterServer {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterServer.class);

    private static final int CONNECT_MILLIS = 10_000;
    private static final int NODE_RETRY_SECONDS = 5;
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(8);
    private static final int PEER_CONNECT_MILLIS = 2_000;
    private static final int PEER_POLL_MILLIS = 100;

    private final ProcessLayout layout;
    private final Settings settings;
    private final boolean isLocal;
    private final Optional<ProcessCertificate> certificate;
    private final Map<Role, Server<?>> running = new ConcurrentHashMap<>();
    private final CountDownLatch stopped = new CountDownLatch(1);

    /**
     * Checks the settings, without starting anything.
     *
     * @param isLocal whether a command waits for this process, which must then be balanced when it is ready, and must
     *     not retry
     * @throws StartException if a role could not start with the settings
     */
    public ClusterServer(Settings given, boolean isLocal) {
        this.layout = ProcessLayout.of(given);
        this.settings = layout.settings();
        this.isLocal = isLocal;
        var unused = ListenerConfig.of(settings);
        this.certificate = ClusterSecurity.ofServer(settings);
        if (has(Role.NODE)) {
            var unusedAddress = ClusterStorage.requireAddress(settings);
            PreboundPorts.of(settings, ClusterNode.PORTS).close();
        }
    }

    public ProcessLayout layout() {
        return layout;
    }

    private boolean has(Role role) {
        return layout.roles().contains(role);
    }

    /**
     * Starts the roles, and blocks until they are ready. Waits for the other members without a time limit.
     *
     * @return the addresses for the {@code READY} line
     * @throws StartException if startup fails; the caller must then {@link #stop} the server and exit
     */
    public JsonObject start() throws InterruptedException {
        JsonObject addresses = new JsonObject();
        if (has(Role.ZOOKEEPER)) {
            if (mayHaveLostMetadata()) {
                joinEnsemble("this member has no data yet, so the other members must form a majority first. If most"
                        + " of them have lost their data, see docs/operations/disaster-recovery.md");
            }
            addresses.put("zookeeper", keep(Role.ZOOKEEPER, Server.start(this::startZooKeeper)));
        }
        // A process with only ZooKeeper is ready without its peers, so that they can be started in turn.
        if (!layout.members().isEmpty() && (has(Role.BOOKIE) || has(Role.NODE))) {
            joinEnsemble("start a majority of the members with the same --members and --security");
            if (has(Role.ZOOKEEPER) && layout.members().size() > 1) {
                // A rolling restart stops the next member as soon as this one is ready.
                awaitZooKeeper(addresses.getString("zookeeper"), "allow the members to reach each other's ports");
            }
        }
        Optional<Supplier<BookieReport>> bookie = has(Role.BOOKIE)
                ? Optional.of(keep(Role.BOOKIE, Server.start(started -> startBookie(started, addresses))))
                : Optional.empty();
        return has(Role.NODE) ? new JsonObject(startNode(bookie).toJson()) : addresses;
    }

    private <A> A keep(Role role, Server<A> part) {
        running.put(role, part);
        return part.addresses();
    }

    /**
     * Returns whether this member's ZooKeeper directory is empty although the cluster exists. Its vote could then elect a
     * server that lacks acknowledged changes, or create a second, empty ensemble.
     */
    private boolean mayHaveLostMetadata() {
        return has(Role.NODE)
                && layout.members().size() > 1
                && !ZooKeeperMember.hasData(layout.directory(Role.ZOOKEEPER))
                && ClusterStorage.readClusterId(settings).isPresent();
    }

    /** Waits until another member serves, and verifies that it has the same member list. */
    private void joinEnsemble(String advice) throws InterruptedException {
        List<EnsembleMember> others = new ArrayList<>(layout.members());
        if (has(Role.ZOOKEEPER) && others.size() > 1) {
            others.remove(layout.memberId() - 1);
        }
        awaitZooKeeper(EnsembleMember.connectString(others), advice);
    }

    private void awaitZooKeeper(String servers, String advice) throws InterruptedException {
        for (int attempt = 0; ; attempt++) {
            try (ClusterAdmin admin = ClusterAdmin.connect(servers, CONNECT_MILLIS)) {
                verifyMembers(admin.ensemble());
                return;
            } catch (ClusterException e) {
                if (attempt % 6 == 0) {
                    LOG.warn("Waiting for ZooKeeper at {}: {}", servers, advice);
                }
                // A name that does not resolve fails at once.
                TimeUnit.SECONDS.sleep(1);
            }
        }
    }

    private void verifyMembers(SortedMap<Integer, String> ensemble) {
        // A single server has no peer addresses.
        SortedMap<Integer, String> expected = layout.members().size() > 1 ? peerAddresses() : new TreeMap<>();
        if (!ensemble.toString().equalsIgnoreCase(expected.toString())) {
            throw new StartException("members is " + peerAddresses() + ", but another member has "
                    + (ensemble.isEmpty() ? "a single entry" : ensemble)
                    + ": use the same list, in the same order, on all machines");
        }
    }

    private SortedMap<Integer, String> peerAddresses() {
        SortedMap<Integer, String> addresses = new TreeMap<>();
        layout.members().forEach(member -> addresses.put(addresses.size() + 1, member.peerAddress()));
        return addresses;
    }

    private String startZooKeeper(StartedComponents started) throws InterruptedException {
        Path directory = layout.directory(Role.ZOOKEEPER);
        EnsembleMember self = layout.members().get(layout.memberId() - 1);
        started.add(
                "data directory",
                DataDirectory.open(directory, ProcessLayout.marker(Role.ZOOKEEPER)),
                // The server keeps writing until the process exits, which releases the lock.
                locked -> {});
        ZooKeeperMember.start(
                directory,
                layout.memberAddress(),
                self.clientPort(),
                layout.memberId(),
                peerAddresses(),
                certificate,
                ClusterServer::halt);
        return self.clientAddress();
    }

    private Supplier<BookieReport> startBookie(StartedComponents started, JsonObject addresses)
            throws IOException, InterruptedException {
        String advertised = ListenerConfig.of(settings).advertised();
        String internal = settings.get(Settings.INTERNAL_HOST).orElse(advertised);
        BookieOptions options = new BookieOptions(
                layout.directory(Role.BOOKIE),
                settings.requireZooKeeper(),
                settings.get(Settings.HOST),
                internal,
                settings.get(Settings.BOOKIE_PORT),
                certificate,
                settings.get(Settings.BOOKIE_TIMEOUT),
                settings.get(Settings.ZONE).of(advertised));
        long directBytes = bookieMemory(PlatformDependent.estimateMaxDirectMemory(), has(Role.NODE));
        BookieMember bookie = started.add(
                "bookie", BookieMember.start(options, directBytes, ClusterServer::halt), BookieMember::close);
        addresses.put("bookie", new Endpoint(internal, options.port()).toString());
        if (!has(Role.NODE)) {
            addresses.put("http", new Endpoint(advertised, startBookieHealth(started, bookie::report)).toString());
        }
        return bookie::report;
    }

    /** Returns the direct memory that the bookie may plan with. It allocates its caches at once, and large ones prolong recovery. */
    static long bookieMemory(long directBytes, boolean hasNode) {
        return Math.min(hasNode ? directBytes / 2 : directBytes, Math.max(1L << 30, directBytes / 8));
    }

    private int startBookieHealth(StartedComponents started, Supplier<BookieReport> report)
            throws IOException, InterruptedException {
        CertificateMonitor certificates =
                new CertificateMonitor(settings.timing().clock());
        if (certificate.isPresent()) {
            certificates.watch(certificate.get());
        }
        BookieHealthServer health =
                started.add("health", new BookieHealthServer(report, certificates), BookieHealthServer::stop);
        InetAddress host = settings.get(Settings.HOST);
        try {
            return health.listen(host, settings.get(Settings.BOOKIE_HTTP_PORT), certificate);
        } catch (StartException e) {
            // Several bookies can share a machine with only different values of bookie-port.
            if (!settings.isDefault(Settings.BOOKIE_HTTP_PORT) || !(e.getCause() instanceof BindException)) {
                throw e;
            }
            return health.listen(host, 0, certificate);
        }
    }

    /**
     * A condition of the cluster keeps all nodes from starting. Its repair needs ZooKeeper and the bookies, so the process
     * stays up.
     */
    private ServerAddresses startNode(Optional<Supplier<BookieReport>> bookie) throws InterruptedException {
        String logged = "";
        while (true) {
            try {
                return keep(
                        Role.NODE,
                        ClusterNode.start(
                                layout.nodeSettings(),
                                new ClusterNode.Colocation(bookie, layout.plannedBookies(), isLocal)));
            } catch (StartException e) {
                if (!e.isRetriable() || isLocal || layout.roles().size() == 1) {
                    throw e;
                }
                if (!logged.equals(e.getMessage())) {
                    logged = String.valueOf(e.getMessage());
                    LOG.error("The node cannot start and keeps retrying, while the other roles run: {}", logged);
                }
            }
            TimeUnit.SECONDS.sleep(NODE_RETRY_SECONDS);
        }
    }

    /** Does not suggest a restart, which is no remedy for a server that has been replaced. */
    private static void halt(String reason) {
        FatalErrorHandler.halt("Fatal error: " + reason + "; halting the process");
    }

    /** Stops the roles that have started. Halts the process if one exceeds its timeout. */
    public synchronized void stop() {
        if (!running.isEmpty()) {
            LOG.info("Shutting down");
            boolean hadNode = stop(Role.NODE);
            if (hadNode && has(Role.BOOKIE)) {
                awaitStoppingPeers(ClusterAdmin::hasNodes);
            }
            stop(Role.BOOKIE);
            if (hadNode && has(Role.ZOOKEEPER)) {
                awaitStoppingPeers(ClusterAdmin::hasBookieLeases);
            }
            stop(Role.ZOOKEEPER);
            LOG.info("Shutdown complete");
        }
        stopped.countDown();
    }

    /** Returns whether the role was running. */
    private boolean stop(Role role) {
        Server<?> part = running.remove(role);
        if (part != null) {
            part.stopQuietlyOrHalt();
        }
        return part != null;
    }

    private interface PeerCheck {
        boolean isRunning(ClusterAdmin admin) throws InterruptedException;
    }

    /**
     * If the whole cluster is stopping, waits until the other processes have stopped the same role. Their nodes need this
     * bookie for their last checkpoints, and their bookies need ZooKeeper to record a clean stop.
     */
    private void awaitStoppingPeers(PeerCheck peers) {
        long deadline = System.nanoTime() + PEER_TIMEOUT.toNanos();
        try (ClusterAdmin admin = ClusterAdmin.connect(settings.requireZooKeeper(), PEER_CONNECT_MILLIS)) {
            // A stopping node has the weight 0.
            while (admin.view().nodes().values().stream().noneMatch(node -> node.weight() > 0)
                    && peers.isRunning(admin)
                    && System.nanoTime() - deadline < 0) {
                TimeUnit.MILLISECONDS.sleep(PEER_POLL_MILLIS);
            }
        } catch (ClusterException e) {
            LOG.debug("Not waiting for the other members", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Blocks until {@link #stop} has completed. */
    public void awaitShutdown() throws InterruptedException {
        stopped.await();
    }
}
