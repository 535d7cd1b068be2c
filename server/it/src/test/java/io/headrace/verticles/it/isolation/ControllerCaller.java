/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it.isolation;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.Message;
import io.headrace.codecs.control.Controller;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Makes single gRPC calls to the controller, without retries. */
final class ControllerCaller implements AutoCloseable {
    static final ServiceDescriptor SERVICE = Controller.getDescriptor().findServiceByName("ControllerService");
    private static final int PREFIX_BYTES = 5;

    record Response(int status, Buffer body) {
        byte[] message() {
            return body.getBytes(PREFIX_BYTES, body.length());
        }
    }

    private final Vertx vertx = Vertx.vertx();
    private final HttpClient client = vertx.createHttpClient(
            new HttpClientOptions().setProtocolVersion(HttpVersion.HTTP_2).setHttp2ClearTextUpgrade(false));
    private final String address;

    ControllerCaller(IsolationFixture fixture) {
        address = fixture.addresses().controller();
    }

    static String pathOf(String procedure) {
        return "/" + SERVICE.getFullName() + "/" + procedure;
    }

    static byte[] encode(Message message) {
        byte[] bytes = message.toByteArray();
        return ByteBuffer.allocate(PREFIX_BYTES + bytes.length)
                .putInt(1, bytes.length)
                .put(PREFIX_BYTES, bytes)
                .array();
    }

    Response call(String account, String procedure, Message message) throws TimeoutException {
        RequestOptions options = new RequestOptions()
                .setMethod(HttpMethod.POST)
                .setAbsoluteURI("http://" + address + pathOf(procedure))
                .putHeader("content-type", "application/grpc")
                .putHeader("authorization", IsolationFixture.authorization(account));
        Promise<Response> result = Promise.promise();
        vertx.runOnContext(v -> client.request(options)
                .compose(request -> request.send(Buffer.buffer(encode(message))))
                .compose(response -> response.body().map(body -> {
                    String status = Objects.requireNonNullElse(
                            response.getHeader("grpc-status"), response.getTrailer("grpc-status"));
                    return new Response(Integer.parseInt(status), body);
                }))
                .onComplete(result));
        return result.future().await(HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}
