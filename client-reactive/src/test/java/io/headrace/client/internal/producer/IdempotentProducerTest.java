/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.headrace.client.ClientOptions;
import io.headrace.client.OverloadedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.reactivex.rxjava3.observers.TestObserver;
import io.vertx.grpc.client.GrpcClient;
import java.net.URI;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class IdempotentProducerTest {
    private final ClientLoopGroup loops = ClientLoopGroup.start(1);
    private final ClientLoop loop = loops.all().get(0);

    /** Targets an address with no server listening. */
    private final IdempotentProducer producer = new IdempotentProducer(
            LoopResources.create(
                    loop,
                    GrpcClient.client(loops.vertx()),
                    loops.vertx().createNetClient(),
                    ClientOptions.of(URI.create("tcp://127.0.0.1:1"))),
            new StreamName("scope", "stream"),
            "producer",
            WriterOptions.defaults().withMaxBytesInFlight(1000));

    @AfterEach
    void tearDown() {
        loops.close().toCompletionStage().toCompletableFuture().join();
    }

    @Test
    void limitsBufferedBytesWhileServerIsUnavailable() {
        TestObserver<WriteResult> first = write(1, 2000);
        write(2, 1).awaitDone(HANG_SECONDS, SECONDS).assertError(OverloadedException.class);
        first.assertNoErrors().assertNotComplete();
    }

    private TestObserver<WriteResult> write(long sequence, int bytes) {
        return loop.single(() -> producer.write(sequence, StreamRecord.of(new byte[bytes])))
                .test();
    }
}
