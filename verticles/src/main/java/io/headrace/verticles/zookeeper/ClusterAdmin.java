/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.codecs.node.Endpoint;
import io.headrace.engine.log.LogException;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.NodeReport;
import io.headrace.verticles.cluster.PartitionAssignment;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.host.FeatureLevel;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.bookkeeper.proto.BookieServiceInfoFormat;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.Stat;

/**
 * Reads and updates cluster state in ZooKeeper, for the CLI and for node startup. All methods block until ZooKeeper
 * responds, and throw {@link ClusterException} if it does not.
 */
public final class ClusterAdmin implements AutoCloseable {
    private static final byte[] NO_DATA = {};

    /** The parent znode of running bookies. */
    private static final String BOOKIES = "/ledgers/available";

    private static final String BOOKIE_LEASES = RegistryPaths.ROOT + "/bookie-leases";

    private static final String READ_ONLY = "readonly";

    /** The parent znode of all bookies, running or not. Entries remain until they are explicitly removed. */
    private static final String KNOWN_BOOKIES = "/ledgers/cookies";

    private static final Pattern VOTER = Pattern.compile("server\\.([0-9]{1,9})=(\\S+?):participant");

    private final String servers;
    private final ZooKeeper client;
    private final boolean ownsClient;

    private ClusterAdmin(String servers, ZooKeeper client, boolean ownsClient) {
        this.servers = servers;
        this.client = client;
        this.ownsClient = ownsClient;
    }

    static ClusterAdmin sharing(String servers, ZooKeeper client) {
        return new ClusterAdmin(servers, client, false);
    }

    /**
     * Connects to ZooKeeper.
     *
     * @param servers the connect string, as {@code host:port,host:port}
     * @param timeoutMillis the connect timeout
     */
    public static ClusterAdmin connect(String servers, int timeoutMillis) throws InterruptedException {
        Optional<ZooKeeper> client;
        try {
            client = ZooKeeperConnector.connect(servers, timeoutMillis);
        } catch (IOException | IllegalArgumentException e) {
            throw new ClusterException("cannot connect to ZooKeeper at " + servers + ": " + e.getMessage(), e);
        }
        if (client.isEmpty()) {
            throw new ClusterException(
                    "no response from ZooKeeper at " + servers + " within " + timeoutMillis
                            + " ms: check that it is running and that the address is correct; " + tlsHint(),
                    null);
        }
        return new ClusterAdmin(servers, client.get(), true);
    }

    /** Returns a troubleshooting hint, because a TLS mismatch closes the connection without an error message. */
    private static String tlsHint() {
        return Boolean.getBoolean(ZKClientConfig.SECURE_CLIENT)
                ? "its certificate must be valid for that address and issued by the same CA as the"
                        + " certificate of this process"
                : "if the cluster uses access control, this process also needs a certificate";
    }

    /** Returns the cluster metadata, or empty if no node has started yet. */
    public Optional<ClusterMetadata> metadata() throws InterruptedException {
        return data(RegistryPaths.METADATA).map(text -> {
            try {
                return ClusterMetadata.fromJson(new JsonObject(text));
            } catch (IllegalArgumentException | DecodeException e) {
                throw new ClusterException(
                        "cannot parse " + RegistryPaths.METADATA + " in ZooKeeper: " + e.getMessage(), e);
            }
        });
    }

    /**
     * Verifies, without writing, that the cluster was not created by a version before 0.3.0, even if it was upgraded later,
     * and that it has completed its upgrade to the {@linkplain FeatureLevel#PREVIOUS previous release}.
     *
     * <p>Version 0.3.0 did not record this, but the creation order of znodes shows it. A node creates {@code nodes} and,
     * since 0.3.0, {@code sessions} before it opens any log. A rebuild creates logs before both or after both. Only an
     * older node therefore creates a log between the two.
     *
     * @throws LogException if the cluster was created by an older version
     * @throws ClusterException if the cluster must run the previous release first
     */
    public void verifyBaseline() throws InterruptedException {
        // Read in reverse creation order, because other nodes may be creating the cluster.
        long log = creationOrder(RegistryPaths.LOGS + "/segments-0");
        if (log < creationOrder(RegistryPaths.SESSIONS) && creationOrder(RegistryPaths.NODES) < log) {
            throw LogException.olderFormat("this cluster's data");
        }
        if (metadata().isPresent() && !storedLevel().supports(FeatureLevel.PREVIOUS)) {
            throw new ClusterException(
                    "this cluster must be upgraded to version 0.4.0 first; no data was modified. Run that version on"
                            + " all nodes until one logs \"Enabled the formats of feature level "
                            + FeatureLevel.PREVIOUS.number() + "\"",
                    null);
        }
        for (String id : childNames(RegistryPaths.NODES)) {
            if (data(RegistryPaths.node(id))
                    .filter(text -> NodeInfo.lacksRoles(new JsonObject(text)))
                    .isPresent()) {
                throw new ClusterException(
                        "node " + id + " has only some of the roles store, controller and gateway, which this version"
                                + " cannot work with; restart it without --roles before the upgrade",
                        null);
            }
        }
    }

