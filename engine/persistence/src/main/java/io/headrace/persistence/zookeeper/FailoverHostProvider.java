/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.zookeeper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;
import org.jspecify.annotations.Nullable;

/**
 * Returns a client to service as soon as an election has ended. By default, a client leaves a silent server after two thirds
 * of the session timeout, pauses for up to two seconds between attempts, and spends a third of the timeout on each lost
 * machine. This provider leaves earlier, pauses briefly, skips servers that accept no connection, and keeps the session
 * during an election, which restarts its timeout on the servers.
 *
 * <p>The client's timeouts and pauses are not configurable, so they are set by reflection. The client calls {@link #next} on its
 * send thread, and {@link #onConnected} on a Netty thread if it uses TLS.
 */
final class FailoverHostProvider implements HostProvider {
    private static final int PROBE_TIMEOUT_MILLIS = 100;

    /** An election is over by then, so the only server that serves may be a distant one. */
    private static final long LONG_OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int LONG_PROBE_TIMEOUT_MILLIS = 1_000;
    private static final long PAUSE_STEP_MILLIS = 20;
    private static final long MAX_PAUSE_MILLIS = 500;

    private final StaticHostProvider servers;
    private volatile @Nullable Object connection;
    private volatile long pauseMillis;
    private long firstAttemptNanos;

    FailoverHostProvider(String connectString) {
        servers = new StaticHostProvider(new ConnectStringParser(connectString).getServerAddresses());
    }

    /** Replaces the provider of a connected client whose constructor accepts none. */
    void installIn(ZooKeeper client) {
        Object target = read(client, "cnxn");
        connection = target;
        write(target, "hostProvider", this);
        setTimeouts(target);
    }

    /**
     * The client divides the session timeout by this number to limit a connection attempt. A smaller share would not
     * suffice for a TLS handshake on an overloaded machine.
     */
    @Override
    public int size() {
        return Math.min(2, servers.size());
    }

    @Override
    public InetSocketAddress next(long spinDelay) {
        connection = read(Thread.currentThread(), "this$0");
        // Disables the client's random pause of up to one second.
        write(Thread.currentThread(), "isFirstConnect", true);
        if (pauseMillis == 0) {
            firstAttemptNanos = System.nanoTime();
        }
        try {
            TimeUnit.MILLISECONDS.sleep(pauseMillis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        pauseMillis = Math.min(MAX_PAUSE_MILLIS, pauseMillis + PAUSE_STEP_MILLIS);
        for (int i = 0; i < servers.size() && servers.size() > 1; i++) {
            InetSocketAddress server = servers.next(0);
            if (acceptsConnection(server)) {
                return server;
            }
        }
        // The servers may merely be far away.
        return servers.next(0);
    }

    private boolean acceptsConnection(InetSocketAddress server) {
        boolean isLongOutage = System.nanoTime() - firstAttemptNanos > LONG_OUTAGE_NANOS;
        try (Socket socket = new Socket()) {
            socket.connect(server, isLongOutage ? LONG_PROBE_TIMEOUT_MILLIS : PROBE_TIMEOUT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** The client calls this method directly after deriving its timeouts from the negotiated session timeout. */
    @Override
    public void onConnected() {
        servers.onConnected();
        pauseMillis = 0;
        setTimeouts(Objects.requireNonNull(connection));
    }

    private void setTimeouts(Object target) {
        if (size() > 1) {
            int sessionMillis = (int) read(target, "negotiatedSessionTimeout");
            write(target, "readTimeout", sessionMillis / 2);
            write(target, "expirationTimeout", 2 * sessionMillis);
        }
    }

    @Override
    public boolean updateServerList(Collection<InetSocketAddress> addresses, InetSocketAddress current) {
        return servers.updateServerList(addresses, current);
    }

    private static Object read(Object target, String field) {
        try {
            return FieldUtils.readField(target, field, true);
        } catch (IllegalAccessException | IllegalArgumentException e) {
            throw unsupported(field, e);
        }
    }

    private static void write(Object target, String field, Object value) {
        try {
            FieldUtils.writeField(target, field, value, true);
        } catch (IllegalAccessException | IllegalArgumentException e) {
            throw unsupported(field, e);
        }
    }

    private static IllegalStateException unsupported(String field, Exception cause) {
        return new IllegalStateException(
                "cannot access the field " + field
                        + " of the ZooKeeper client; use the version that Headrace was built with",
                cause);
    }
}
