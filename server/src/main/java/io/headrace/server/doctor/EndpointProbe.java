/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.codecs.node.Endpoint;
import io.headrace.codecs.wire.FrameHeader;
import io.headrace.codecs.wire.WireCommand.Hello;
import io.headrace.codecs.wire.WireDecoder;
import io.headrace.codecs.wire.WireEncoder;
import io.headrace.codecs.wire.WireFormatException;
import io.headrace.platform.ConnectErrorMessages;
import io.headrace.server.cli.session.CommandLogin;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URLConnection;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Tests connectivity from this machine. Connection probes return a short failure reason, or empty on success. */
final class EndpointProbe {
    private static final int TIMEOUT_MILLIS = 3_000;

    /** Upper bound on the size of a {@code /health/live} response. */
    private static final int MAX_RESPONSE_BYTES = 64;

    private EndpointProbe() {}

    /** Checks that the endpoint accepts TCP connections. */
    static Optional<String> connect(Endpoint endpoint) {
        try {
            open(endpoint).close();
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(ConnectErrorMessages.describe(e, TIMEOUT_MILLIS));
        }
    }

    /**
     * Checks that the endpoint is a segment store by exchanging {@code Hello} commands.
     *
     * @param login the TLS settings, or empty for plaintext
     */
    static Optional<String> probeStore(Endpoint endpoint, Optional<CommandLogin> login) {
        try (Socket plain = open(endpoint);
                Socket socket = login.isPresent() ? wrapWithTls(plain, endpoint, login.get()) : plain) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(encodeHello());
            DataInputStream in = new DataInputStream(socket.getInputStream());
            int type = in.readInt();
            byte[] payload = new byte[FrameHeader.checkPayloadLength(in.readInt())];
            in.readFully(payload);
            return WireDecoder.decode(type, Unpooled.wrappedBuffer(payload)) instanceof Hello
                    ? Optional.empty()
                    : Optional.of("the peer is not a segment store");
        } catch (WireFormatException e) {
            return Optional.of("the peer is not a segment store");
        } catch (IOException e) {
            return Optional.of(ConnectErrorMessages.describe(e, TIMEOUT_MILLIS));
        }
    }

    /** Returns whether a Headrace server is listening at this HTTP address, regardless of readiness. */
    static boolean isServer(Endpoint http) {
        try {
            URLConnection connection =
                    URI.create("http://" + http + "/health/live").toURL().openConnection();
            connection.setConnectTimeout(TIMEOUT_MILLIS);
            connection.setReadTimeout(TIMEOUT_MILLIS);
            try (InputStream response = connection.getInputStream()) {
                String text = new String(response.readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8);
                return text.contains("\"live\"");
            }
        } catch (IOException e) {
            return false;
        }
    }

    private static byte[] encodeHello() {
        ByteBuf hello = WireEncoder.encode(Hello.CURRENT, UnpooledByteBufAllocator.DEFAULT);
        try {
            return ByteBufUtil.getBytes(hello);
        } finally {
            hello.release();
        }
    }

    private static Socket open(Endpoint endpoint) throws IOException {
        Socket socket = new Socket();
        try {
            socket.connect(
                    new InetSocketAddress(InetAddress.getByName(endpoint.host()), endpoint.port()), TIMEOUT_MILLIS);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private static Socket wrapWithTls(Socket plain, Endpoint endpoint, CommandLogin login) throws IOException {
        SSLSocket socket = (SSLSocket)
                login.sslContext().getSocketFactory().createSocket(plain, endpoint.host(), endpoint.port(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        return socket;
    }

    /** Returns whether the host resolves to a loopback or wildcard address. */
    static boolean isLocal(String host) {
        try {
            InetAddress address = InetAddress.getByName(host);
            return address.isLoopbackAddress() || address.isAnyLocalAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
