/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.Prerequisites.requireProgram;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Event;
import io.headrace.client.EventConsumer;
import io.headrace.client.EventStore;
import io.headrace.client.FailurePolicy;
import io.headrace.client.HandlerException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.PositionConflictException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.admin.DeadLetterStream;
import io.headrace.client.admin.ReplayOptions;
import io.headrace.codecs.name.Names;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.runner.TestTier;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.observers.TestObserver;
import io.vertx.core.Deployable;
import io.vertx.core.Vertx;
import io.vertx.core.json.Json;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the application of the guide to combined streams on a cluster. Its page must equal a replay of all orders. */
@Tag("long")
@Tag("scaled")
final class OrderApplicationIT {
    private static final String GUIDE = "combined-streams.md";
    private static final String SCOPE = "orders";
    private static final int ORDERS_PER_ROUND = TestTier.size(8, 20);

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    /** Includes the deleted orders. */
    private final Map<String, Long> totals = new TreeMap<>();

    @TempDir
    Path temporary;

    private HeadraceClient client;
    private EventStore<String> orders;
    private BrowserPage page;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void showsExactTotalsAfterRacesDeletionDeadLettersRestoreAndFailover() throws Exception {
        Optional<Path> browser = ExternalProgram.findBrowser();
        requireProgram(browser.isPresent(), "neither Chromium nor Chrome is on the PATH");
        PageServer site = closeLater(new PageServer());
        ClusterSpec spec =
                ClusterSpec.defaults().withPartitions(4, 1).withQuorums("1/1/1").with("http-origins", site.origin());
        ProcessCluster cluster =
                closeLater(ProcessCluster.start(spec, ClusterLayout.sharedStorage(2), temporary, temporary));
        List<ReadyLine> nodes =
                cluster.nodes().stream().map(ServerProcess::awaitReady).toList();
        ClientOptions options = ClientOptions.of(nodes.stream()
                .map(node -> URI.create("tcp://" + node.controller()))
                .toArray(URI[]::new));
        client = closeLater(HeadraceClient.connect(options));
        orders = client.eventStore(Serializers.utf8());
        createResources();
        Vertx vertx = Vertx.vertx();
        resources.push(() -> vertx.close().await());
        Class<?> projection = compileProjection();
        String first = deploy(vertx, projection, options);
        String gateways =
                nodes.stream().map(node -> "gateway=http://" + node.http()).collect(Collectors.joining("&"));
        String url =
                site.serve(ExampleConsumers.listed("client-reactive/examples/javascript/orders.html", GUIDE, "<form>"));
        page = closeLater(BrowserPage.open(browser.get(), temporary, URI.create(url + "?" + gateways)));

        page.await("document.forms[0].onsubmit !== null");
        page.evaluate("document.forms[0].requestSubmit()");
        page.await("document.querySelector('pre').textContent.endsWith(': 5')");
        race(0).blockingAwait();
        assertPageEqualsReplay();

        TestObserver<Void> racing = race(1).repeat(3).test();
        String second = deploy(vertx, projection, options);
        vertx.undeploy(first).await();
        racing.await().assertComplete();
        StreamName deleted = new StreamName(SCOPE, "order-0");
        client.administration()
                .sealStream(deleted)
                .andThen(client.administration().deleteStream(deleted))
                .blockingGet();
        assertPageEqualsReplay();

        vertx.undeploy(second).await();
        DeadLetterStream letters = writeDeadLetters();
        String third = deploy(vertx, projection, options);
        race(1).blockingAwait();
        assertThat(letters.replay(ReplayOptions.defaults()).blockingGet().replayed())
                .isEqualTo(3 * ORDERS_PER_ROUND);
        assertPageEqualsReplay();

        String server = nodes.get(1).controller();
        String archive = temporary.resolve("archive").toUri().toString();
        run("mirror", "--from", server, "--to", archive, SCOPE);
        Map<String, Long> backedUp = Map.copyOf(totals);
        race(1).andThen(race(2)).blockingAwait();
        assertPageEqualsReplay();
        vertx.undeploy(third).await();
        run("scope", "delete", "--recursive", SCOPE, "--controller", server);
        run("mirror", "--from", archive, "--to", server, SCOPE);
        run("mirror", "release", "--quiet", "1ms", "--from", archive, "--to", server, SCOPE);
        totals.keySet().retainAll(backedUp.keySet());
        deploy(vertx, projection, options);
        // The deletion of the table has ended the page's watch.
        page.evaluate("location.reload()");
        race(1).blockingAwait();
        assertPageEqualsReplay();

        AtomicBoolean isKilled = new AtomicBoolean();
        racing = race(2).repeatUntil(isKilled::get).andThen(race(3)).test();
        page.await("document.querySelector('pre').textContent.includes('order-" + 2 * ORDERS_PER_ROUND + ":')");
        cluster.nodes().get(0).kill();
        isKilled.set(true);
        racing.await().assertComplete();
        assertPageEqualsReplay();
    }

