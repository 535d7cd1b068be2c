/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.net.TcpProbe;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects a server's advertised addresses and probes them after startup. A failure is only logged, because some
 * networks do not let a machine connect to its own external address.
 */
public final class AdvertisedAddresses {
    private static final Logger LOG = LoggerFactory.getLogger(AdvertisedAddresses.class);
    private static final int CONNECT_TIMEOUT_MILLIS = 3_000;

    private record Entry(String listener, Setting<Optional<Endpoint>> setting, Endpoint endpoint) {}

    private final ListenerConfig listenerConfig;
    private final List<Entry> entries = new ArrayList<>();

    public AdvertisedAddresses(ListenerConfig listenerConfig) {
        this.listenerConfig = listenerConfig;
    }

    public Endpoint controller(int port) {
        return add("controller", Settings.ADVERTISED_CONTROLLER, port);
    }

    public Endpoint store(int port) {
        return add("store", Settings.ADVERTISED_STORE, port);
    }

    public Endpoint http(int port) {
        return add("HTTP listener", Settings.ADVERTISED_HTTP, port);
    }

    public Endpoint bus(int port) {
        return add("event bus", Settings.ADVERTISED_BUS, port);
    }

    /**
     * Records and returns a listener's advertised address. Port 0 means that the listener is disabled, unless an
     * address is configured.
     */
    private Endpoint add(String listener, Setting<Optional<Endpoint>> setting, int port) {
        Endpoint endpoint = listenerConfig.of(setting, port);
        if (endpoint.port() != 0) {
            entries.add(new Entry(listener, setting, endpoint));
        }
        return endpoint;
    }

    /** Probes all addresses asynchronously and logs the unreachable ones. */
    public void check(Vertx vertx) {
        TcpProbe probe = new TcpProbe(vertx, CONNECT_TIMEOUT_MILLIS);
        for (Entry entry : entries) {
            probe.probe(entry.endpoint)
                    .onSuccess(failure -> failure.ifPresent(reason -> LOG.warn(
                            "The {} is advertised at {}, which this server cannot reach ({}). If"
                                    + " clients or other nodes cannot reach it either, check --{} and --{}",
                            entry.listener,
                            entry.endpoint,
                            reason,
                            entry.setting.name(),
                            Settings.ADVERTISED_HOST.name())));
        }
    }
}
