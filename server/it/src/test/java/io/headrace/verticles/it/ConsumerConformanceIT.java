/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.DynamicContainer.dynamicContainer;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.Event;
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
import io.headrace.testkit.runner.TestTier;
import io.headrace.verticles.it.ExampleConsumers.Kind;
import io.reactivex.rxjava3.core.Completable;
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
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Subjects every kind of consumer to the same routine events on a secured cluster, with default options and only
 * {@code READ} on its group and stream. After each event, its table must hold the last price of every product, and
 * the stream must be unchanged. Each event occurs while one product keeps failing, and in the soak tier also
 * without that.
 */
@Tag("long")
@Tag("scaled")
final class ConsumerConformanceIT {
    private static final StreamName PRICES = StreamName.of("shop/prices");
    private static final int SEGMENTS = 2;
    private static final int VERSIONS = 4;
    private static final int PRODUCTS_PER_BATCH = 5;
    private static final int MAX_PRODUCTS_BEHIND = 60;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Map<Kind, Queue<AutoCloseable>> members = new EnumMap<>(Kind.class);
    private final Map<String, String> expected = new ConcurrentHashMap<>();

    /** The products that have been rejected. Their retries may still be waiting. */
    private final Set<String> delayed = new HashSet<>();

    private final List<StreamRecord<String>> written = new CopyOnWriteArrayList<>();
    private List<String> stored = List.of();
    private boolean hasFailed;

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
                .createStream(PRICES, StreamConfiguration.fixed(SEGMENTS).withFormat(StreamFormat.RECORDS))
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

    /** The scenarios build on each other. */
    @TestFactory
    Stream<DynamicNode> keepsTablesCorrect() {
        Map<String, Executable> scenarios = new LinkedHashMap<>();
        scenarios.put("a rolling deployment", () -> {
            addMembers();
            for (Kind kind : Kind.available()) {
                members.get(kind).remove().close();
            }
            awaitMembers();
        });
        scenarios.put("handler failures", () -> failUpserts(0.3));
        scenarios.put("a database outage", () -> failUpserts(1));
        scenarios.put("scaling", () -> {
            scale(5);
            awaitProgress();
            scale(SEGMENTS);
        });
        scenarios.put("a reset that keeps the position", () -> reset(Set.of(PRICES)));
        List<DynamicNode> tests = new ArrayList<>(List.of(scenario("the start", false, false, this::checkConcurrency)));
        for (boolean isFailing : TestTier.current() == TestTier.SOAK ? List.of(false, true) : List.of(true)) {
            scenarios.forEach((name, event) -> tests.add(scenario(name, isFailing, false, event)));
        }
        for (boolean isFailing : List.of(true, false)) {
            tests.add(scenario("a reset to the start", isFailing, true, () -> {
                consumers.tables.values().forEach(table -> table.rows.clear());
                reset(Set.of());
            }));
        }
        tests.add(
                scenario("a failover", true, true, () -> cluster.nodes().get(0).kill()));
        tests.add(scenario("a failover", false, true, () -> {
            cluster.restart(0);
            cluster.nodes().get(1).kill();
        }));
        return tests.stream();
    }

    private void checkConcurrency() throws Exception {
        consumers.tables.forEach((kind, table) ->
                eventually("overlapping calls of " + kind, () -> kind == Kind.WORKER || table.maxInProgress.get() > 1));
        assertThat(consumers.tables.get(Kind.WORKER).maxInProgress)
                .as("concurrent calls of a worker")
                .hasValue(1);
        addMembers();
    }

    private DynamicNode scenario(String name, boolean isFailing, boolean mayRepeat, Executable event) {
        String title = name + (isFailing ? " with a failing event" : "");
        List<DynamicNode> tests = new ArrayList<>();
        tests.add(step("all clients progress", () -> duringWrites(isFailing, event)));
        Kind.available().forEach(kind -> tests.add(step("table of " + kind, () -> checkTable(kind, title, mayRepeat))));
        tests.add(step("the stream is unchanged", this::checkStream));
        return dynamicContainer(title, tests);
    }

