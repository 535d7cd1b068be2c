/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.Prerequisites.requireProgram;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.security.GeneratedCertificates;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.testkit.oidc.OpenIdProvider;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.headrace.testkit.process.ServerProcess;
import io.vertx.core.json.Json;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the JavaScript client in a real browser, on a page of another origin, against a secured cluster of two nodes and
 * one bookie. The page's functions are in {@code site.html}.
 */
@Tag("long")
final class CrossOriginClusterIT {
    private static final String OPERATOR_RULE = "role=operator:prn::*,READ_UPDATE\n";
    private static final String GUEST_RULE = "role=guest:prn::/scope:shop/stream:orders,READ\n";
    private static final Duration TOKEN_LIFETIME = Duration.ofSeconds(12);
    private static final long MAX_CUTOFF_MILLIS = 5_000;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    @TempDir
    Path temporary;

    private OpenIdProvider provider;
    private Path certificate;
    private Path rules;
    private ProcessCluster cluster;
    private List<ServerProcess> nodes;
    private BrowserPage page;

    @BeforeEach
    void start() throws Exception {
        Optional<Path> browser = ExternalProgram.findBrowser();
        requireProgram(browser.isPresent(), "neither Chromium nor Chrome is on the PATH");
        provider = closeLater(new OpenIdProvider("key"));
        PageServer site = closeLater(new PageServer());
        site.issueTokens(() -> provider.sign(OpenIdProvider.claims("ann", "operator", TOKEN_LIFETIME)));
        rules = Files.writeString(temporary.resolve("rules"), OPERATOR_RULE + GUEST_RULE);
        certificate = ClusterSecurity.prepare(temporary.resolve("security"), List.of("127.0.0.1"));

        cluster = closeLater(ProcessCluster.start(spec(site), ClusterLayout.sharedStorage(2), temporary, temporary));
        nodes = cluster.nodes();
        List<String> urls = nodes.stream()
                .map(node -> "https://" + node.awaitReady().http())
                .toList();

        page = closeLater(BrowserPage.open(browser.get(), temporary, URI.create(site.origin() + "/site.html")));
        page.evaluate("start(" + Json.encode(urls) + ")");
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void deliversEventsAndTableChangesThroughFaultsWhileCredentialsAreValid() throws Exception {
        awaitProgress();
        WatchedTable table = closeLater(new WatchedTable(clientOptions(), page));
        assertThat(page.evaluate("updateConditionally()")).isEqualTo("1,412,412,412,/w==,ok,undefined,404");
        table.assertViewsConverge();
        page.evaluate("scale(5)");
        awaitProgress();
        page.await("sockets.some(socket => socket.authentications > 1)");
        awaitProgress();

        // The ticket is issued by the second node and used on the first.
        String backend = backendAuthorization();
        page.evaluate("followWithTicket('failover', 3600, " + backend + ")");
        page.await("readers.failover.events.length > 0");
        assertThat(page.evaluate("sockets.every(socket => socket.url.includes(new URL(urls[0]).host))"))
                .isEqualTo(true);
        nodes.get(0).kill();
        awaitProgress();
        table.assertViewsConverge();
        page.evaluate("scale(2)");
        awaitProgress();

        assertInvalidCredentialsStopDelivery(backend);
        awaitProgress();

        page.evaluate("finish()");
        assertCompleteAndOrdered("main");
        assertCompleteAndOrdered("failover");
        page.await("processed.size === published");
        assertViewsSurviveStallAndHandover(table);
    }

    private void assertViewsSurviveStallAndHandover(WatchedTable table) throws InterruptedException {
        ServerProcess owner = nodes.get(1);
        long retries = number("stock.retries");
        owner.signal("STOP");
        page.await("stock.retries > " + retries);
        owner.signal("CONT");
        table.assertViewsConverge();

        cluster.restart(0);
        owner.terminate();
        owner.awaitExit();
        table.assertViewsConverge();
    }

    private ClientOptions clientOptions() throws IOException {
        URI[] controllers = Stream.of(cluster.controller().getAuthority().split(","))
                .map(address -> URI.create("tls://" + address))
                .toArray(URI[]::new);
        return ClientOptions.of(controllers)
                .withTrust(certificate.resolveSibling(GeneratedCertificates.CA_FILE))
                .withCredentials(Credentials.password("admin", adminPassword()));
    }

    private String adminPassword() throws IOException {
        return Files.readString(Path.of(nodes.get(1).awaitReady().field("passwordFile")))
                .strip();
    }

    /** Returns a script for the header of an account, whose tickets survive changes to the claim rules. */
    private String backendAuthorization() throws IOException {
        return "'Basic ' + btoa(" + Json.encode("admin:" + adminPassword()) + ")";
    }

    /** These subscribers are at the tail, where they share their reads with others that must continue. */
    private void assertInvalidCredentialsStopDelivery(String backend) throws Exception {
        String guest = Json.encode(provider.token("bob", "guest"));
        page.evaluate("follow('revokedToken', " + guest + ")");
        page.evaluate("followWithTicket('revokedTicket', 3600, 'Bearer ' + " + guest + ")");
        long ticketExpiry = followUntilExpiry(
                "expiredTicket",
                lifetime -> "followWithTicket('expiredTicket', " + lifetime.toSeconds() + ", " + backend + ")");
        long tokenExpiry = followUntilExpiry(
                "expiredToken",
                lifetime -> "followWithoutRenewal('expiredToken', "
                        + Json.encode(provider.sign(OpenIdProvider.claims("ann", "operator", lifetime))) + ")");
        page.await("Object.values(readers).every(reader => reader.isCaughtUp)");

        Files.move(
                Files.writeString(temporary.resolve("new-rules"), OPERATOR_RULE),
                rules,
                StandardCopyOption.ATOMIC_MOVE);
        long revocation = System.currentTimeMillis();
        assertStopped("revokedToken", 403, revocation);
        assertStopped("revokedTicket", 403, revocation);
        assertStopped("expiredTicket", 401, ticketExpiry);
        assertStopped("expiredToken", 401, tokenExpiry);
    }

    /**
     * Starts a subscriber whose credentials expire after it has reached the tail, and returns their expiry time. The nodes
     * are processes with the system clock, so the lifetime doubles until it is long enough for this machine.
     */
    private long followUntilExpiry(String name, Function<Duration, String> script) throws InterruptedException {
        String reader = "readers." + name;
        for (Duration lifetime = TOKEN_LIFETIME; ; lifetime = lifetime.multipliedBy(2)) {
            long expiry = number(script.apply(lifetime));
            page.await(reader + ".isCaughtUp || " + reader + ".isDone");
            if (Boolean.TRUE.equals(page.evaluate(reader + ".isCaughtUp"))) {
                return expiry;
            }
            assertThat(System.currentTimeMillis()).as("end of %s", name).isGreaterThanOrEqualTo(expiry);
        }
    }

    /** Compares the time at which events were created, which a slow browser does not inflate. */
    private void assertStopped(String name, int status, long invalidSince) throws InterruptedException {
        String reader = "readers." + name;
        page.await(reader + ".isDone");
        assertThat(number(reader + ".status")).as(name).isEqualTo(status);
        assertThat(number(reader + ".events.length")).as("events of %s", name).isPositive();
        assertThat(number("Math.max(..." + reader + ".events.map(event => event.timestamp))") - invalidSince)
                .as("milliseconds of delivery to %s", name)
                .isLessThanOrEqualTo(MAX_CUTOFF_MILLIS);
    }

    private void assertCompleteAndOrdered(String name) throws InterruptedException {
        page.await("readers." + name + ".isDone");
        assertThat(page.evaluate("readers." + name + ".status")).as(name).isNull();
        long keys = number("KEYS");
        long published = number("published");
        for (long key = 0; key < keys; key++) {
            assertThat(page.evaluate("valuesOf('" + name + "', " + key + ")"))
                    .as("key %d of %s", key, name)
                    .isEqualTo(LongStream.iterate(key, i -> i < published, i -> i + keys)
                            .mapToObj(Long::toString)
                            .collect(Collectors.joining(",")));
        }
    }

    /** Waits until the subscriber has received events that do not exist yet. */
    private void awaitProgress() throws InterruptedException {
        page.await("readers.main.events.length > " + number("published + 5 * KEYS"));
    }

    private long number(String script) throws InterruptedException {
        return ((Number) Objects.requireNonNull(page.evaluate(script), script)).longValue();
    }

    private ClusterSpec spec(PageServer site) {
        return ClusterSpec.defaults()
                .withPartitions(4, 1)
                .withQuorums("1/1/1")
                .with("security", "on")
                .with("cluster-certificate", certificate.toString())
                .with("http-origins", site.origin())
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
