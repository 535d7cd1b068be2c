/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import io.headrace.server.StartException;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.vertx.PreboundTransport;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.SelectorProvider;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Binds a server's ports early, so that clients wait in the listen backlog until the server is ready. Otherwise,
 * clients of a restarting server would fail to connect and back off, and most would reconnect long after the restart.
 * Cluster nodes do not keep ports bound this way, because their clients should try other nodes.
 *
 * <p>Servers created on {@link #createVertx} adopt the listening sockets. Not thread-safe.
 */
public final class PreboundPorts implements AutoCloseable {
    /** The listen backlog size; the operating system may cap it. */
    private static final int BACKLOG = 1024;

    /** The JDK's default selector provider on Linux. */
    private static final String LINUX_SELECTOR_PROVIDER = "sun.nio.ch.EPollSelectorProvider";

    private final Map<Integer, BoundPort> byNumber = new HashMap<>();

    /** The channel that the next Vert.x server adopts. */
    private final AtomicReference<@Nullable AdoptedChannel> next = new AtomicReference<>();

    private final Map<Integer, AdoptedChannel> adopted = new HashMap<>();

    static {
        // Avoids a provider lookup across 200 JARs, which takes 0.1 s.
        String provider = SelectorProvider.class.getName();
        if (System.getProperty(provider) == null && isClassPresent(LINUX_SELECTOR_PROVIDER)) {
            System.setProperty(provider, LINUX_SELECTOR_PROVIDER);
        }
    }

    private PreboundPorts() {}

    private static boolean isClassPresent(String className) {
        try {
            Class.forName(className);
            return true;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    public static PreboundPorts none() {
        return new PreboundPorts();
    }

    /**
     * Binds the given ports. Skips port 0, because no client can be waiting for an ephemeral port.
     *
     * @throws StartException if a port is in use or cannot be bound
     */
    public static PreboundPorts of(Settings settings, List<Setting<Integer>> ports) {
        String host = ListenerConfig.of(settings).bind();
        PreboundPorts opened = new PreboundPorts();
        // TLS clients send first and then wait for the server, so they need no preface.
        boolean isEncrypted = settings.get(Settings.SECURITY).hasTls();
        for (Setting<Integer> setting : ports) {
            int port = settings.get(setting);
            if (opened.byNumber.containsKey(port)) {
                opened.close();
                throw new StartException("--" + setting.name() + " is " + port
                        + ", which another listener of this server also uses: assign a different port to each"
                        + " listener");
            }
            try {
                if (port != 0) {
                    opened.byNumber.put(
                            port, BoundPort.open(host, port, setting.equals(Settings.CONTROLLER_PORT) && !isEncrypted));
                }
            } catch (IOException e) {
                opened.close();
                throw e instanceof BindException inUse ? bindError(host, setting, port, inUse) : StartException.of(e);
            }
        }
        return opened;
    }

    /** Creates the exception for a bind failure, including the remedy. */
    public static StartException bindError(String host, Setting<Integer> setting, int port, BindException cause) {
        return new StartException(
                "cannot listen on port " + port + " at " + host + " (" + cause.getMessage() + "): "
                        + ListenerConfig.bindFailureRemedy(cause, setting),
                cause);
    }

    /** Creates a Vert.x instance whose servers can adopt the bound ports. */
    public Vertx createVertx(VertxOptions options) {
        return Vertx.builder()
                .with(options)
                .withTransport(new PreboundTransport(this::serverChannel))
                .build();
    }

    private ChannelFactory<? extends ServerChannel> serverChannel() {
        AdoptedChannel channel = next.getAndSet(null);
        return channel == null ? NioServerSocketChannel::new : () -> channel;
    }

    /** Makes the next Vert.x server adopt this port, if it is bound. */
    public void handOver(int port) {
        BoundPort listening = byNumber.remove(port);
        AdoptedChannel channel = listening == null ? null : new AdoptedChannel(listening);
        next.set(channel);
        if (channel != null) {
            adopted.put(port, channel);
        }
    }

    /** Starts accepting connections on this port, if a server has adopted it. */
    public void startAccepting(int port) {
        AdoptedChannel listening = adopted.remove(port);
        if (listening != null) {
            listening.startAccepting();
        }
    }

    /** Starts accepting connections on all adopted ports. */
    public void startAccepting() {
        List.copyOf(adopted.keySet()).forEach(this::startAccepting);
    }

    @Override
    public void close() {
        byNumber.values().forEach(BoundPort::close);
        adopted.values().forEach(channel -> channel.listening.close());
    }

    /**
     * A bound port.
     *
     * @param preface accepts gRPC clients; null for other ports, whose clients wait in the backlog
     */
    private record BoundPort(
            ServerSocketChannel socket, @Nullable Http2PrefaceSender preface) {
        static BoundPort open(String host, int port, boolean isGrpc) throws IOException {
            ServerSocketChannel socket = ServerSocketChannel.open();
            try {
                socket.setOption(StandardSocketOptions.SO_REUSEADDR, true)
                        .bind(new InetSocketAddress(host, port), BACKLOG);
                return new BoundPort(socket, isGrpc ? new Http2PrefaceSender(socket) : null);
            } catch (IOException e) {
                socket.close();
                throw e;
            }
        }

        /** Stops accepting and transfers ownership of the accepted connections to the caller. */
        List<SocketChannel> takeAccepted() {
            return preface == null ? List.of() : preface.close();
        }

        void close() {
            try {
                for (SocketChannel client : takeAccepted()) {
                    client.close();
                }
                socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * A server channel over an already bound socket. It appears inactive to Netty and accepts no connections until
     * {@link #startAccepting} is called.
     */
    private static final class AdoptedChannel extends NioServerSocketChannel {
        private final BoundPort listening;
        private volatile boolean active;

        AdoptedChannel(BoundPort listening) {
            super(listening.socket);
            this.listening = listening;
        }

        @Override
        public boolean isActive() {
            return active && super.isActive();
        }

        @Override
        protected void doBind(SocketAddress address) {}

        void startAccepting() {
            List<SocketChannel> accepted = listening.takeAccepted();
            eventLoop().execute(() -> {
                active = true;
                pipeline().fireChannelActive();
                accepted.forEach(client -> pipeline().fireChannelRead(new NioSocketChannel(this, client)));
                pipeline().fireChannelReadComplete();
            });
        }
    }
}
