/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.waiting.Eventually.eventually;

import io.headrace.verticles.cluster.ReportedProblem;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Polls {@code /health} on all nodes. */
final class HealthProbe {
    private static final long POLL_MILLIS = 1_000;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<URI> nodes;

    HealthProbe(List<URI> nodes) {
        this.nodes = nodes;
    }

    void awaitProblem(String kind) throws InterruptedException {
        await(kind, problems -> contains(problems, kind));
    }

    boolean reports(String kind) throws InterruptedException {
        return contains(problems(), kind);
    }

    private static boolean contains(List<ReportedProblem> problems, String kind) {
        return problems.stream().anyMatch(problem -> problem.kind().equals(kind));
    }

    private void await(String expected, Predicate<List<ReportedProblem>> condition) throws InterruptedException {
        long start = System.nanoTime();
        for (List<ReportedProblem> problems = problems(); !condition.test(problems); problems = problems()) {
            if (System.nanoTime() - start > HANG_NANOS) {
                throw new AssertionError("expected " + expected + ", but the nodes report " + problems);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    private List<ReportedProblem> problems() throws InterruptedException {
        List<ReportedProblem> problems = new ArrayList<>();
        for (URI node : nodes) {
            try {
                problems.addAll(ReportedProblem.fromJson(get(node).getJsonArray("problems")));
            } catch (IOException e) {
                problems.add(new ReportedProblem("unreachable", node.toString(), e.toString(), ""));
            }
        }
        return problems;
    }

    /** Waits until each node that uses Hazelcast sees all other nodes in its cluster, or until none does. */
    void awaitHazelcast(boolean isComplete) {
        for (URI node : nodes) {
            eventually("the Hazelcast cluster of " + node + " is " + (isComplete ? "complete" : "split"), () -> {
                JsonObject hazelcast = get(node).getJsonObject("cluster").getJsonObject("hazelcast");
                if (hazelcast == null || hazelcast.getJsonArray("missingNodes").isEmpty() == isComplete) {
                    return true;
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
                return false;
            });
        }
    }

    /** Returns whether all segment data has moved to long-term storage. */
    boolean isLogEmpty() throws IOException, InterruptedException {
        for (URI node : nodes) {
            if (get(node).getJsonObject("longTermStorage").getLong("logBytes") > 0) {
                return false;
            }
        }
        return true;
    }

    /** Returns how often a node has read segment data from long-term storage. */
    long countStorageReads(URI node) throws IOException, InterruptedException {
        return http.send(HttpRequest.newBuilder(node.resolve("/metrics")).build(), HttpResponse.BodyHandlers.ofLines())
                .body()
                .filter(line -> line.startsWith("headrace_storage_cache_misses"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    /** Returns the health report of a node. */
    JsonObject get(URI node) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(node.resolve("/health"))
                .timeout(Duration.ofMinutes(1))
                .build();
        return new JsonObject(
                http.send(request, HttpResponse.BodyHandlers.ofString()).body());
    }
}
