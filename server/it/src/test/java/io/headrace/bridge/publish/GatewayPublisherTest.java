/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.headrace.server.TestServer;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class GatewayPublisherTest {
    private static final int CACHE_BYTES = 50_000;

    private final Vertx vertx = Vertx.vertx();
    private final Context context = vertx.getOrCreateContext();
    private TestServer server;
    private HeadraceClient client;
    private GatewayPublisher publisher;

    @BeforeEach
    void start(@TempDir Path data) {
        server = TestServer.in(data);
        client = HeadraceClient.connect(server.controller());
        client.administration().createScope("s").blockingGet();
        publisher = new GatewayPublisher(client, context, 1 << 20, CACHE_BYTES);
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
        vertx.close().await();
    }

    @Test
    void evictsWritersByTheirNumberOfSegments() throws Exception {
        List<StreamName> narrow = List.of(publish("a", 1), publish("b", 1), publish("c", 1));
        StreamName wide = publish("wide", 32);
        assertThat(narrow).allMatch(publisher::hasWriter);

        StreamName latest = publish("latest", 32);

        assertThat(narrow).noneMatch(publisher::hasWriter);
        assertThat(publisher.hasWriter(wide)).isFalse();
        assertThat(publisher.hasWriter(latest)).isTrue();
    }

    private StreamName publish(String name, int segments) throws Exception {
        StreamName stream = new StreamName("s", name);
        StreamCreator creator = missing -> client.administration()
                .createStream(missing, StreamConfiguration.fixed(segments))
                .ignoreElement();
        Promise<WriteResult> done = Promise.promise();
        context.runOnContext(nothing ->
                publisher.publish(stream, creator, StreamRecord.of(new byte[1])).onComplete(done));
        done.future().await(HANG_SECONDS, TimeUnit.SECONDS);
        return stream;
    }
}
