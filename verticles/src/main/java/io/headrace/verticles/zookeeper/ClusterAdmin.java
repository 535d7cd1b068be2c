/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.verticles.cluster.ClusterFacts;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.NodeReport;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.net.Endpoint;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.proto.BookieServiceInfoFormat;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.Stat;

/**
 * Reads and changes what ZooKeeper holds about a cluster, for the command line and for nodes that start. All calls
 * block until ZooKeeper answers, and throw {@link ClusterException} if it does not.
 */
public final class ClusterAdmin implements AutoCloseable {
    private static final byte[] NOTHING = {};

    /** Where running bookies are registered. */
    private static final String BOOKIES = "/ledgers/available";

    private static final String READ_ONLY = "readonly";

    /** Where all bookies are listed, running or not, until somebody removes them. */
    private static final String KNOWN_BOOKIES = "/ledgers/cookies";

    private final String servers;
    private final ZooKeeper client;

    private ClusterAdmin(String servers, ZooKeeper client) {
        this.servers = servers;
        this.client = client;
    }

    /**
     * Connects.
     *
     * @param servers as {@code host:port,host:port}
     * @param millis how long to wait for one of them
     */
    public static ClusterAdmin connect(String servers, int millis) throws InterruptedException {
        CountDownLatch connected = new CountDownLatch(1);
        ZooKeeper client;
        try {
            client = new ZooKeeper(servers, millis, event -> {
                if (event.getState() == KeeperState.SyncConnected) {
                    connected.countDown();
                }
            });
        } catch (IOException | IllegalArgumentException e) {
            throw new ClusterException("cannot connect to ZooKeeper at " + servers + ": " + e.getMessage(), e);
        }
        ClusterAdmin admin = new ClusterAdmin(servers, client);
        if (!connected.await(millis, TimeUnit.MILLISECONDS)) {
            admin.close();
            throw new ClusterException(
                    "no ZooKeeper answers at " + servers + " within " + millis
                            + " ms: is it running, and is that its address? " + aboutCertificates(),
                    null);
        }
        return admin;
    }

    /** A server that encrypts does not tell others why it hangs up, nor the other way round. */
    private static String aboutCertificates() {
        return Boolean.getBoolean(ZKClientConfig.SECURE_CLIENT)
                ? "Has it a certificate for that address, of the same authority as this process?"
                : "If the cluster has access control, this process needs a certificate, too";
    }

    /** What has been decided for the cluster; empty if no node has started yet. */
    public Optional<ClusterFacts> facts() throws InterruptedException {
        return data(Paths.FACTS).map(text -> {
            try {
                return ClusterFacts.fromJson(new JsonObject(text));
            } catch (IllegalArgumentException | DecodeException e) {
                throw new ClusterException(Paths.FACTS + " in ZooKeeper cannot be read: " + e.getMessage(), e);
            }
        });
    }

    /** Returns what has been decided for the cluster; if nothing has, decides on {@code proposed}. */
    public ClusterFacts factsOr(ClusterFacts proposed) throws InterruptedException {
        create(Paths.ROOT, NOTHING);
        create(Paths.FACTS, proposed.toJson().toBuffer().getBytes());
        return facts().orElseThrow();
    }

    /** Replaces the facts, which a node may have created when it found an empty ZooKeeper. Only for a rebuild. */
    public void replaceFacts(ClusterFacts facts) throws InterruptedException {
        factsOr(facts);
        set(Paths.FACTS, facts.toJson().toBuffer().getBytes());
    }

    /**
     * Makes sure that a node has the same long-term storage as the first one.
     *
     * @param identity of the storage that it has
     * @throws ClusterException if it is another one
     */
    public void verifyStorage(String identity) throws InterruptedException {
        create(Paths.ROOT, NOTHING);
        create(Paths.STORAGE, identity.getBytes(StandardCharsets.UTF_8));
        String shared = data(Paths.STORAGE).orElseThrow();
        if (!shared.equals(identity)) {
            throw new ClusterException(
                    "this node has another long-term storage than its cluster: here it is " + identity + ", and "
                            + Paths.STORAGE + " in ZooKeeper says " + shared
                            + ": mount the directory that all nodes share, or give the address that the others have",
                    null);
        }
    }

    /** The live nodes, and the owner of each partition. */
    public ClusterView view() throws InterruptedException {
        Map<String, NodeInfo> nodes = new TreeMap<>();
        for (String text : children(Paths.NODES).values()) {
            NodeInfo node = NodeInfo.fromJson(new JsonObject(text));
            nodes.put(node.id(), node);
        }
        return new ClusterView(0, nodes, children(Paths.OWNERS));
    }

    /**
     * What a node has noticed.
     *
     * @param aheadMillis how far its clock is ahead of ZooKeeper's; negative if it is behind
     * @param writtenMillis when the report was written, by ZooKeeper's clock
     */
    public record Noticed(
            long aheadMillis, Map<String, String> unreachable, List<ReportedProblem> problems, long writtenMillis) {}

