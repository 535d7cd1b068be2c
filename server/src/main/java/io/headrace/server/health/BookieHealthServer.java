/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.persistence.ensemble.BookieReport;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.Await;
import io.headrace.server.metrics.Metric;
import io.headrace.server.metrics.MetricSamples;
import io.headrace.server.metrics.Metrics;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.vertx.Channels;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * Serves a bookie's {@code /health}, {@code /health/ready}, {@code /health/live} and {@code /metrics} on one event loop.
 * A bookie has no accounts, so with TLS, the details and metrics require a client certificate from the cluster CA.
 */
public final class BookieHealthServer {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int IDLE_SECONDS = 60;
    private static final int MAX_CONNECTIONS = 100;
    private static final int CERTIFICATE_POLL_MILLIS = 1_000;

    private final Vertx vertx = Vertx.vertx(new VertxOptions()
            .setEventLoopPoolSize(1)
            .setWorkerPoolSize(1)
            .setFileSystemOptions(new FileSystemOptions().setClassPathResolvingEnabled(false)));
    private final ConnectionLimiter limit = new ConnectionLimiter("HTTP", MAX_CONNECTIONS);
    private final Metrics metrics = new Metrics();
    private final Supplier<BookieReport> report;
    private final CertificateMonitor certificates;

    /** @param report must not block */
    public BookieHealthServer(Supplier<BookieReport> report, CertificateMonitor certificates) {
        this.report = report;
        this.certificates = certificates;
        metrics.add(this::addTo);
        scheduleCertificatePoll();
    }

    private void scheduleCertificatePoll() {
        vertx.setTimer(
                CERTIFICATE_POLL_MILLIS,
                id -> vertx.executeBlocking(Executors.callable(certificates::poll))
                        .onComplete(done -> scheduleCertificatePoll()));
    }

    /**
     * Blocks until the port is bound, and returns it.
     *
     * @throws io.headrace.server.StartException if the port cannot be bound
     */
    public int listen(InetAddress host, int port, Optional<ProcessCertificate> certificate)
            throws InterruptedException {
        HttpServerOptions options =
                new HttpServerOptions().setIdleTimeout(IDLE_SECONDS).setHttp2ClearTextEnabled(false);
        certificate.ifPresent(tls -> options.setSsl(true)
                .setKeyCertOptions(KeyCertOptions.wrap(tls.keyManager()))
                .setTrustOptions(new PemTrustOptions().addCertPath(tls.caFile().toString()))
                .setClientAuth(ClientAuth.REQUEST));
        HttpServer server = vertx.createHttpServer(options)
                .connectionHandler(connection -> limit.register(Channels.of(connection)))
                .requestHandler(this::handle);
        return Await.result(
                        "opening port " + port + " (--" + Settings.BOOKIE_HTTP_PORT.name() + ")",
                        server.listen(port, host.getHostAddress()),
                        TIMEOUT)
                .actualPort();
    }

    private void handle(HttpServerRequest request) {
        BookieReport current = report.get();
        int code = current.problems().isEmpty() ? 200 : 503;
        JsonObject status = JsonObject.of("status", code == 200 ? "ready" : "not ready");
        switch (String.valueOf(request.path())) {
            case "/health/live" -> HttpResponses.json(request, 200, JsonObject.of("status", "live"));
            case "/health/ready" -> HttpResponses.json(request, code, status);
            case "/health" ->
                ifAuthenticated(
                        request,
                        () -> HttpResponses.json(
                                request,
                                code,
                                status.put("bookie", current.id())
                                        .put("zone", current.zone().orElse(null))
                                        .put("problems", problems(current))
                                        .put("syncMillis", current.syncMillis())));
            case "/metrics" ->
                ifAuthenticated(
                        request,
                        () -> vertx.executeBlocking(metrics::text)
                                .onComplete(
                                        text -> request.response()
                                                .putHeader(HttpHeaders.CONTENT_TYPE, Metrics.CONTENT_TYPE)
                                                .end(text),
                                        cause -> HttpResponses.problem(
                                                request, 500, "failed to collect the metrics: " + cause)));
            default -> HttpResponses.problem(request, 404, "no resource exists at this path");
        }
    }

    /** Includes expiring certificates, which do not affect readiness. */
    private JsonArray problems(BookieReport current) {
        JsonArray problems = new JsonArray();
        current.problems().forEach(problems::add);
        certificates
                .problems()
                .forEach(problem ->
                        problems.add(problem.kind().label() + ": " + problem.subject() + ": " + problem.message()));
        return problems;
    }

    private static void ifAuthenticated(HttpServerRequest request, Runnable respond) {
        try {
            if (request.isSSL()) {
                var unused = request.sslSession().getPeerPrincipal();
            }
            respond.run();
        } catch (SSLPeerUnverifiedException e) {
            HttpResponses.problem(request, 403, "this path requires a client certificate from the cluster CA");
        }
    }

    private void addTo(MetricSamples to) {
        BookieReport current = report.get();
        addTo(to, current);
        to.add(Metric.DISK_SYNC_SECONDS, current.syncMillis() / 1e3);
        to.add(Metric.PROBLEMS, certificates.problems().size(), Problem.Kind.CERTIFICATE_EXPIRING.label());
        certificates.addTo(to);
    }

    /** Adds the metrics that a bookie has also in the process of a node. */
    public static void addTo(MetricSamples to, BookieReport report) {
        to.add(Metric.BOOKIE_READY, report.problems().isEmpty());
        to.add(Metric.BOOKIE_UNVERIFIED_LEDGERS, report.unverifiedLedgers());
        to.add(Metric.BOOKIE_ADDED_ENTRIES, report.addedEntries());
        to.add(Metric.BOOKIE_ADDED_BYTES, report.addedBytes());
    }

    /** Blocks until the listener has stopped. */
    public void stop() throws InterruptedException {
        metrics.close();
        Await.stopped("closing the bookie's HTTP listener", vertx.close(), TIMEOUT);
    }
}
