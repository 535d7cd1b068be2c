/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import io.vertx.core.http.HttpServerRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Determines the address of an HTTP client. Each proxy appends the address of its peer to {@code X-Forwarded-For}, so the client is
 * the last entry that is not a trusted proxy. Vert.x Web would use the first entry, which the client chooses. Thread-safe.
 */
public final class ClientAddressResolver {
    /** The header to which proxies append addresses. */
    public static final String FORWARDED_FOR = "X-Forwarded-For";

    private static final AttributeKey<String> CLIENT = AttributeKey.valueOf(ClientAddressResolver.class, "client");

    private final List<IpSubnetFilterRule> proxies;

    /** @param proxies the networks of the trusted proxies; may be empty */
    public ClientAddressResolver(List<IpSubnetFilterRule> proxies) {
        this.proxies = List.copyOf(proxies);
    }

    /** Notes the client of a new request for {@link #addressOf}. Returns whether the request comes from a trusted proxy. */
    public boolean onRequest(HttpServerRequest request) {
        Channel channel = Channels.of(request.connection());
        if (channel.remoteAddress() instanceof InetSocketAddress peer && isProxy(peer.getAddress())) {
            channel.attr(CLIENT)
                    .set(resolve(
                            peer.getAddress(),
                            String.join(",", request.headers().getAll(FORWARDED_FOR))));
            return true;
        }
        return false;
    }

    /** Returns the IP address of the client that sent a connection's latest request, or an empty string if it is unknown. */
    public static String addressOf(Channel channel) {
        String forwarded = channel.attr(CLIENT).get();
        if (forwarded != null) {
            return forwarded;
        }
        return channel.remoteAddress() instanceof InetSocketAddress peer
                ? peer.getAddress().getHostAddress()
                : "";
    }

    String resolve(InetAddress peer, String forwardedFor) {
        InetAddress client = peer;
        int end = forwardedFor.length();
        while (end > 0 && isProxy(client)) {
            int comma = forwardedFor.lastIndexOf(',', end - 1);
            InetAddress previous = parse(forwardedFor.substring(comma + 1, end).strip());
            if (previous == null) {
                break;
            }
            client = previous;
            end = comma;
        }
        return client.getHostAddress();
    }

    /** Accepts an optional port, and never queries DNS. */
    private static @Nullable InetAddress parse(String entry) {
        int colon = entry.lastIndexOf(':');
        boolean hasPort = colon > 0 && (entry.indexOf(':') == colon || entry.charAt(colon - 1) == ']');
        return NetUtil.createInetAddressFromIpAddressString(hasPort ? entry.substring(0, colon) : entry);
    }

    private boolean isProxy(InetAddress address) {
        for (IpSubnetFilterRule network : proxies) {
            if (network.matches(new InetSocketAddress(address, 0))) {
                return true;
            }
        }
        return false;
    }
}