    private DynamicNode step(String name, Executable check) {
        return dynamicTest(name, () -> {
            assumeFalse(hasFailed, "an earlier step has failed");
            hasFailed = true;
            check.execute();
            hasFailed = false;
        });
    }

    private void duringWrites(boolean isFailing, Executable event) throws Throwable {
        String rejected = isFailing ? "p" + expected.size() : "";
        consumers.tables.values().forEach(table -> {
            table.failures.set(0);
            table.rejectedKey = rejected;
        });
        if (isFailing) {
            delayed.add(rejected);
        } else {
            delayed.clear();
        }
        AtomicBoolean isOver = new AtomicBoolean();
        EventWriter<String> writer = operator.writer(PRICES, Serializers.utf8());
        TestObserver<Void> writing = Single.defer(() -> writer.writeBatch(nextBatch()))
                .ignoreElement()
                .andThen(Completable.defer(() -> Completable.timer(pauseMillis(), TimeUnit.MILLISECONDS)))
                .repeatUntil(isOver::get)
                .andThen(writer.close())
                .test();
        consumers.tables.values().forEach(table -> eventually(() -> !isFailing || table.failures.get() > 0));
        awaitProgress();
        event.execute();
        awaitProgress();
        isOver.set(true);
        writing.await().assertComplete();
    }

    /** At a fixed rate, the backlog on a slow machine would grow with each scenario, and make the next one take longer. */
    private long pauseMillis() {
        boolean isBehind = consumers.tables.values().stream()
                .anyMatch(table -> expected.size() - table.rows.size() > MAX_PRODUCTS_BEHIND);
        return isBehind ? 3_000 : 250;
    }

    private void checkTable(Kind kind, String scenario, boolean mayRepeat) {
        PriceTable table = consumers.tables.get(kind);
        String subject = kind + " after " + scenario;
        // A failing event holds the group's position back.
        eventually(
                subject,
                () -> delayed.isEmpty() ? isIdle(kind) : wrongRows(table).isEmpty());
        assertThat(wrongRows(table)).as("wrong rows of %s", subject).isEmpty();
        assertThat(table.rows).doesNotContainKey(table.rejectedKey);
        if (!mayRepeat) {
            assertThat(table.upsertsByKey.entrySet().stream().filter(product -> product.getValue() > VERSIONS))
                    .as("repeats of %s", subject)
                    .isEmpty();
        }
    }

    private boolean isIdle(Kind kind) {
        return group(kind).lag().blockingGet().get(PRICES.toString()).bytes() == 0
                && consumers.tables.get(kind).inProgress.get() == 0;
    }

    /** A comparison of the maps would bury the wrong rows among hundreds of others. */
    private List<String> wrongRows(PriceTable table) {
        return expected.keySet().stream()
                .filter(product ->
                        !delayed.contains(product) && !expected.get(product).equals(table.rows.get(product)))
                .map(product -> product + "=" + table.rows.get(product))
                .toList();
    }

    private void checkStream() {
        List<Event<String>> events = operator.reader(PRICES, Serializers.utf8())
                .until(operator.administration().tail(PRICES).blockingGet())
                .events()
                .toList()
                .blockingGet();
        assertThat(events.stream().map(event -> event.key() + event.value()).sorted())
                .isEqualTo(written.stream()
                        .map(record -> record.key() + record.value())
                        .sorted()
                        .toList());
        List<String> previous = stored;
        stored = events.stream()
                .map(event -> event.pointer() + " " + StreamRecord.from(event))
                .toList();
        assertThat(Set.copyOf(stored).containsAll(previous))
                .as("earlier events are intact")
                .isTrue();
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
        written.addAll(batch);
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
            boolean isPooled = kind == Kind.HTTP || kind == Kind.JAVASCRIPT || kind == Kind.EVENT_BUS;
            return shares.size() == (isPooled ? 1 : deployed.size())
                    && shares.stream().filter(share -> !share.isEmpty()).count() >= Math.min(shares.size(), SEGMENTS)
                    && (kind != Kind.JAVASCRIPT || consumers.connectedWorkers(kind) == deployed.size());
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
