/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.headrace.client.ClientOptions;
import io.headrace.client.ClosedException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.vertx.grpc.client.GrpcClient;
import java.net.URI;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ReaderGroupAdminTest {

    @Test
    void failsAwaitCheckpointAfterClientCloses() {
        ClientLoopGroup loops = ClientLoopGroup.start(1);
        LoopResources resources = LoopResources.create(
                loops.all().get(0),
                GrpcClient.client(loops.vertx()),
                loops.vertx().createNetClient(),
                ClientOptions.of(URI.create("tcp://127.0.0.1:1")));
        ReaderGroupAdmin admin = new ReaderGroupAdmin(resources, "scope", "group");
        loops.close().toCompletionStage().toCompletableFuture().join();
        admin.awaitCheckpoint("checkpoint")
                .test()
                .awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                .assertError(ClosedException.class);
    }
}
