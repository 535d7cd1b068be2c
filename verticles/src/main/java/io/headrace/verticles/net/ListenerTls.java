/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.verticles.vertx.SniffingSslEngineOptions;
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
public final class ListenerTls {
    /** Disables TLS. */
    public static final ListenerTls OFF = new ListenerTls(null);

    /**
     * The key material for the listeners.
     *
     * @param certificate the PEM server certificate, optionally followed by its CA chain
     * @param key the PEM private key, unencrypted
     * @param clientCas the CAs for optional client certificates; empty if client certificates are not requested
     */
    public record KeyMaterial(Buffer certificate, Buffer key, List<X509Certificate> clientCas) {
        private PemKeyCertOptions keyCertOptions() {
            return new PemKeyCertOptions().addCertValue(certificate).addKeyValue(key);
        }

        private ClientAuth clientAuth() {
            return clientCas.isEmpty() ? ClientAuth.NONE : ClientAuth.REQUEST;
        }

        private @Nullable TrustOptions trustOptions() {
            return clientCas.isEmpty() ? null : TrustOptions.wrap(new PermissiveTrustManager(clientCas));
        }
    }

    private final List<Function<ServerSSLOptions, Future<Boolean>>> listeners = new CopyOnWriteArrayList<>();
    private volatile @Nullable KeyMaterial material;

    private ListenerTls(@Nullable KeyMaterial material) {
        this.material = material;
    }

    /** Creates a configuration that enables TLS with the given key material. */
    public static ListenerTls of(KeyMaterial material) {
        return new ListenerTls(material);
    }

    public boolean isEnabled() {
        return material != null;
    }

    /** Applies TLS to the server options if it is enabled. Plaintext connections are then rejected. */
    public <O extends NetServerOptions> O configure(O options) {
        return configure(options, new RejectingPlainTextHandler());
    }

    /** Applies TLS to the server options if it is enabled, with a custom handler for plaintext connections. */
    public <O extends NetServerOptions> O configure(O options, PlainTextHandler plainText) {
        KeyMaterial current = material;
        if (current != null) {
            options.setSsl(true)
                    .setKeyCertOptions(current.keyCertOptions())
                    .setClientAuth(current.clientAuth())
                    .setTrustOptions(current.trustOptions())
                    .setSslEngineOptions(new SniffingSslEngineOptions(plainText::accept));
        }
        return options;
    }

    /** Registers a listener so that its new connections use renewed certificates. */
    public void register(Function<ServerSSLOptions, Future<Boolean>> listener) {
        listeners.add(listener);
    }

    /**
     * Switches new connections to the given key material; existing connections are unaffected. Fails if a listener
     * rejects the material.
     */
    public Future<Void> renew(KeyMaterial next) {
        material = next;
        return Future.all(listeners.stream()
                        .map(listener -> listener.apply(new ServerSSLOptions()
                                .setKeyCertOptions(next.keyCertOptions())
                                .setClientAuth(next.clientAuth())
                                .setTrustOptions(next.trustOptions())))
                        .toList())
                .mapEmpty();
    }
}
