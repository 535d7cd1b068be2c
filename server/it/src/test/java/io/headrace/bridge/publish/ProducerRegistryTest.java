/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.ProblemException;
import io.headrace.server.TestServer;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests producer ownership, including after an idle writer has been closed. The test is in this module because it needs
 * a full server, and in this package because {@link ProducerRegistry} is not public.
 */
final class ProducerRegistryTest {
    private static final int IDLE_TICKS = 10;
    private static final BudgetOwner ANN = new BudgetOwner("site", "ann");
    private static final BudgetOwner BOB = new BudgetOwner("site", "bob");
    private static final ProducerRegistry.Name NAME = new ProducerRegistry.Name(new StreamName("s", "a"), "p");

    @TempDir
    Path data;

    private final Vertx vertx = Vertx.vertx();
    private final Context context = vertx.getOrCreateContext();
    private TestServer server;
    private HeadraceClient client;
    private ProducerRegistry producers;

    @BeforeEach
    void start() {
        server = TestServer.in(data);
        client = HeadraceClient.connect(server.controller());
        assertThat(client.administration().createScope("s").blockingGet()).isTrue();
        assertThat(client.administration()
                        .createStream(NAME.stream(), StreamConfiguration.fixed(1))
                        .blockingGet())
                .isTrue();
        producers = new ProducerRegistry(client, context, 1 << 20);
    }

    @AfterEach
    void tearDown() throws Exception {
        client.close();
        server.close();
        var unused = vertx.close().await(HANG_SECONDS, TimeUnit.SECONDS);
    }

    private <T> T callOnContext(Supplier<Future<T>> call) throws Exception {
        Promise<T> done = Promise.promise();
        context.runOnContext(nothing -> call.get().onComplete(done));
        return done.future().await(HANG_SECONDS, TimeUnit.SECONDS);
    }

    private boolean publish(ProducerRegistry registry, ProducerRegistry.Owner owner, int sequence) throws Exception {
        return callOnContext(() -> registry.publish(NAME, owner, sequence, StreamRecord.of(new byte[] {1}))
                .map(result -> !result.isDuplicate()));
    }

    private void expireIdleWriters() throws Exception {
        callOnContext(() -> {
            for (int i = 0; i < IDLE_TICKS; i++) {
                producers.tick();
            }
            return Future.succeededFuture();
        });
    }

    private void recreateStream() {
        Administration admin = client.administration();
        admin.sealStream(NAME.stream())
                .andThen(admin.deleteStream(NAME.stream()))
                .flatMap(deleted -> admin.createStream(NAME.stream(), StreamConfiguration.fixed(1)))
                .ignoreElement()
                .blockingAwait();
    }

    private List<Boolean> request(ProducerRegistry registry, int first, int count) throws Exception {
        return callOnContext(() -> registry.publishRequest(
                        NAME, ANN, StreamCreator.NEVER, first, Collections.nCopies(count, StreamRecord.of(new byte[] {1
                        })))
                .map(results ->
                        results.stream().map(result -> !result.isDuplicate()).toList()));
    }

    @Test
    void acceptsRequestsThatAlternateBetweenEventLoops() throws Exception {
        ProducerRegistry other = new ProducerRegistry(client, context, 1 << 20);
        assertThat(request(producers, 1, 2)).containsExactly(true, true);
        assertThat(request(other, 2, 2)).containsExactly(false, true);
        assertThat(request(producers, 4, 1)).containsExactly(true);
        assertThat(request(other, 4, 2)).containsExactly(false, true);
        assertThatThrownBy(() -> request(producers, 7, 1)).hasMessageContaining("expected sequence number 6");
        recreateStream();
        assertThat(request(producers, 1, 1)).containsExactly(true);
    }

    @Test
    void reloadsSequenceForNewConnectionAfterStreamIsRecreated() throws Exception {
        assertThat(publish(producers, new ArrayList<ProducerRegistry.Name>()::add, 1))
                .isTrue();
        recreateStream();
        assertThat(publish(producers, new ArrayList<ProducerRegistry.Name>()::add, 1))
                .as("event is not a duplicate")
                .isTrue();
    }

