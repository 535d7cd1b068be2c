/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal;

import io.headrace.client.ClientOptions;
import io.headrace.client.StreamName;
import io.headrace.client.internal.control.Controller;
import io.headrace.client.internal.control.StreamMetadataCalls;
import io.headrace.client.internal.loop.Loop;
import io.headrace.client.internal.loop.Loops;
import io.headrace.client.internal.wire.Stores;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.OpenSSLEngineOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.client.GrpcClientOptions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Resources shared by all client objects on one event loop.
 *
 * @param streams the controller calls used by writers and readers
 * @param producers callbacks that fence this loop's numbered writers, keyed by stream and producer name
 */
public record Resources(
        Loop loop,
        StreamMetadataCalls streams,
        Stores stores,
        ClientOptions options,
        Map<Map.Entry<StreamName, String>, Runnable> producers) {
    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

    /** Large enough to list all segments of the largest possible stream. */
    private static final long MAX_ANSWER_BYTES = 4L << 20;

    /** Creates a client's resources, one instance per loop. Clients of different clusters can share the same loops. */
    public static List<Resources> onEach(Loops loops, ClientOptions options) {
        HttpClientOptions calls = new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(false)
                .setConnectTimeout(CONNECT_TIMEOUT_MILLIS)
                .setSsl(options.isEncrypted())
                .setUseAlpn(options.isEncrypted());
        NetClientOptions data = new NetClientOptions()
                .setConnectTimeout(CONNECT_TIMEOUT_MILLIS)
                .setSsl(options.isEncrypted())
                .setHostnameVerificationAlgorithm("HTTPS");
        if (options.isEncrypted() && OpenSSLEngineOptions.isAvailable()) {
            // OpenSSL uses less CPU than the JDK's TLS implementation.
            data.setSslEngineOptions(new OpenSSLEngineOptions());
        }
        options.trust().ifPresent(file -> {
            PemTrustOptions trusted = new PemTrustOptions().addCertPath(file.toString());
            calls.setTrustOptions(trusted);
            data.setTrustOptions(trusted);
        });
        // Segment stores authenticate clients with controller-issued tokens, so only controller calls need the
        // certificate.
        options.certificate()
                .ifPresent(file -> calls.setKeyCertOptions(
                        new PemKeyCertOptions().addCertPath(file.toString()).addKeyPath(file.toString())));
        GrpcClient grpc = GrpcClient.client(
                loops.vertx(),
                new GrpcClientOptions().setScheduleDeadlineAutomatically(true).setMaxMessageSize(MAX_ANSWER_BYTES),
                calls);
        loops.closeAtEnd(grpc::close);
        NetClient sockets = loops.vertx().createNetClient(data);
        loops.closeAtEnd(sockets::close);
        return loops.all().stream()
                .map(loop -> on(loop, grpc, sockets, options))
                .toList();
    }

    public static Resources on(Loop loop, GrpcClient grpc, NetClient sockets, ClientOptions options) {
        Controller controller = new Controller(
                loop,
                grpc,
                options.controllers().stream()
                        .map(uri -> SocketAddress.inetSocketAddress(uri.getPort(), uri.getHost()))
                        .toList(),
                options.deadline(),
                options.credentials());
        StreamMetadataCalls streams = new StreamMetadataCalls(controller);
        return new Resources(
                loop,
                streams,
                new Stores(
                        loop,
                        sockets,
                        streams,
                        options.deadline(),
                        options.credentials().isPresent()),
                options,
                new HashMap<>());
    }

    public Controller controller() {
        return streams.controller();
    }
}
