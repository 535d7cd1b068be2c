/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import com.google.protobuf.Message;
import io.headrace.codecs.control.NodeUri;
import io.headrace.codecs.control.ProblemsRequest;
import io.headrace.codecs.control.ProblemsResponse;
import io.headrace.codecs.control.SegmentId;
import io.headrace.codecs.control.ServerRequest;
import io.headrace.codecs.control.ServerResponse;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.node.Endpoint;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.verticles.cluster.ReportedProblem;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Makes the controller calls that clients use for discovery. */
final class ControllerProbe implements AutoCloseable {
    private static final ServiceName SERVICE =
            ServiceName.create("io.pravega.controller.stream.api.grpc.v1", "ControllerService");
    private static final int TIMEOUT_SECONDS = 5;

    private final Vertx vertx;
    private final GrpcClient client;
    private final String authorization;
    private final SocketAddress controller;

    ControllerProbe(Endpoint controller, Optional<CommandLogin> login) {
        HttpClientOptions options = new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(false)
                .setSsl(login.isPresent())
                .setUseAlpn(login.isPresent());
        login.flatMap(CommandLogin::trust)
                .ifPresent(file -> options.setTrustOptions(new PemTrustOptions().addCertPath(file.toString())));
        login.flatMap(CommandLogin::keyManagerFactory).map(KeyCertOptions::wrap).ifPresent(options::setKeyCertOptions);
        this.vertx = Vertx.vertx();
        this.client = GrpcClient.client(vertx, options);
        this.authorization = login.map(CommandLogin::authorization).orElse("");
        this.controller = SocketAddress.inetSocketAddress(controller.port(), controller.host());
    }

    /** Returns the addresses of all controllers. */
    List<Endpoint> controllers() throws ExecutionException, TimeoutException, InterruptedException {
        return call("getControllerServerList", ServerRequest.getDefaultInstance(), ServerResponse.getDefaultInstance())
                .getNodeURIList()
                .stream()
                .map(ControllerProbe::endpoint)
                .toList();
    }

    /** Returns the segment store responsible for a stream's first segment, which need not exist. */
    Endpoint storeOf(String scope, String stream) throws ExecutionException, TimeoutException, InterruptedException {
        SegmentId segment = SegmentId.newBuilder()
                .setStreamInfo(StreamInfo.newBuilder().setScope(scope).setStream(stream))
                .build();
        return endpoint(call("getURI", segment, NodeUri.getDefaultInstance()));
    }

    /** Returns the problems reported by the server, or by all nodes in its cluster. */
    List<ReportedProblem> problems() throws ExecutionException, TimeoutException, InterruptedException {
        return call("listProblems", ProblemsRequest.getDefaultInstance(), ProblemsResponse.getDefaultInstance())
                .getProblemsList()
                .stream()
                .map(entry ->
                        new ReportedProblem(entry.getKind(), entry.getSubject(), entry.getMessage(), entry.getRemedy()))
                .toList();
    }

    private static Endpoint endpoint(NodeUri node) {
        return new Endpoint(node.getEndpoint(), node.getPort());
    }

    private <Q extends Message, A extends Message> A call(String method, Q message, A responsePrototype)
            throws ExecutionException, TimeoutException, InterruptedException {
        ServiceMethod<A, Q> rpc = ServiceMethod.client(
                SERVICE, method, GrpcMessageEncoder.encoder(), GrpcMessageDecoder.decoder(responsePrototype));
        return client.request(controller, rpc)
                .compose(request -> {
                    if (!authorization.isEmpty()) {
                        request.headers().set(HttpHeaders.AUTHORIZATION, authorization);
                    }
                    return request.send(message);
                })
                .compose(response -> response.last())
                .toCompletionStage()
                .toCompletableFuture()
                .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        var unused = vertx.close();
    }
}