    @Test
    void doesNotReportDuplicatesFromDeletedStream() throws Exception {
        ProducerRegistry.Owner owner = name -> {};
        assertThat(publish(producers, owner, 1)).isTrue();
        assertThat(publish(producers, owner, 1)).isFalse();
        recreateStream();
        assertThatThrownBy(() -> publish(producers, owner, 1))
                .isInstanceOf(NotFoundException.class)
                .hasMessageContaining("s/a was deleted");
        assertThat(publish(producers, owner, 1)).isTrue();
    }

    @Test
    void doesNotReportLastSequenceOfDeletedStream() throws Exception {
        ProducerRegistry.Owner owner = name -> {};
        assertThat(publish(producers, owner, 1)).isTrue();
        recreateStream();
        assertThatThrownBy(
                        () -> callOnContext(() -> producers.query(NAME, owner).map(ProducerRegistry.Status::last)))
                .isInstanceOf(NotFoundException.class);
        assertThat(callOnContext(() -> producers.query(NAME, owner).map(ProducerRegistry.Status::last)))
                .isZero();
    }

    @Test
    void resetsSequenceWhenStreamIsRecreated() throws Exception {
        ProducerRegistry.Owner owner = name -> {};
        assertThat(publish(producers, owner, 1)).isTrue();
        recreateStream();
        assertThatThrownBy(() -> publish(producers, owner, 5)).isInstanceOf(NotFoundException.class);
        assertThat(publish(producers, owner, 1)).isTrue();
        expireIdleWriters();
        assertThat(publish(new ProducerRegistry(client, context, 1 << 20), name -> {}, 2))
                .isTrue();
        assertThatThrownBy(() -> publish(producers, owner, 2)).hasStackTraceContaining("taken over");
    }

    @Test
    void notifiesIdleOwnerOfTakeover() throws Exception {
        List<ProducerRegistry.Name> lost = new ArrayList<>();
        assertThat(publish(producers, lost::add, 1)).isTrue();
        expireIdleWriters();
        assertThat(callOnContext(() -> producers.query(NAME, name -> {}).map(ProducerRegistry.Status::last)))
                .isEqualTo(1);
        assertThat(lost).containsExactly(NAME);
    }

    @Test
    void treatsSequenceStoredByAnotherNodeAsTakeover() throws Exception {
        List<ProducerRegistry.Name> lost = new ArrayList<>();
        ProducerRegistry.Owner owner = lost::add;
        assertThat(publish(producers, owner, 1)).isTrue();
        assertThat(publish(producers, owner, 1)).isFalse();
        expireIdleWriters();
        assertThat(publish(new ProducerRegistry(client, context, 1 << 20), name -> {}, 2))
                .isTrue();
        assertThatThrownBy(() -> publish(producers, owner, 2))
                .hasStackTraceContaining("taken over")
                .hasStackTraceContaining(ProblemException.class.getSimpleName());
        assertThat(lost).containsExactly(NAME);
    }

    @Test
    void notifiesOwnerOfTakeoverAfterEviction() throws Exception {
        ProducerRegistry small = new ProducerRegistry(client, context, 1 << 20, new ByteBudget(1 << 20), 1);
        AtomicBoolean isTakenOver = new AtomicBoolean();
        publish(small, name -> isTakenOver.set(true), 1);
        callOnContext(() -> small.query(new ProducerRegistry.Name(NAME.stream(), "other"), name -> {}));

        publish(small, name -> {}, 2);

        assertThat(isTakenOver).isTrue();
    }

    @Test
    void detectsTakeoverAtSequenceOfRejectedEvent() throws Exception {
        ProducerRegistry.Owner owner = name -> {};
        publish(producers, owner, 1);
        assertThatThrownBy(() -> publish(producers, owner, 3)).hasMessageContaining("expected sequence number 2");
        expireIdleWriters();
        assertThat(publish(new ProducerRegistry(client, context, 1 << 20), name -> {}, 2))
                .isTrue();

        assertThatThrownBy(() -> publish(producers, owner, 2)).hasStackTraceContaining("taken over");
    }