    private void createResources() {
        client.administration().createScope(SCOPE).blockingGet();
        client.administration()
                .configureScope(SCOPE, ScopeConfiguration.defaults().withCombinedStream("all", 4))
                .blockingAwait();
        client.administration()
                .createTable(new TableName(SCOPE, "totals"), TableConfiguration.of(2, 64))
                .blockingGet();
        client.readerGroups(SCOPE)
                .create("totals", ReaderGroupConfiguration.of(new StreamName(SCOPE, "all")))
                .blockingGet();
    }

    /** Lets a faulty version of the projection fail on one round of events. */
    private DeadLetterStream writeDeadLetters() {
        StreamName failed = new StreamName("errors", "orders");
        client.administration().createScope(failed.scope()).blockingGet();
        client.administration()
                .createStream(failed, StreamConfiguration.fixed(1))
                .blockingGet();
        EventConsumer faulty = client.readerGroups(SCOPE)
                .group("totals")
                .reader("faulty", Serializers.utf8())
                .with(ConsumerOptions.defaults().withFailurePolicy(FailurePolicy.deadLetter(failed)))
                .handle(event -> Completable.error(HandlerException.permanent(new IllegalStateException("faulty"))));
        race(1).blockingAwait();
        awaitGroup();
        faulty.close().blockingAwait();
        return client.deadLetters(failed);
    }

    private void run(String... arguments) throws InterruptedException {
        try (ServerProcess command = ServerProcess.start(temporary, arguments)) {
            assertThat(command.awaitExit()).as("%s", command.errorLines()).isZero();
        }
    }

    private Class<?> compileProjection() throws Exception {
        Path classes = Files.createDirectories(temporary.resolve("example"));
        ExampleConsumers.compile(
                ExampleConsumers.listed(
                        "client-reactive/examples/reactive/OrderProjection.java", GUIDE, "public class"),
                classes);
        return closeLater(new URLClassLoader(new URL[] {classes.toUri().toURL()}))
                .loadClass("OrderProjection");
    }

    private static String deploy(Vertx vertx, Class<?> projection, ClientOptions options) throws Exception {
        return vertx.deployVerticle((Deployable) projection.getConstructors()[0].newInstance(options))
                .await();
    }

    /** Lets three writers compete for each order of a round. */
    private Completable race(int round) {
        return Flowable.range(round * ORDERS_PER_ROUND, ORDERS_PER_ROUND)
                .map(number -> new StreamName(SCOPE, "order-" + number))
                .flatMapCompletable(order -> Flowable.range(1, 3).flatMapCompletable(amount -> append(order, amount)));
    }

    private Completable append(StreamName order, int amount) {
        return orders.read(order)
                .flatMap(read -> orders.appendAfter(read, List.of(StreamRecord.of(Integer.toString(amount)))))
                .retry(PositionConflictException.class::isInstance)
                .ignoreElement();
    }

    private void assertPageEqualsReplay() throws InterruptedException {
        for (StreamName order : client.administration().streams(SCOPE).blockingIterable()) {
            if (Names.isUserName(order.name()) && !order.name().equals("all")) {
                List<Event<String>> events = orders.read(order).blockingGet().events();
                totals.put(
                        order.name(),
                        events.stream()
                                .mapToLong(event -> Long.parseLong(event.value()))
                                .sum());
            }
        }
        awaitGroup();
        String expected = totals.entrySet().stream()
                .map(total -> total.getKey() + ": " + total.getValue())
                .sorted()
                .collect(Collectors.joining("\n"));
        page.await("document.querySelector('pre')?.textContent === " + Json.encode(expected));
    }

    private void awaitGroup() {
        eventually(
                "the group catches up",
                () -> client.readerGroups(SCOPE)
                                .group("totals")
                                .lag()
                                .blockingGet()
                                .get(SCOPE + "/all")
                                .bytes()
                        == 0);
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }
}
