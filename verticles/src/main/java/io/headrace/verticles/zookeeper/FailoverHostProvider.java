/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.ClientCnxn;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;

/**
 * Lets a short session survive the loss of a ZooKeeper server. By default, a client leaves a silent server after two thirds
 * of the session timeout, and then pauses for up to two seconds between servers. This provider leaves earlier, omits
 * one of the pauses, and keeps trying during a leader election, which restarts the timeout on the servers.
 *
 * <p>The client's timeouts are not configurable, so they are set by reflection. Called on the client's send thread.
 */
final class FailoverHostProvider implements HostProvider {
    private final StaticHostProvider servers;
    private final CompletableFuture<ZooKeeper> client = new CompletableFuture<>();

    private FailoverHostProvider(String connectString) {
        servers = new StaticHostProvider(new ConnectStringParser(connectString).getServerAddresses());
    }

    /** Creates a client that connects in the background. */
    static ZooKeeper connect(String connectString, int sessionMillis, Watcher watcher) throws IOException {
        FailoverHostProvider provider = new FailoverHostProvider(connectString);
        ZooKeeper client = new ZooKeeper(connectString, sessionMillis, watcher, false, provider);
        provider.client.complete(client);
        return client;
    }

    /**
     * The client divides the session timeout by this number to limit a connection attempt. A smaller share would not
     * suffice for a TLS handshake on an overloaded machine.
     */
    @Override
    public int size() {
        return Math.min(2, servers.size());
    }

    /** The client adds a random pause before each attempt, so it does not spin. */
    @Override
    public InetSocketAddress next(long spinDelay) {
        return servers.next(0);
    }

    /** The client calls this method directly after deriving its timeouts from the negotiated session timeout. */
    @Override
    public void onConnected() {
        servers.onConnected();
        if (size() > 1) {
            int sessionMillis = client.join().getSessionTimeout();
            try {
                Object connection = field(ZooKeeper.class, "cnxn").get(client.join());
                field(ClientCnxn.class, "readTimeout").setInt(connection, sessionMillis / 2);
                field(ClientCnxn.class, "expirationTimeout").setInt(connection, 2 * sessionMillis);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot set the timeouts of this ZooKeeper client version", e);
            }
        }
    }

    private static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    @Override
    public boolean updateServerList(Collection<InetSocketAddress> addresses, InetSocketAddress current) {
        return servers.updateServerList(addresses, current);
    }
}