    /** Returns the ID of the transaction that created a znode, or the maximum value if it does not exist. */
    private long creationOrder(String path) throws InterruptedException {
        Stat stat = new Stat();
        return bytes(path, stat).isPresent() ? stat.getCzxid() : Long.MAX_VALUE;
    }

    /** Returns the cluster metadata, initializing it to {@code proposed} and the latest feature level if it does not exist. */
    public ClusterMetadata getOrCreateMetadata(ClusterMetadata proposed) throws InterruptedException {
        create(RegistryPaths.ROOT, NO_DATA);
        create(
                RegistryPaths.METADATA,
                proposed.toJson(FeatureLevel.LATEST).toBuffer().getBytes());
        return metadata().orElseThrow();
    }

    /** Replaces the cluster metadata, which a node may have created on an empty ZooKeeper. Used only for a rebuild. */
    public void replaceMetadata(ClusterMetadata metadata) throws InterruptedException {
        getOrCreateMetadata(metadata);
        set(
                RegistryPaths.METADATA,
                metadata.toJson(FeatureLevel.LATEST).toBuffer().getBytes());
    }

    /** Returns the stored feature level of an existing cluster. */
    public FeatureLevel storedLevel() throws InterruptedException {
        return ClusterMetadata.storedLevel(
                new JsonObject(data(RegistryPaths.METADATA).orElseThrow()));
    }

    /**
     * Raises the stored feature level of an existing cluster, unless it is already as high. Older nodes can then no longer start.
     *
     * @return false if the metadata has changed concurrently, in which case the caller should retry
     */
    public boolean raiseStoredLevel(FeatureLevel level) throws InterruptedException {
        Stat stat = new Stat();
        JsonObject json = new JsonObject(data(RegistryPaths.METADATA, stat).orElseThrow());
        try {
            if (!ClusterMetadata.storedLevel(json).supports(level)) {
                client.setData(
                        RegistryPaths.METADATA,
                        ClusterMetadata.fromJson(json).toJson(level).toBuffer().getBytes(),
                        stat.getVersion());
            }
            return true;
        } catch (KeeperException.BadVersionException e) {
            return false;
        } catch (KeeperException e) {
            throw toClusterException(RegistryPaths.METADATA, e);
        }
    }

    /**
     * Verifies that this node uses the same long-term storage as the first node.
     *
     * @param identity the identity of this node's storage
     * @throws ClusterException if the storage differs
     */
    public void verifyStorage(String identity) throws InterruptedException {
        create(RegistryPaths.ROOT, NO_DATA);
        create(RegistryPaths.STORAGE, identity.getBytes(StandardCharsets.UTF_8));
        String shared = data(RegistryPaths.STORAGE).orElseThrow();
        if (!shared.equals(identity)) {
            throw new ClusterException(
                    "long-term storage mismatch: this node uses " + identity + ", but the cluster uses " + shared + " ("
                            + RegistryPaths.STORAGE
                            + " in ZooKeeper); mount the shared directory, or configure the same storage address"
                            + " as the other nodes",
                    null);
        }
    }

    /** Returns the number of voting ZooKeeper servers. */
    public int ensembleSize() throws InterruptedException {
        return Math.max(1, ensemble().size());
    }

    /** Returns the voting servers by ID, as {@code host:port:port}, according to the connected one; none if it runs alone. */
    public SortedMap<Integer, String> ensemble() throws InterruptedException {
        SortedMap<Integer, String> servers = new TreeMap<>();
        VOTER.matcher(data(ZooDefs.CONFIG_NODE).orElse(""))
                .results()
                .forEach(server -> servers.put(Integer.parseInt(server.group(1)), server.group(2)));
        return servers;
    }

    /** Returns whether any partition has been opened. */
    public boolean hasLogs() throws InterruptedException {
        return !childNames(RegistryPaths.LOGS).isEmpty();
    }