    /** What the live nodes have noticed, by their ids. */
    public Map<String, Noticed> reports() throws InterruptedException {
        Map<String, Noticed> noticed = new TreeMap<>();
        try {
            for (String id : names(Paths.REPORTS)) {
                Stat stat = new Stat();
                Optional<String> text = data(Paths.report(id), stat);
                if (text.isPresent()) {
                    NodeReport report = NodeReport.fromJson(new JsonObject(text.get()));
                    noticed.put(
                            id,
                            new Noticed(
                                    report.clockMillis() - stat.getMtime(),
                                    report.unreachable(),
                                    report.problems(),
                                    stat.getMtime()));
                }
            }
        } catch (IllegalArgumentException | DecodeException e) {
            throw new ClusterException(Paths.REPORTS + " in ZooKeeper cannot be read: " + e.getMessage(), e);
        }
        return noticed;
    }

    /**
     * A running bookie.
     *
     * @param address the one that it publishes; empty if it publishes none
     * @param isReadOnly whether it takes no data, for lack of room perhaps
     */
    public record Bookie(String name, Optional<Endpoint> address, boolean isReadOnly) {}

    /** The running bookies. */
    public List<Bookie> bookies() throws InterruptedException {
        List<Bookie> bookies = new ArrayList<>();
        addBookies(BOOKIES, false, bookies);
        addBookies(BOOKIES + "/" + READ_ONLY, true, bookies);
        return bookies;
    }

    /** Names of listed bookies that are not running. */
    public List<String> missingBookies() throws InterruptedException {
        Set<String> missing = new TreeSet<>(children(KNOWN_BOOKIES).keySet());
        bookies().forEach(bookie -> missing.remove(bookie.name()));
        return List.copyOf(missing);
    }

    private void addBookies(String parent, boolean areReadOnly, List<Bookie> to) throws InterruptedException {
        for (String name : names(parent)) {
            if (!name.equals(READ_ONLY)) {
                bytes(parent + "/" + name, new Stat())
                        .ifPresent(data -> to.add(new Bookie(name, addressOf(name, data), areReadOnly)));
            }
        }
    }

    /** Returns the published address. A bookie without a name of its own is named by its address. */
    private static Optional<Endpoint> addressOf(String name, byte[] data) {
        try {
            BookieServiceInfoFormat info = new BookieServiceInfoFormat();
            info.parseFrom(data);
            Optional<Endpoint> said = info.getEndpointsList().stream()
                    .filter(endpoint -> endpoint.getProtocol().equals("bookie-rpc"))
                    .map(endpoint -> new Endpoint(endpoint.getHost(), endpoint.getPort()))
                    .findFirst();
            return said.isPresent() || !name.contains(":") ? said : Optional.of(Endpoint.parse(name));
        } catch (RuntimeException e) {
            return Optional.empty(); // of a version that is not known here
        }
    }

    /**
     * Changes the weight of a node until its next restart.
     *
     * @param weight 0 to move all its partitions to other nodes
     * @return false if there is no such node
     */
    public boolean weigh(String id, int weight) throws InterruptedException {
        Optional<String> found = data(Paths.node(id));
        if (found.isEmpty()) {
            return false;
        }
        NodeInfo node = NodeInfo.fromJson(new JsonObject(found.get())).weighing(weight);
        return set(Paths.node(id), node.toJson().toBuffer().getBytes());
    }

    private Map<String, String> children(String parent) throws InterruptedException {
        Map<String, String> texts = new TreeMap<>();
        for (String child : names(parent)) {
            data(parent + "/" + child).ifPresent(text -> texts.put(child, text));
        }
        return texts;
    }

    /** Names of the children of a ZooKeeper node; none if it does not exist. Each may be gone when it is read. */
    private List<String> names(String parent) throws InterruptedException {
        try {
            return client.getChildren(parent, false).stream().sorted().toList();
        } catch (KeeperException.NoNodeException e) {
            return List.of();
        } catch (KeeperException e) {
            throw failed(parent, e);
        }
    }

    private Optional<String> data(String path) throws InterruptedException {
        return data(path, new Stat());
    }

    private Optional<String> data(String path, Stat stat) throws InterruptedException {
        return bytes(path, stat).map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /** @param stat filled in if the ZooKeeper node exists */
    private Optional<byte[]> bytes(String path, Stat stat) throws InterruptedException {
        try {
            return Optional.of(client.getData(path, false, stat));
        } catch (KeeperException.NoNodeException e) {
            return Optional.empty();
        } catch (KeeperException e) {
            throw failed(path, e);
        }
    }

    private void create(String path, byte[] data) throws InterruptedException {
        try {
            client.create(path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        } catch (KeeperException.NodeExistsException e) {
            return; // as it should be
        } catch (KeeperException e) {
            throw failed(path, e);
        }
    }

    private boolean set(String path, byte[] data) throws InterruptedException {
        try {
            client.setData(path, data, -1);
            return true;
        } catch (KeeperException.NoNodeException e) {
            return false;
        } catch (KeeperException e) {
            throw failed(path, e);
        }
    }

    private ClusterException failed(String path, KeeperException cause) {
        return new ClusterException(
                "ZooKeeper at " + servers + " says " + cause.code() + " about " + path + ": try again", cause);
    }

    @Override
    public void close() {
        try {
            client.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
