/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.server.ports.ServerAddresses;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;

/** Counts everything that AWS bills by use, for a cluster with a node and a bookie in each zone. */
final class UsageMeter {
    private static final Pattern LOGGED =
            Pattern.compile("headrace_log_appended_bytes_total\\{partition=\"(.*)\"} (.*)");

    private final InProcessCluster cluster;
    private final CountingS3Server s3;
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    UsageMeter(InProcessCluster cluster, CountingS3Server s3) {
        this.cluster = cluster;
        this.s3 = s3;
    }

    private String get(ServerAddresses node, String path) throws IOException, InterruptedException {
        URI url = URI.create("http://" + node.http() + path);
        return http.send(HttpRequest.newBuilder(url).build(), HttpResponse.BodyHandlers.ofString())
                .body();
    }

    /** Returns the bytes that are not yet in the bucket. */
    long backlogBytes() throws IOException, InterruptedException {
        long bytes = 0;
        for (ServerAddresses node : cluster.nodes()) {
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
        cluster.bookies()
                .forEach(bookie -> totals.merge("bookies.bytes", bookie.report().addedBytes(), Long::sum));
        cluster.bookies()
                .forEach(bookie ->
                        totals.merge("bookies.entries", bookie.report().addedEntries(), Long::sum));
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
        try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(LogOptions.of(cluster.zooKeeper()))) {
            ledgers = metadata.ledgers();
        }
        double logged = 0;
        double crossed = 0;
        for (int zone = 0; zone < cluster.nodes().size(); zone++) {
            BookieId local = BookieId.parse(cluster.bookies().get(zone).report().id());
            for (Matcher log = LOGGED.matcher(get(cluster.nodes().get(zone), "/metrics")); log.find(); ) {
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
}