    /** Returns the stored quorums for new ledgers, which version 0.4.0 did not store. */
    public Optional<String> quorums() throws InterruptedException {
        return data(RegistryPaths.QUORUMS);
    }

    /** Stores the quorums unless the cluster has some, and returns the stored ones. */
    public String getOrCreateQuorums(String proposed) throws InterruptedException {
        create(RegistryPaths.ROOT, NO_DATA);
        create(RegistryPaths.QUORUMS, proposed.getBytes(StandardCharsets.UTF_8));
        return quorums().orElseThrow();
    }

    public void setQuorums(String quorums) throws InterruptedException {
        if (!getOrCreateQuorums(quorums).equals(quorums)) {
            set(RegistryPaths.QUORUMS, quorums.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Returns whether any node is registered. */
    public boolean hasNodes() throws InterruptedException {
        return !childNames(RegistryPaths.NODES).isEmpty();
    }

    /** Returns the live nodes, the partition owners and the stored assignment. */
    public ClusterView view() throws InterruptedException {
        Map<String, NodeInfo> nodes = new TreeMap<>();
        Map<String, Long> incarnations = new TreeMap<>();
        for (String id : childNames(RegistryPaths.NODES)) {
            Stat stat = new Stat();
            data(RegistryPaths.node(id), stat).ifPresent(text -> {
                nodes.put(id, NodeInfo.fromJson(new JsonObject(text)));
                incarnations.put(id, stat.getEphemeralOwner());
            });
        }
        Stat stat = new Stat();
        PartitionAssignment assignment = data(RegistryPaths.ASSIGNMENT, stat)
                .map(text -> AssignmentEntry.parse(text, stat))
                .orElse(PartitionAssignment.NONE);
        return new ClusterView(0, nodes, children(RegistryPaths.OWNERS), incarnations, assignment);
    }

    /**
     * The status reported by a node.
     *
     * @param aheadMillis the offset of the node's clock from ZooKeeper's; negative if the node is behind
     * @param writtenMillis the time of the report according to ZooKeeper's clock
     */
    public record ReportedStatus(
            long aheadMillis, Map<String, String> unreachable, List<ReportedProblem> problems, long writtenMillis) {}

    /** Returns the reports of the live nodes, by node ID. */
    public Map<String, ReportedStatus> reports() throws InterruptedException {
        Map<String, ReportedStatus> statuses = new TreeMap<>();
        try {
            for (String id : childNames(RegistryPaths.REPORTS)) {
                Stat stat = new Stat();
                Optional<String> text = data(RegistryPaths.report(id), stat);
                if (text.isPresent()) {
                    NodeReport report = NodeReport.fromJson(new JsonObject(text.get()));
                    statuses.put(
                            id,
                            new ReportedStatus(
                                    report.clockMillis() - stat.getMtime(),
                                    report.unreachable(),
                                    report.problems(),
                                    stat.getMtime()));
                }
            }
        } catch (IllegalArgumentException | DecodeException e) {
            throw new ClusterException("cannot parse " + RegistryPaths.REPORTS + " in ZooKeeper: " + e.getMessage(), e);
        }
        return statuses;
    }

    /**
     * A running bookie.
     *
     * @param address the advertised address, if any
     * @param isReadOnly whether the bookie rejects writes, for example because its disk is full
     */
    public record Bookie(String name, Optional<Endpoint> address, boolean isReadOnly) {}

    /** Returns the running bookies. */
    public List<Bookie> bookies() throws InterruptedException {
        List<Bookie> bookies = new ArrayList<>();
        addBookies(BOOKIES, false, bookies);
        addBookies(BOOKIES + "/" + READ_ONLY, true, bookies);
        return bookies;
    }

    /** Returns whether any bookie holds its lease, which it releases as the last step of a clean stop. */
    public boolean hasBookieLeases() throws InterruptedException {
        for (String bookie : childNames(BOOKIE_LEASES)) {
            if (!childNames(BOOKIE_LEASES + "/" + bookie).isEmpty()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the names of registered bookies that are not running. */
    public List<String> missingBookies() throws InterruptedException {
        Set<String> missing = new TreeSet<>(childNames(KNOWN_BOOKIES));
        bookies().forEach(bookie -> missing.remove(bookie.name()));
        return List.copyOf(missing);
    }

    private void addBookies(String parent, boolean areReadOnly, List<Bookie> result) throws InterruptedException {
        for (String name : childNames(parent)) {
            if (!name.equals(READ_ONLY)) {
                bytes(parent + "/" + name, new Stat())
                        .ifPresent(data -> result.add(new Bookie(name, addressOf(name, data), areReadOnly)));
            }
        }
    }

    /** Returns the advertised address. A bookie without an explicit ID uses its address as its name. */
    private static Optional<Endpoint> addressOf(String name, byte[] data) {
        try {
            BookieServiceInfoFormat info = new BookieServiceInfoFormat();
            info.parseFrom(data);
            Optional<Endpoint> advertised = info.getEndpointsList().stream()
                    .filter(endpoint -> endpoint.getProtocol().equals("bookie-rpc"))
                    .map(endpoint -> new Endpoint(endpoint.getHost(), endpoint.getPort()))
                    .findFirst();
            return advertised.isPresent() || !name.contains(":") ? advertised : Optional.of(Endpoint.parse(name));
        } catch (RuntimeException e) {
            return Optional.empty(); // unknown format version
        }
    }

    /**
     * Sets the weight of a node until its next restart.
     *
     * @param weight the new weight; 0 moves all partitions to other nodes
     * @return false if the node does not exist
     */
    public boolean setWeight(String id, int weight) throws InterruptedException {
        Optional<String> found = data(RegistryPaths.node(id));
        if (found.isEmpty()) {
            return false;
        }
        NodeInfo node = NodeInfo.fromJson(new JsonObject(found.get())).withWeight(weight);
        return set(RegistryPaths.node(id), node.toJson().toBuffer().getBytes());
    }

    /**
     * Acquires the lock that lets one machine stop at a time. It is held until this connection closes or expires.
     *
     * @return false if the lock is already held
     */
    public boolean tryLockMaintenance() throws InterruptedException {
        try {
            client.create(RegistryPaths.MAINTENANCE, NO_DATA, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
            return true;
        } catch (KeeperException.NodeExistsException e) {
            return false;
        } catch (KeeperException e) {
            throw toClusterException(RegistryPaths.MAINTENANCE, e);
        }
    }

    private Map<String, String> children(String parent) throws InterruptedException {
        Map<String, String> texts = new TreeMap<>();
        List<String> names = childNames(parent);
        try {
            // One request, because there can be a thousand children. A child that was just deleted yields an error
            // result.
            List<OpResult> results = names.isEmpty()
                    ? List.of()
                    : client.multi(names.stream()
                            .map(name -> Op.getData(parent + "/" + name))
                            .toList());
            for (int i = 0; i < results.size(); i++) {
                if (results.get(i) instanceof OpResult.GetDataResult found) {
                    texts.put(names.get(i), new String(found.getData(), StandardCharsets.UTF_8));
                }
            }
        } catch (KeeperException e) {
            throw toClusterException(parent, e);
        }
        return texts;
    }

    /**
     * Returns the child names of a znode, or an empty list if it does not exist. Children may be deleted before they
     * are read.
     */
    private List<String> childNames(String parent) throws InterruptedException {
        try {
            return client.getChildren(parent, false).stream().sorted().toList();
        } catch (KeeperException.NoNodeException e) {
            return List.of();
        } catch (KeeperException e) {
            throw toClusterException(parent, e);
        }
    }

    private Optional<String> data(String path) throws InterruptedException {
        return data(path, new Stat());
    }

    private Optional<String> data(String path, Stat stat) throws InterruptedException {
        return bytes(path, stat).map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /** @param stat populated if the znode exists */
    private Optional<byte[]> bytes(String path, Stat stat) throws InterruptedException {
        try {
            return Optional.of(client.getData(path, false, stat));
        } catch (KeeperException.NoNodeException e) {
            return Optional.empty();
        } catch (KeeperException e) {
            throw toClusterException(path, e);
        }
    }

    private void create(String path, byte[] data) throws InterruptedException {
        try {
            client.create(path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        } catch (KeeperException.NodeExistsException e) {
            return; // already created
        } catch (KeeperException e) {
            throw toClusterException(path, e);
        }
    }

    private boolean set(String path, byte[] data) throws InterruptedException {
        try {
            client.setData(path, data, -1);
            return true;
        } catch (KeeperException.NoNodeException e) {
            return false;
        } catch (KeeperException e) {
            throw toClusterException(path, e);
        }
    }

    private ClusterException toClusterException(String path, KeeperException cause) {
        return new ClusterException(
                "ZooKeeper at " + servers + " returned " + cause.code() + " for " + path + "; retry the operation",
                cause);
    }

    @Override
    public void close() {
        try {
            if (ownsClient) {
                client.close();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
