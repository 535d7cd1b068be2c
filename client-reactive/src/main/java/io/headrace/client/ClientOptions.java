/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.spi.LocalController;
import io.vertx.core.tracing.TracingPolicy;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Immutable options for a {@link HeadraceClient}.
 *
 * <p>Build an instance from a factory method and the {@code with} methods. They throw {@link IllegalArgumentException}
 * for an invalid value.
 */
public final class ClientOptions {
    private static final String TLS = "tls";
    private static final int MAX_LOOPS = 64;
    private static final Duration DEFAULT_DEADLINE = Duration.ofSeconds(60);

    private final List<URI> controllers;
    private final int loops;
    private final Duration deadline;
    private final Optional<Credentials> credentials;
    private final Optional<Path> trust;
    private final Optional<Path> certificate;
    private final TracingPolicy tracing;
    private final UnaryOperator<InetSocketAddress> translator;
    private final Optional<LocalController> local;

    private ClientOptions(
            List<URI> controllers,
            int loops,
            Duration deadline,
            Optional<Credentials> credentials,
            Optional<Path> trust,
            Optional<Path> certificate,
            TracingPolicy tracing,
            UnaryOperator<InetSocketAddress> translator,
            Optional<LocalController> local) {
        if (controllers.isEmpty()) {
            throw new IllegalArgumentException("at least one controller address is required");
        }
        controllers.forEach(ClientOptions::checkAddress);
        if (controllers.stream().map(URI::getScheme).distinct().count() > 1) {
            throw new IllegalArgumentException("controller addresses must not mix tcp:// and tls://");
        }
        if (certificate.isPresent() && !isEncrypted(controllers)) {
            throw new IllegalArgumentException("a client certificate requires tls:// controller addresses");
        }
        if (loops < 1 || loops > MAX_LOOPS) {
            throw new IllegalArgumentException("loops must be between 1 and " + MAX_LOOPS + ", got " + loops);
        }
        if (deadline.toMillis() < 1) {
            throw new IllegalArgumentException("deadline must be at least 1 ms, got " + deadline);
        }
        this.controllers = List.copyOf(controllers);
        this.loops = loops;
        this.deadline = deadline;
        this.credentials = credentials;
        this.trust = trust;
        this.certificate = certificate;
        this.tracing = tracing;
        this.translator = translator;
        this.local = local;
    }

    /**
     * Returns one or more controller addresses, either all {@code tcp://host:port} or all {@code tls://host:port}; the
     * client fails over to the next if one does not respond.
     */
    public List<URI> controllers() {
        return controllers;
    }

    /**
     * Returns the number of event loops, from 1 to 64; ignored by a client that is created on a Vert.x context, which
     * uses that context's event loop.
     */
    public int loops() {
        return loops;
    }

    /**
     * Returns the maximum duration of a call, including retries, before it fails with {@link UnavailableException}; at
     * least 1 ms.
     */
    public Duration deadline() {
        return deadline;
    }

    /** Returns the credentials for servers that require authentication. */
    public Optional<Credentials> credentials() {
        return credentials;
    }

    /**
     * Returns a PEM file with the CA or server certificates to trust for TLS; if empty, the JVM's trust store is used.
     */
    public Optional<Path> trust() {
        return trust;
    }

    /**
     * Returns a PEM file with a client certificate and its unencrypted private key (PKCS #8, PKCS #1 or SEC 1), used
     * to authenticate instead of credentials; requires TLS.
     */
    public Optional<Path> certificate() {
        return certificate;
    }

    /**
     * Returns when a client from {@link HeadraceClient#create} reports spans to the tracer of its Vert.x instance.
     * With {@code PROPAGATE}, a write is traced if the caller has an active span, and a handler call if the event
     * carries one.
     */
    public TracingPolicy tracing() {
        return tracing;
    }

    /** Returns the default options for the given controllers: two event loops and a one-minute deadline. */
    public static ClientOptions of(URI... controllers) {
        return new ClientOptions(
                List.of(controllers),
                2,
                DEFAULT_DEADLINE,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                TracingPolicy.PROPAGATE,
                UnaryOperator.identity(),
                Optional.empty());
    }

    /** Returns a copy with the given number of event loops, from 1 to 64. */
    public ClientOptions withLoops(int number) {
        return new ClientOptions(
                controllers, number, deadline, credentials, trust, certificate, tracing, translator, local);
    }

    /** Returns a copy with the given call deadline, which must be at least 1 ms. */
    public ClientOptions withDeadline(Duration newDeadline) {
        return new ClientOptions(
                controllers, loops, newDeadline, credentials, trust, certificate, tracing, translator, local);
    }

    /** Returns a copy that authenticates with the given credentials. */
    public ClientOptions withCredentials(Credentials newCredentials) {
        return new ClientOptions(
                controllers,
                loops,
                deadline,
                Optional.of(newCredentials),
                trust,
                certificate,
                tracing,
                translator,
                local);
    }

    /** Returns a copy that trusts the certificates in the given PEM file. */
    public ClientOptions withTrust(Path certificates) {
        return new ClientOptions(
                controllers,
                loops,
                deadline,
                credentials,
                Optional.of(certificates),
                certificate,
                tracing,
                translator,
                local);
    }

    /**
     * Returns a copy that authenticates with the certificate and private key in the given PEM file. Requires TLS.
     */
    public ClientOptions withCertificate(Path pemFile) {
        return new ClientOptions(
                controllers, loops, deadline, credentials, trust, Optional.of(pemFile), tracing, translator, local);
    }

    /** Returns a copy with the given tracing policy. The default is {@code PROPAGATE}. */
    public ClientOptions withTracing(TracingPolicy policy) {
        return new ClientOptions(
                controllers, loops, deadline, credentials, trust, certificate, policy, translator, local);
    }

    /**
     * Returns a copy that connects to other addresses than the advertised ones, for example to bypass a load balancer.
     * Certificates are still verified against the advertised host names.
     *
     * @param newTranslator returns the address to connect to, or its argument; both are unresolved.
     *     It must be thread-safe and must not block.
     *     Segment stores are translated for each connection, and controllers when the client is created.
     */
    public ClientOptions withAddressTranslator(UnaryOperator<InetSocketAddress> newTranslator) {
        return new ClientOptions(
                controllers, loops, deadline, credentials, trust, certificate, tracing, newTranslator, local);
    }

    /** Returns the function that maps an advertised address to the one to connect to; by default, the identity. */
    public UnaryOperator<InetSocketAddress> addressTranslator() {
        return translator;
    }

    /** Returns a copy for a client that runs inside a server. Applications do not need it. */
    public ClientOptions withLocalController(LocalController controller) {
        return new ClientOptions(
                controllers,
                loops,
                deadline,
                credentials,
                trust,
                certificate,
                tracing,
                translator,
                Optional.of(controller));
    }

    /** Returns the controller in the client's own process, if there is one. */
    public Optional<LocalController> localController() {
        return local;
    }

    /** Returns whether connections use TLS. */
    public boolean isEncrypted() {
        return isEncrypted(controllers);
    }

    private static boolean isEncrypted(List<URI> controllers) {
        return TLS.equals(controllers.get(0).getScheme());
    }

    private static void checkAddress(URI controller) {
        boolean isSupportedScheme = "tcp".equals(controller.getScheme()) || TLS.equals(controller.getScheme());
        if (!isSupportedScheme || controller.getHost() == null || controller.getPort() <= 0) {
            throw new IllegalArgumentException(
                    "controller address must have the form tcp://host:port or tls://host:port, got " + controller);
        }
    }
}
