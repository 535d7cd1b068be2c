/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.server.TestServer;
import io.headrace.verticles.gateway.ProblemException;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests producer ownership, including after an idle writer has been closed. The test is in this module because it needs
 * a full server, and in this package because {@link Producers} is not public.
 */
@Timeout(300)
final class ProducersTest {
    private static final int LONG = 10;
    private static final Producers.Name NAME = new Producers.Name(new StreamName("s", "a"), "p");

    @TempDir
    Path data;

    private final Vertx vertx = Vertx.vertx();
    private final Context context = vertx.getOrCreateContext();
    private TestServer server;
    private HeadraceClient client;
    private Producers producers;

    @BeforeEach
    void start() {
        server = TestServer.in(data);
        client = HeadraceClient.connect(server.controller());
        assertThat(client.administration().createScope("s").blockingGet()).isTrue();
        assertThat(client.administration()
                        .createStream(NAME.stream(), StreamConfiguration.fixed(1))
                        .blockingGet())
                .isTrue();
        producers = new Producers(client, context, 1 << 20);
    }

    @AfterEach
    void end() throws Exception {
        client.close();
        server.close();
        var unused = vertx.close().await(60, TimeUnit.SECONDS);
    }

    private <T> T on(Supplier<Future<T>> call) throws Exception {
        Promise<T> done = Promise.promise();
        context.runOnContext(nothing -> call.get().onComplete(done));
        return done.future().await(60, TimeUnit.SECONDS);
    }

    private boolean publish(Producers by, Producers.Owner owner, int sequence) throws Exception {
        return on(() -> by.publish(NAME, owner, sequence, null, new byte[] {1}));
    }

    private void rest() throws Exception {
        on(() -> {
            for (int i = 0; i < LONG; i++) {
                producers.tick();
            }
            return Future.succeededFuture();
        });
    }

    private void makeAnew() {
        Administration admin = client.administration();
        admin.sealStream(NAME.stream())
                .andThen(admin.deleteStream(NAME.stream()))
                .flatMap(deleted -> admin.createStream(NAME.stream(), StreamConfiguration.fixed(1)))
                .ignoreElement()
                .blockingAwait();
    }

    @Test
    void aNewConnectionFindsOutWhatAStreamHasThatWasMadeAnew() throws Exception {
        assertThat(publish(producers, new ArrayList<Producers.Name>()::add, 1)).isTrue();
        makeAnew();
        assertThat(publish(producers, new ArrayList<Producers.Name>()::add, 1))
                .as("event is not a duplicate")
                .isTrue();
    }

    @Test
    void aConnectionThatStaysIsNotToldOfDuplicatesInAFormerStream() throws Exception {
        Producers.Owner owner = name -> {};
        assertThat(publish(producers, owner, 1)).isTrue();
        assertThat(publish(producers, owner, 1)).isFalse();
        makeAnew();
        assertThatThrownBy(() -> publish(producers, owner, 1))
                .isInstanceOf(NotFoundException.class)
                .hasMessageContaining("s/a was deleted");
        assertThat(publish(producers, owner, 1)).isTrue();
    }

    @Test
    void aConnectionThatStaysIsNotToldTheLastNumberOfAFormerStream() throws Exception {
        Producers.Owner owner = name -> {};
        assertThat(publish(producers, owner, 1)).isTrue();
        makeAnew();
        assertThatThrownBy(() -> on(() -> producers.last(NAME, owner))).isInstanceOf(NotFoundException.class);
        assertThat(on(() -> producers.last(NAME, owner))).isZero();
    }

    @Test
    void theNumbersOfAFormerStreamAreForgotten() throws Exception {
        Producers.Owner owner = name -> {};
        assertThat(publish(producers, owner, 1)).isTrue();
        makeAnew();
        assertThatThrownBy(() -> publish(producers, owner, 5)).isInstanceOf(NotFoundException.class);
        assertThat(publish(producers, owner, 1)).isTrue();
        rest();
        assertThat(publish(new Producers(client, context, 1 << 20), name -> {}, 2))
                .isTrue();
        assertThatThrownBy(() -> publish(producers, owner, 2)).hasStackTraceContaining("taken over");
    }

    @Test
    void whoHasRestedIsToldThatAnotherHasTakenOver() throws Exception {
        List<Producers.Name> lost = new ArrayList<>();
        assertThat(publish(producers, lost::add, 1)).isTrue();
        rest();
        assertThat(on(() -> producers.last(NAME, name -> {}))).isEqualTo(1);
        assertThat(lost).containsExactly(NAME);
    }

    @Test
    void aNumberThatAnotherNodeHasStoredIsNoRepeat() throws Exception {
        List<Producers.Name> lost = new ArrayList<>();
        Producers.Owner owner = lost::add;
        assertThat(publish(producers, owner, 1)).isTrue();
        assertThat(publish(producers, owner, 1)).isFalse();
        rest();
        assertThat(publish(new Producers(client, context, 1 << 20), name -> {}, 2))
                .isTrue();
        assertThatThrownBy(() -> publish(producers, owner, 2))
                .hasStackTraceContaining("taken over")
                .hasStackTraceContaining(ProblemException.class.getSimpleName());
        assertThat(lost).containsExactly(NAME);
    }
}
