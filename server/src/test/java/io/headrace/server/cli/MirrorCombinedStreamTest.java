/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.mirror.Mirror;
import io.headrace.mirror.MirrorEndpoints;
import io.headrace.mirror.MirrorListener;
import io.headrace.mirror.MirrorSelection;
import io.headrace.mirror.endpoint.ByteRange;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.server.TestServer;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that scope settings and combined streams survive a mirror or backup, and that differences are reported. */
@Tag("long")
final class MirrorCombinedStreamTest extends CommandTest {
    private final URI archive = data.resolve(scope).toUri();
    private final String backup = "mirror --from " + server.controller() + " --to " + archive + " " + scope;
    private final String restore = " --from " + archive + " --to " + server.controller() + " " + scope;

    private void combine() {
        ok("scope create " + scope);
        ok("scope update " + scope + " --combined-stream all --combined-segments 3 --max-streams 50");
    }

    private void write(String stream, String value) {
        ok(value + "\n", "write", scope + "/" + stream);
    }

    private void deleteStream(String stream) {
        ok("stream seal " + scope + "/" + stream);
        ok("stream delete " + scope + "/" + stream);
    }

    private List<String> copies() {
        return ok("read " + scope + "/all").out().lines().toList();
    }

    @Test
    void combinesAppendsAfterRestore() {
        combine();
        IntStream.range(0, 8).forEach(order -> write("order-" + order, "old-" + order));
        ok("reader-group create " + scope + "/totals " + scope + "/all");
        JsonObject settings = ok("scope describe -o json " + scope).json();
        ok(backup);
        ok("scope delete --recursive " + scope);

        ok("mirror" + restore);
        assertThat(fails("stream create " + scope + "/stray")).contains("is mirrored");
        assertThat(run("x\n", "write", scope + "/stray").exitCode()).isOne();
        assertThat(ok("mirror release --quiet 1ms" + restore).err()).doesNotContain("combined");

        assertThat(ok("scope describe -o json " + scope).json()).isEqualTo(settings);
        IntStream.range(0, 10).forEach(order -> write("order-" + order, "new-" + order));
        assertThat(copies()).hasSize(18).doesNotHaveDuplicates();
        assertThat(ok("scope verify " + scope).err()).contains("agrees with its sources (18 events)");
        assertThat(run("x\n", "write", scope + "/all").err()).contains("receives only copies");
        ok(backup);
    }

    @Test
    void appliesSettingsOnlyWithRelease() {
        ok("scope create " + scope);
        ok("scope update " + scope + " --create-on-append");
        write("order", "1");
        ok(backup);
        ok("scope delete --recursive " + scope);
        ok("mirror" + restore);
        assertThat(run("2\n", "write", scope + "/other").exitCode()).isOne();

        ok("mirror release --source-lost" + restore);

        write("other", "2");
        assertThat(fails("scope verify " + scope)).contains("has no combined stream");
    }