    @Test
    @Tag("long")
    void chargesNewWritersForTheirSegmentsInAdvance() throws Exception {
        StreamName wide = new StreamName("s", "wide");
        client.administration()
                .createStream(wide, StreamConfiguration.fixed(600))
                .ignoreElement()
                .blockingAwait();
        ByteBudget budget = new ByteBudget(4 << 20);
        ProducerRegistry shared = new ProducerRegistry(client, context, 1 << 20, budget, 1 << 20);
        // Leaves room for two writers of unknown size, but not for one with all these segments.
        long held = (2 << 20) - 2 * GatewayPublisher.SLOW_WRITE_BYTES;
        budget.shareOf(ANN).reserve(held);
        List<Future<List<WriteResult>>> writes = callOnContext(() -> Future.succeededFuture(IntStream.range(0, 2)
                .mapToObj(i -> send(shared, ANN, new ProducerRegistry.Name(wide, "_p" + i), 1))
                .toList()));

        callOnContext(() -> writes.get(0));
        eventually(() -> budget.isContended() || writes.get(1).isComplete());
        assertThat(writes.get(1).succeeded()).isFalse();

        callOnContext(() -> {
            budget.shareOf(ANN).release(held);
            // On a slow machine, it has already given up waiting.
            return writes.get(1)
                    .recover(cause -> cause instanceof ProblemException problem && problem.status() == 429
                            ? Future.succeededFuture()
                            : Future.failedFuture(cause));
        });
    }

    @Test
    void keepsFewerIdleWritersForStreamWithMoreSegments() throws Exception {
        StreamName wide = new StreamName("s", "wide");
        client.administration()
                .createStream(wide, StreamConfiguration.fixed(40))
                .ignoreElement()
                .blockingAwait();
        ProducerRegistry small = new ProducerRegistry(client, context, 1 << 20, new ByteBudget(1 << 20), 100_000);

        for (StreamName stream : List.of(NAME.stream(), wide)) {
            callOnContext(() -> Future.all(IntStream.range(0, 8)
                    .mapToObj(i -> send(small, ANN, new ProducerRegistry.Name(stream, "p" + i), 1))
                    .toList()));
            assertThat(callOnContext(() -> Future.succeededFuture(small.countWriters())))
                    .isEqualTo(stream.equals(wide) ? 2 : 8);
        }
    }

    @Test
    void delaysOnlyClientThatHasUsedItsShareAndKeepsItsOrder() throws Exception {
        ByteBudget budget = new ByteBudget(4 << 20);
        ProducerRegistry shared = new ProducerRegistry(client, context, 1 << 20, budget, 1 << 20);
        budget.shareOf(ANN).reserve(2 << 20);
        List<Future<List<WriteResult>>> delayed = callOnContext(() -> Future.succeededFuture(IntStream.rangeClosed(1, 5)
                .mapToObj(sequence -> send(shared, ANN, NAME, sequence))
                .toList()));

        callOnContext(() -> send(shared, BOB, new ProducerRegistry.Name(NAME.stream(), "other"), 1));
        assertThat(delayed).noneMatch(Future::isComplete);

        callOnContext(() -> {
            budget.shareOf(ANN).release(2 << 20);
            return Future.all(delayed);
        });
        assertThat(delayed).noneMatch(written -> written.result().get(0).isDuplicate());
        assertThat(budget.inFlight()).isZero();
    }

    @Test
    @Tag("long")
    void storesNothingIfShareStaysFull() throws Exception {
        ByteBudget budget = new ByteBudget(4 << 20);
        ProducerRegistry shared = new ProducerRegistry(client, context, 1 << 20, budget, 1 << 20);
        assertThat(request(shared, 1, 1)).containsExactly(true);
        budget.shareOf(ANN).reserve(2 << 20);

        assertThatThrownBy(() -> request(shared, 2, 1)).hasMessageContaining("site/ann has used its share");

        budget.shareOf(ANN).release(2 << 20);
        assertThat(request(shared, 2, 1)).containsExactly(true);
    }

    private static Future<List<WriteResult>> send(
            ProducerRegistry registry, BudgetOwner caller, ProducerRegistry.Name name, int sequence) {
        return registry.publishRequest(
                name, caller, StreamCreator.NEVER, sequence, List.of(StreamRecord.of(new byte[] {1})));
    }
}
