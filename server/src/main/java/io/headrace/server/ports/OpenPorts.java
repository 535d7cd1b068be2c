/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import io.headrace.server.StartException;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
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
 * <p>Servers created on {@link #vertx} adopt the listening sockets. Not thread-safe.
 */
public final class OpenPorts implements AutoCloseable {
    /** The listen backlog size; the operating system may cap it. */
    private static final int WAITING = 1024;

    /** The JDK's default selector provider on Linux. */
    private static final String SELECTORS_OF_LINUX = "sun.nio.ch.EPollSelectorProvider";

    private final Map<Integer, OpenPort> byNumber = new HashMap<>();

    /** The channel that the next Vert.x server adopts. */
    private final AtomicReference<@Nullable TakenOver> next = new AtomicReference<>();

    private final Map<Integer, TakenOver> taken = new HashMap<>();

    static {
        // Avoids a provider lookup across 200 JARs, which takes 0.1 s.
        String provider = SelectorProvider.class.getName();
        if (System.getProperty(provider) == null && isThere(SELECTORS_OF_LINUX)) {
            System.setProperty(provider, SELECTORS_OF_LINUX);
        }
    }

    private OpenPorts() {}

    private static boolean isThere(String className) {
        try {
            Class.forName(className);
            return true;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    public static OpenPorts none() {
        return new OpenPorts();
    }

    /**
     * Binds the given ports. Skips port 0, because no client can be waiting for an ephemeral port.
     *
     * @throws StartException if a port is in use or cannot be bound
     */
    public static OpenPorts of(Settings settings, List<Setting<Integer>> ports) {
        String host = Exposure.of(settings).bind();
        OpenPorts opened = new OpenPorts();
        // TLS clients send first and then wait for the server, so they need no preface.
        boolean isEncrypted = settings.get(Settings.SECURITY) == Settings.Security.ON;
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
                            port, OpenPort.open(host, port, setting.equals(Settings.CONTROLLER_PORT) && !isEncrypted));
                }
            } catch (IOException e) {
                opened.close();
                throw e instanceof BindException inUse ? inUse(host, setting, port, inUse) : StartException.of(e);
            }
        }
        return opened;
    }

    /** Creates the exception for a bind failure, including the remedy. */
    public static StartException inUse(String host, Setting<Integer> setting, int port, BindException cause) {
        return new StartException(
                "cannot listen on port " + port + " at " + host + " (" + cause.getMessage() + "): "
                        + Exposure.advice(cause, setting),
                cause);
    }

    /** Creates a Vert.x instance whose servers can adopt the bound ports. */
    public Vertx vertx(VertxOptions options) {
        return Vertx.builder()
                .with(options)
                .withTransport(new ServerSockets(this::serverChannel))
                .build();
    }

    private ChannelFactory<? extends ServerChannel> serverChannel() {
        TakenOver taking = next.getAndSet(null);
        return taking == null ? NioServerSocketChannel::new : () -> taking;
    }

    /** Makes the next Vert.x server adopt this port, if it is bound. */
    public void handOver(int port) {
        OpenPort listening = byNumber.remove(port);
        TakenOver taking = listening == null ? null : new TakenOver(listening);
        next.set(taking);
        if (taking != null) {
            taken.put(port, taking);
        }
    }

    /** Starts accepting connections on this port, if a server has adopted it. */
    public void letIn(int port) {
        TakenOver listening = taken.remove(port);
        if (listening != null) {
            listening.letIn();
        }
    }

    /** Starts accepting connections on all adopted ports. */
    public void letIn() {
        List.copyOf(taken.keySet()).forEach(this::letIn);
    }

    @Override
    public void close() {
        byNumber.values().forEach(OpenPort::close);
        taken.values().forEach(taking -> taking.listening.close());
    }

    /**
     * A bound port.
     *
     * @param preface accepts gRPC clients; null for other ports, whose clients wait in the backlog
     */
    private record OpenPort(
            ServerSocketChannel socket, @Nullable Http2Preface preface) {
        static OpenPort open(String host, int port, boolean isGrpc) throws IOException {
            ServerSocketChannel socket = ServerSocketChannel.open();
            try {
                socket.setOption(StandardSocketOptions.SO_REUSEADDR, true)
                        .bind(new InetSocketAddress(host, port), WAITING);
                return new OpenPort(socket, isGrpc ? new Http2Preface(socket) : null);
            } catch (IOException e) {
                socket.close();
                throw e;
            }
        }

        /** Stops accepting and transfers ownership of the accepted connections to the caller. */
        List<SocketChannel> accepted() {
            return preface == null ? List.of() : preface.close();
        }

        void close() {
            try {
                for (SocketChannel client : accepted()) {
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
     * {@link #letIn} is called.
     */
    private static final class TakenOver extends NioServerSocketChannel {
        private final OpenPort listening;
        private volatile boolean active;

        TakenOver(OpenPort listening) {
            super(listening.socket);
            this.listening = listening;
        }

        @Override
        public boolean isActive() {
            return active && super.isActive();
        }

        @Override
        protected void doBind(SocketAddress address) {}

        void letIn() {
            List<SocketChannel> accepted = listening.accepted();
            eventLoop().execute(() -> {
                active = true;
                pipeline().fireChannelActive();
                accepted.forEach(client -> pipeline().fireChannelRead(new NioSocketChannel(this, client)));
                pipeline().fireChannelReadComplete();
            });
        }
    }
}