    @Test
    void keepsCombinationInBackupOfUnreleasedCopy() {
        combine();
        write("order", "1");
        write("deleted", "1");
        deleteStream("deleted");
        ok(backup);
        ok("scope delete --recursive " + scope);
        ok("mirror" + restore);
        URI second = data.resolve(scope + "-second").toUri();
        ok("mirror --from " + server.controller() + " --to " + second + " " + scope);

        try (TestServer fresh = TestServer.in(data.resolve("fresh"))) {
            ok("mirror release --quiet 1ms --from " + second + " --to " + fresh.controller() + " " + scope);
            environment.put("HEADRACE_CONTROLLER", fresh.controller().getAuthority());
            write("order", "2");
            write("deleted", "2");

            // The recreated stream must not repeat the origins of its predecessor.
            assertThat(ok("scope verify " + scope).err()).contains("agrees with its sources (4 events)");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void keepsCombinationWhenReleaseSealsSource(int sources) {
        combine();
        IntStream.range(0, sources).forEach(order -> write("order-" + order, "1"));
        try (TestServer target = TestServer.in(data.resolve("sealing-" + sources))) {
            ok("mirror release --seal --from " + server.controller() + " --to " + target.controller() + " " + scope);
            environment.put("HEADRACE_CONTROLLER", target.controller().getAuthority());
            write("order-0", "2");

            assertThat(copies()).hasSize(sources + 1);
        }
    }

    @Test
    void repeatsWarningIfCombinedStreamWasNotCopied() {
        ok("scope create " + scope);
        MirrorEndpoints.Location location = new MirrorEndpoints.Location.Server(ClientOptions.of(server.controller()));
        try (MirrorEndpoints endpoints = MirrorEndpoints.open(null, location, UUID.randomUUID())) {
            ScopeConfiguration settings = ScopeConfiguration.defaults().withCombinedStream("all", 1);
            endpoints.awaitDone(() -> endpoints.target().configureScope(scope, settings));

            assertThat(endpoints.await(() -> endpoints.target().releaseScope(scope, false)))
                    .isFalse();
            assertThat(endpoints.await(() -> endpoints.target().releaseScope(scope, false)))
                    .isFalse();
        }
        createStream("ordinary", 1, "1");
    }

    @Test
    void followsScopeThatReplacesItsStreamsWithCombinedStream() throws InterruptedException {
        createStream("old", 1, "1");
        BlockingQueue<Mirror.Progress> passes = new LinkedBlockingQueue<>();
        try (TestServer target = TestServer.in(data.resolve("following"));
                MirrorEndpoints endpoints = connect(target, UUID.randomUUID())) {
            Mirror mirror = new Mirror(
                    endpoints.loop(),
                    endpoints.source(),
                    endpoints.target(),
                    new MirrorSelection(List.of(scope), List.of()),
                    new MirrorListener() {},
                    passes::add);
            endpoints.awaitDone(mirror::start);
            assertThat(passes.take().failures()).isEmpty();
            // Occupy the mirror's thread, so that it sees both changes at once.
            endpoints.awaitDone(() -> {
                CompletableFuture.runAsync(() -> {
                            deleteStream("old");
                            ok("scope update " + scope + " --combined-stream all");
                        })
                        .join();
                passes.clear();
                return Future.succeededFuture();
            });

            int count = 0;
            while (!endpoints
                    .await(() -> endpoints.target().contents().streams(scope).next())
                    .contains("all")) {
                assertThat(passes.poll(1, TimeUnit.MINUTES)).isNotNull();
                assertThat(++count).as("passes").isLessThan(20);
            }
            endpoints.awaitDone(() -> {
                mirror.stop();
                return Future.succeededFuture();
            });
        }
    }

    @Test
    void rejectsTargetScopeThatHasOtherStreams() {
        combine();
        write("order", "1");
        ok(backup);
        ok("scope delete --recursive " + scope);
        createStream("other", 1);

        assertThat(fails("mirror" + restore)).contains("would lack the events of the 1 streams");
    }

    @Test
    void reportsEventsThatDifferAfterInterruptedCopy() throws Exception {
        combine();
        List.of("ahead", "behind", "equal").forEach(stream -> write(stream, "1"));
        UUID id = UUID.randomUUID();
        try (TestServer standby = TestServer.in(data.resolve("standby"));
                MirrorEndpoints endpoints = connect(standby, id)) {
            String toStandby = " --from " + archive + " --to " + standby.controller() + " --id " + id + " " + scope;
            ok(backup);
            ok("mirror" + toStandby);
            write("behind", "2");
            write("lost", "1");
            copyNewEvents(endpoints, "all");
            write("ahead", "2");
            copyNewEvents(endpoints, "ahead");

            assertThat(ok("mirror release --source-lost" + toStandby).err().lines())
                    .anyMatch(line ->
                            line.matches(".* offsets 30 to 60 of .*/ahead/.* are missing in the combined stream"))
                    .anyMatch(
                            line -> line.matches(".* offsets 30 to 60 of .*/behind/.* are only in the combined stream"))
                    .anyMatch(line -> line.contains("deleted or lost: 1;"))
                    .noneMatch(line -> line.contains("/equal/"));

            environment.put("HEADRACE_CONTROLLER", standby.controller().getAuthority());
            List<JsonObject> before = run("scope verify -o json --all " + scope).jsonLines();
            List.of("ahead", "behind", "equal").forEach(stream -> write(stream, "3"));
            Outcome after = run("scope verify -o json --all " + scope);
            assertThat(after.exitCode()).isOne();
            assertThat(after.jsonLines()).hasSize(3).isEqualTo(before);
        }
    }

    @Test
    void acceptsDeletedSourcesAndTruncatedCopies() {
        combine();
        List.of("expired", "continued").forEach(stream -> write(stream, "1"));
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            Administration admin = client.administration();
            admin.truncate(admin.tail(new StreamName(scope, "all")).blockingGet())
                    .blockingAwait();
            List.of("continued", "sealed", "recreated").forEach(stream -> write(stream, "2"));
            admin.sealStream(new StreamName(scope, "sealed")).blockingAwait();
            admin.sealStream(new StreamName(scope, "recreated")).blockingAwait();
            admin.deleteStream(new StreamName(scope, "recreated"))
                    .ignoreElement()
                    .blockingAwait();
        }
        write("recreated", "3");

        assertThat(ok("scope verify " + scope).err())
                .contains("(4 events)", "deleted or lost: 1;", "has no copies of them: 1");
    }

    @Test
    void comparesSourcesWhoseSegmentOfCombinedStreamIsNotTruncated() {
        combine();
        StreamName all = new StreamName(scope, "all");
        List<String> sources = IntStream.range(0, 8).mapToObj(i -> "order-" + i).toList();
        sources.forEach(stream -> write(stream, "1"));
        try (HeadraceClient client = HeadraceClient.connect(server.controller());
                TestServer standby = TestServer.in(data.resolve("truncated"))) {
            Administration admin = client.administration();
            Map<Long, Long> cut = new HashMap<>(admin.tail(all).blockingGet().offsets());
            cut.put(Collections.max(cut.keySet()), 0L);
            admin.truncate(new StreamCut(all, cut)).blockingAwait();
            int expired = sources.size() - copies().size();
            assertThat(expired).isBetween(1, sources.size() - 1);
            assertThat(ok("scope verify " + scope).err()).contains("has no copies of them: " + expired);

            UUID id = UUID.randomUUID();
            String toStandby = " --from " + archive + " --to " + standby.controller() + " --id " + id + " " + scope;
            String retained = nameInLastSegment("new-");
            admin.createStreamOnAppend(new StreamName(scope, retained)).blockingAwait();
            ok(backup);
            ok("mirror" + toStandby);
            write(retained, "1");
            try (MirrorEndpoints endpoints = connect(standby, id)) {
                copyNewEvents(endpoints, retained);
            }

            assertThat(ok("mirror release --source-lost" + toStandby).err())
                    .containsPattern("offsets 0 to 30 of .*/" + retained + "/.* are missing in the combined stream")
                    .contains("has no copies of them: " + expired)
                    .doesNotContain("/order-");
        }
    }

    private static String nameInLastSegment(String prefix) {
        return Stream.iterate(0, i -> i + 1)
                .map(i -> prefix + i)
                .filter(name -> RoutingKeyHash.position(name) > 0.7)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void sealsSourcesOfFormerCombinedStreamAtRelease() {
        combine();
        write("old", "1");
        UUID id = UUID.randomUUID();
        try (TestServer standby = TestServer.in(data.resolve("recreated"));
                MirrorEndpoints endpoints = connect(standby, id)) {
            String toStandby = " --from " + archive + " --to " + standby.controller() + " --id " + id + " " + scope;
            ok(backup);
            ok("mirror" + toStandby);
            deleteStream("old");
            deleteStream("all");
            ok("scope update " + scope + " --combined-stream all --combined-segments 3");
            // The mirror replaces the combined stream, and loses its source before it deletes the other one.
            StreamName all = new StreamName(scope, "all");
            MirrorSource source = endpoints.source();
            endpoints.awaitDone(() -> endpoints.target().delete(all));
            StreamEpoch epoch = endpoints.await(() -> source.oldestEpoch(all));
            endpoints.awaitDone(() -> source.configuration(all)
                    .compose(settings -> endpoints.target().createStream(all, settings, List.of(epoch))));

            assertThat(ok("mirror release --source-lost" + toStandby).err())
                    .containsPattern("offsets 0 to 30 of .*/old/.* are missing in the combined stream");

            environment.put("HEADRACE_CONTROLLER", standby.controller().getAuthority());
            environment.put("HEADRACE_HTTP", standby.http().getAuthority());
            assertThat(ok("read " + scope + "/old").out()).isEqualTo("1\n");
            assertThat(run("2\n", "write", scope + "/old").err()).contains("sealed");
            ok("stream delete " + scope + "/old");
            write("old", "3");
            assertThat(ok("scope verify " + scope).err()).contains("agrees with its sources (1 events)");
        }
    }

    @Test
    void deletesRestoredSourcesOnceTheyStayEmpty() {
        combine();
        ok("scope update " + scope + " --delete-empty-after 1d");
        List.of("emptied", "kept").forEach(stream -> write(stream, "1"));
        ok(backup);
        ok("scope delete --recursive " + scope);
        ok("mirror release --quiet 1ms" + restore);
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            Administration admin = client.administration();
            StreamName emptied = new StreamName(scope, "emptied");
            admin.truncate(admin.tail(emptied).blockingGet()).blockingAwait();

            server.advanceClock(Duration.ofDays(2));

            eventually(() -> !admin.streamExists(emptied).blockingGet());
        }
        assertThat(ok("read " + scope + "/kept").out()).isEqualTo("1\n");
        assertThat(copies()).hasSize(2);
    }

    private static MirrorEndpoints connect(TestServer target, UUID id) {
        return MirrorEndpoints.open(
                new MirrorEndpoints.Location.Server(ClientOptions.of(server.controller())),
                new MirrorEndpoints.Location.Server(ClientOptions.of(target.controller())),
                id);
    }

    /** Copies a single stream, as a mirror does that loses its source in the middle of a pass. */
    private void copyNewEvents(MirrorEndpoints endpoints, String name) {
        StreamName stream = new StreamName(scope, name);
        MirrorSource source = endpoints.source();
        for (StreamSegment segment : endpoints.await(() -> source.currentSegments(stream))) {
            long id = segment.id();
            long from = endpoints
                    .await(() -> endpoints.target().contents().bounds(stream, id))
                    .orElseThrow()
                    .end();
            long to = endpoints
                    .await(() -> source.bounds(stream, id))
                    .orElseThrow()
                    .end();
            if (to > from) {
                assertThat(endpoints.await(() -> endpoints
                                .target()
                                .append(
                                        stream,
                                        new ByteRange(id, from, to),
                                        (offset, max) -> source.read(stream, id, offset, max))))
                        .isEqualTo(to);
            }
        }
    }
}
