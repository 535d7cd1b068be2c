/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.BookieOptions;
import io.headrace.persistence.ensemble.TestZooKeeper;
import io.headrace.server.Server;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.ServerTiming;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.process.ClusterSpec;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;

/** Three zones in this process, each with a node and a bookie, and counters for everything that AWS bills by use. */
final class MeteredCluster implements AutoCloseable {
    private static final List<String> ZONES = List.of("a", "b", "c");
    private static final Pattern LOGGED =
            Pattern.compile("headrace_log_appended_bytes_total\\{partition=\"(.*)\"} (.*)");

    private final CountingS3Server s3 = new CountingS3Server();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final TestZooKeeper zooKeeper;
    private final List<BookieMember> bookies = new ArrayList<>();
    private final List<Server<ServerAddresses>> nodes;

    MeteredCluster(Path directory, ClusterSpec spec, InstantSource clock) throws IOException, InterruptedException {
        zooKeeper = TestZooKeeper.start(directory.resolve("zookeeper"));
        InetAddress host = InetAddress.getLoopbackAddress();
        for (String zone : ZONES) {
            BookieOptions options = new BookieOptions(
                    directory.resolve("bookie-" + zone),
                    zooKeeper.connectString(),
                    host,
                    host.getHostAddress(),
                    0,
                    Optional.empty(),
                    BookieOptions.DEFAULT_TIMEOUT,
                    Optional.of(zone));
            bookies.add(BookieMember.start(options, System.err::println));
        }
        nodes = ZONES.stream()
                .map(zone -> spec.with("zone", zone)
                        .with("tier2", s3.address())
                        .nodeSettings("node-" + zone, directory, zooKeeper.connectString()))
                .map(options ->
                        Settings.resolve(options, Map.of(), null).withTiming(ServerTiming.DEFAULT.withClock(clock)))
                .map(node -> ClusterNode.start(node, new ClusterNode.Colocation(Optional.empty(), 0, true)))
                .toList();
    }

    URI controller() {
        return URI.create("tcp://" + nodes.get(0).addresses().controller());
    }

    private String get(Server<ServerAddresses> node, String path) throws IOException, InterruptedException {
        URI url = URI.create("http://" + node.addresses().http() + path);
        return http.send(HttpRequest.newBuilder(url).build(), HttpResponse.BodyHandlers.ofString())
                .body();
    }

    /** Returns the bytes that are not yet in the bucket. */
    long backlogBytes() throws IOException, InterruptedException {
        long bytes = 0;
        for (Server<ServerAddresses> node : nodes) {
            bytes += new JsonObject(get(node, "/health"))
                    .getJsonObject("longTermStorage")
                    .getLong("waitingBytes");
        }
        return bytes;
    }

    /** Returns the totals so far, such as {@code chunks.PUT} and {@code checkpoints.uploadedBytes}. */
    Map<String, Long> counters() {
        Map<String, Long> totals = new TreeMap<>();
        s3.requests()
                .forEach(request -> totals.merge(
                        purpose(request) + "." + request.substring(0, request.indexOf(' ')), 1L, Long::sum));
        s3.uploads().forEach((key, bytes) -> totals.merge(purpose(key) + ".uploadedBytes", bytes, Long::sum));
        s3.objects()
                .forEach((key, object) -> totals.merge(purpose(key) + ".storedBytes", (long) object.length, Long::sum));
        bookies.forEach(bookie -> totals.merge("bookies.bytes", bookie.report().addedBytes(), Long::sum));
        bookies.forEach(
                bookie -> totals.merge("bookies.entries", bookie.report().addedEntries(), Long::sum));
        return totals;
    }

    private static String purpose(String key) {
        if (!key.contains("segments-") && !key.contains("streams-")) {
            return "claims";
        }
        return key.contains("/checkpoints/") ? "checkpoints" : "chunks";
    }

    /** Returns the replicas outside the owner's zone in each partition's current ledger, weighted by the logged bytes. */
    double zoneCrossings() throws Exception {
        List<LedgerMetadata> ledgers;
        try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(LogOptions.of(zooKeeper.connectString()))) {
            ledgers = metadata.ledgers();
        }
        double logged = 0;
        double crossed = 0;
        for (int zone = 0; zone < ZONES.size(); zone++) {
            BookieId local = BookieId.parse(bookies.get(zone).report().id());
            for (Matcher log = LOGGED.matcher(get(nodes.get(zone), "/metrics")); log.find(); ) {
                double bytes = Double.parseDouble(log.group(2));
                List<BookieId> ensemble = currentEnsemble(ledgers, log.group(1));
                logged += bytes;
                crossed += bytes * (ensemble.size() - Collections.frequency(ensemble, local));
            }
        }
        return crossed / logged;
    }

    private static List<BookieId> currentEnsemble(List<LedgerMetadata> ledgers, String partition) {
        byte[] name = partition.getBytes(StandardCharsets.UTF_8);
        return ledgers.stream()
                .filter(ledger ->
                        ledger.getCustomMetadata().values().stream().anyMatch(value -> Arrays.equals(value, name)))
                .max(Comparator.comparingLong(LedgerMetadata::getLedgerId))
                .orElseThrow()
                .getAllEnsembles()
                .lastEntry()
                .getValue();
    }

    @Override
    public void close() {
        nodes.forEach(Server::stop);
        bookies.forEach(BookieMember::close);
        zooKeeper.close();
        s3.close();
    }
}
