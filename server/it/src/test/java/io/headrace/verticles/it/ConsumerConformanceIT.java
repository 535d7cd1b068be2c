/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.StreamSegment;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.testkit.oidc.OpenIdProvider;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.verticles.it.ExampleConsumers.Kind;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.observers.TestObserver;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Subjects every kind of consumer to the same routine events on a secured cluster, with default options and only
 * {@code READ} on its group and stream. After each event, its table must hold the last price of every product.
 */
@Tag("long")
final class ConsumerConformanceIT {
    private static final StreamName PRICES = StreamName.of("shop/prices");
    private static final int VERSIONS = 4;
    private static final int PRODUCTS_PER_BATCH = 5;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Map<Kind, Queue<AutoCloseable>> members = new EnumMap<>(Kind.class);
    private final Map<String, String> expected = new ConcurrentHashMap<>();

    @TempDir
    Path temporary;

    private ProcessCluster cluster;
    private HeadraceClient operator;
    private ExampleConsumers consumers;

    @BeforeEach
    void start() throws Exception {
        OpenIdProvider provider = closeLater(new OpenIdProvider("key"));
        cluster =
                closeLater(ProcessCluster.start(spec(provider), ClusterLayout.sharedStorage(2), temporary, temporary));
        List<ReadyLine> nodes =
                cluster.nodes().stream().map(ServerProcess::awaitReady).toList();
        ClientOptions options = ClientOptions.of(nodes.stream()
                        .map(node -> URI.create(node.controller()))
                        .toArray(URI[]::new))
                .withTrust(Path.of(nodes.get(0).field("trust")));
        String token = token(provider, "operator");
        operator = closeLater(HeadraceClient.connect(options.withCredentials(Credentials.accessToken(() -> token))));
        consumers = new ExampleConsumers(
                temporary.resolve("examples"),
                options,
                nodes.stream().map(node -> "https://" + node.http()).toList(),
                token(provider, "member"));
        resources.push(consumers::close);

        operator.administration().createScope("shop").blockingGet();
        operator.administration()
                .createStream(PRICES, StreamConfiguration.fixed(2).withFormat(StreamFormat.RECORDS))
                .blockingGet();
        for (Kind kind : Kind.available()) {
            operator.readerGroups("shop")
                    .create(kind.group(), ReaderGroupConfiguration.of(PRICES))
                    .blockingGet();
            members.put(kind, new ArrayDeque<>(List.of(consumers.deploy(kind))));
        }
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void keepsTablesCorrect() throws Throwable {
        withoutRepeats(
                "the start",
                () -> consumers.tables.forEach((kind, table) -> eventually(
                        "overlapping calls of " + kind, () -> kind == Kind.WORKER || table.maxInProgress.get() > 1)));
        assertThat(consumers.tables.get(Kind.WORKER).maxInProgress)
                .as("concurrent calls of a worker")
                .hasValue(1);

        withoutRepeats("a rolling deployment", () -> {
            addMembers();
            for (Kind kind : Kind.available()) {
                members.get(kind).remove().close();
            }
            awaitMembers();
            addMembers();
        });
        withoutRepeats("handler failures", () -> failUpserts(0.3));
        withoutRepeats("a database outage", () -> failUpserts(1));
        withoutRepeats("scaling", () -> {
            scale(5);
            awaitProgress();
            scale(2);
        });
        withoutRepeats("a reset that keeps the position", () -> reset(Set.of(PRICES)));

        withoutRepeats(
                "a failing event",
                () -> withFailingEvent(() -> {
                    scale(5);
                    awaitProgress();
                    for (Kind kind : Kind.available()) {
                        members.get(kind).remove().close();
                    }
                    awaitProgress();
                    reset(Set.of(PRICES));
                    awaitProgress();
                    scale(2);
                }));
        duringWrites("a reset to the start", () -> {
            consumers.tables.values().forEach(table -> table.rows.clear());
            reset(Set.of());
        });
        duringWrites("a failover", () -> cluster.nodes().get(0).kill());
    }

    private void withoutRepeats(String description, Executable event) throws Throwable {
        duringWrites(description, event);
        consumers.tables.forEach((kind, table) -> assertThat(table.upserts)
                .as("upserts of %s after %s", kind, description)
                .hasValue(VERSIONS * expected.size()));
    }

    private void duringWrites(String description, Executable event) throws Throwable {
        AtomicBoolean isOver = new AtomicBoolean();
        EventWriter<String> writer = operator.writer(PRICES, Serializers.utf8());
        TestObserver<Void> writing = Single.defer(() -> writer.writeBatch(nextBatch()))
                .ignoreElement()
                .delay(250, TimeUnit.MILLISECONDS)
                .repeatUntil(isOver::get)
                .andThen(writer.close())
                .test();
        awaitProgress();
        event.execute();
        awaitProgress();
        isOver.set(true);
        writing.await().assertComplete();

        consumers.tables.forEach((kind, table) -> {
            String subject = kind + " after " + description;
            eventually(
                    subject,
                    () -> group(kind).lag().blockingGet().get(PRICES.toString()).bytes() == 0
                            && table.inProgress.get() == 0);
            // A comparison of the maps would bury the wrong rows among hundreds of others.
            assertThat(expected.keySet().stream()
                            .filter(product -> !expected.get(product).equals(table.rows.get(product)))
                            .map(product -> product + "=" + table.rows.get(product)))
                    .as("wrong rows of %s", subject)
                    .isEmpty();
            assertThat(table.rows).as(subject).hasSameSizeAs(expected);
        });
    }

    /** A product gets all its prices at once, so no later event repairs an update that arrived out of order. */
    private List<StreamRecord<String>> nextBatch() {
        List<StreamRecord<String>> batch = new ArrayList<>();
        for (int i = 0; i < PRODUCTS_PER_BATCH; i++) {
            String product = "p" + expected.size();
            for (int version = 1; version <= VERSIONS; version++) {
                expected.put(product, Integer.toString(version));
                batch.add(StreamRecord.of(expected.get(product)).withKey(product));
            }
        }
        return batch;
    }

    /** Waits until every table has a product that does not exist yet. */
    private void awaitProgress() {
        String product = "p" + expected.size();
        consumers.tables.forEach(
                (kind, table) -> eventually("progress of " + kind, () -> table.rows.containsKey(product)));
    }

    private void addMembers() throws Exception {
        for (Kind kind : Kind.available()) {
            members.get(kind).add(consumers.deploy(kind));
        }
        awaitMembers();
    }

    private void awaitMembers() {
        members.forEach((kind, deployed) -> eventually("members of " + kind, () -> {
            var shares = group(kind).describe().blockingGet().assignments().values();
            // All HTTP workers share one member.
            int count = kind == Kind.HTTP ? 1 : deployed.size();
            return shares.size() == count && shares.stream().noneMatch(Set::isEmpty);
        }));
    }

    /** Lasts until the members have had enough failures to slow down. */
    private void failUpserts(double rate) {
        for (PriceTable table : consumers.tables.values()) {
            table.failures.set(0);
            table.failureRate = rate;
        }
        for (PriceTable table : consumers.tables.values()) {
            eventually(() -> table.failures.get() > 50);
            table.failureRate = 0;
        }
    }

    /** Rejects the next product during an operation, after which the later products must still arrive. */
    private void withFailingEvent(Executable operation) throws Throwable {
        String product = "p" + (expected.size() + 2 * PRODUCTS_PER_BATCH);
        consumers.tables.values().forEach(table -> {
            table.failures.set(0);
            table.rejectedKey = product;
        });
        consumers.tables.values().forEach(table -> eventually(() -> table.failures.get() > 0));
        operation.execute();
        awaitProgress();
        consumers.tables.values().forEach(table -> {
            assertThat(table.rows).doesNotContainKey(product);
            table.rejectedKey = "";
        });
    }

    private void scale(int count) {
        Set<Long> current = operator.administration().currentSegments(PRICES).blockingGet().stream()
                .map(StreamSegment::id)
                .collect(Collectors.toSet());
        List<KeyRange> ranges = IntStream.range(0, count)
                .mapToObj(i -> new KeyRange((double) i / count, (i + 1.0) / count))
                .toList();
        operator.administration().scale(PRICES, current, ranges).blockingAwait();
    }

    private void reset(Set<StreamName> unmoved) {
        Flowable.fromIterable(Kind.available())
                .flatMapCompletable(kind -> group(kind).reset(ReaderGroupConfiguration.of(PRICES), unmoved))
                .blockingAwait();
    }

    private ReaderGroup group(Kind kind) {
        return operator.readerGroups("shop").group(kind.group());
    }

    private static String token(OpenIdProvider provider, String role) {
        return provider.sign(OpenIdProvider.claims(role, role, Duration.ofHours(1)));
    }

    private ClusterSpec spec(OpenIdProvider provider) throws Exception {
        String groups = Kind.available().stream()
                .map(kind -> ";prn::/scope:shop/reader-group:" + kind.group() + ",READ")
                .collect(Collectors.joining());
        Path rules = Files.write(
                temporary.resolve("rules"),
                List.of(
                        "role=operator:prn::*,READ_UPDATE",
                        "role=member:prn::/scope:shop/stream:prices,READ" + groups));
        Path certificate = ClusterSecurity.prepare(temporary.resolve("security"), List.of("127.0.0.1"));
        return ClusterSpec.defaults()
                .withPartitions(4, 1)
                .withQuorums("1/1/1")
                .with("security", "on")
                .with("cluster-certificate", certificate.toString())
                .with("oidc-issuer", OpenIdProvider.ISSUER)
                .with("oidc-audience", OpenIdProvider.AUDIENCE)
                .with("oidc-keys", provider.jwksUrl())
                .with("oidc-rules", rules.toString());
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }
}
