/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The TLS configuration for all listeners in this process. The certificate can be renewed while they are running.
 * Thread-safe.
 */
public final class Tls {
    /** Disables TLS. */
    public static final Tls OFF = new Tls(null);

    /**
     * The key material for the listeners.
     *
     * @param certificate the PEM server certificate, optionally followed by its CA chain
     * @param key the PEM private key, in PKCS #8 format
     * @param users the CAs for optional client certificates; empty if client certificates are not requested
     */
    public record Material(Buffer certificate, Buffer key, List<X509Certificate> users) {
        private PemKeyCertOptions own() {
            return new PemKeyCertOptions().addCertValue(certificate).addKeyValue(key);
        }

        private ClientAuth clients() {
            return users.isEmpty() ? ClientAuth.NONE : ClientAuth.REQUEST;
        }

        private @Nullable TrustOptions trusted() {
            return users.isEmpty() ? null : TrustOptions.wrap(new AnyCertificate(users));
        }
    }

    private final List<Function<ServerSSLOptions, Future<Boolean>>> ports = new CopyOnWriteArrayList<>();
    private volatile @Nullable Material material;

    private Tls(@Nullable Material material) {
        this.material = material;
    }

    /** Creates a configuration that enables TLS with the given key material. */
    public static Tls of(Material material) {
        return new Tls(material);
    }

    public boolean isOn() {
        return material != null;
    }

    /** Applies TLS to the server options if it is enabled. Plaintext connections are then rejected. */
    public <O extends NetServerOptions> O on(O options) {
        return on(options, new PlainTextRefusal());
    }

    /** Applies TLS to the server options if it is enabled, with a custom handler for plaintext connections. */
    public <O extends NetServerOptions> O on(O options, PlainText plainText) {
        Material present = material;
        if (present != null) {
            options.setSsl(true)
                    .setKeyCertOptions(present.own())
                    .setClientAuth(present.clients())
                    .setTrustOptions(present.trusted())
                    .setSslEngineOptions(new WatchedEngines(plainText));
        }
        return options;
    }

    /** Registers a listener so that its new connections use renewed certificates. */
    public void opened(Function<ServerSSLOptions, Future<Boolean>> port) {
        ports.add(port);
    }

    /**
     * Switches new connections to the given key material; existing connections are unaffected. Fails if a listener
     * rejects the material.
     */
    public Future<Void> renew(Material next) {
        material = next;
        return Future.all(ports.stream()
                        .map(port -> port.apply(new ServerSSLOptions()
                                .setKeyCertOptions(next.own())
                                .setClientAuth(next.clients())
                                .setTrustOptions(next.trusted())))
                        .toList())
                .mapEmpty();
    }
}
