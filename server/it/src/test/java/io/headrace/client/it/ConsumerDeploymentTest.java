/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventConsumer;
import io.headrace.client.EventHandler;
import io.headrace.client.FailurePolicy;
import io.headrace.client.GroupReader;
import io.headrace.client.HandlerException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.ProcessingException;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.RevisionedStream;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.client.internal.vertx.UndeploymentGuard;
import io.headrace.client.spi.admin.GroupReset;
import io.headrace.codecs.name.Names;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.subjects.CompletableSubject;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks an application's final state after deployments, retries and resets, with the default options. */
@Tag("long")
final class ConsumerDeploymentTest extends GroupTestBase {

    private static final int KEYS = 7;

    private final Vertx vertx = Vertx.vertx();
    private final List<String> applied = new CopyOnWriteArrayList<>();
    private StreamName input;
    private ReaderGroup group;

    @BeforeEach
    void createInput() {
        input = records("input", 2);
        createGroup("g", ReaderGroupConfiguration.of(input));
        group = groups.group("g");
    }

    @AfterEach
    void closeVertx() {
        vertx.close().await();
    }

    private GroupReader<String> reader(HeadraceClient from) {
        return from.readerGroups(scope).group("g").reader(UUID.randomUUID().toString(), Serializers.utf8());
    }

    private Completable apply(Event<String> event) {
        return Completable.fromAction(() -> applied.add(event.value()));
    }

    private String deploy(ThreadingModel model, EventHandler<String> handler) {
        Deployable verticle = context ->
                Future.succeededFuture(reader(HeadraceClient.create(vertx, ClientOptions.of(server.controller())))
                        .handle(handler));
        return vertx.deployVerticle(verticle, new DeploymentOptions().setThreadingModel(model))
                .await();
    }

    private void finishAndAssertAppliedOnce(int events) {
        admin.sealStream(input).blockingAwait();
        reader(client).handle(this::apply).completion().blockingAwait();
        assertOrder(applied, KEYS, events);
    }

    @Test
    void startsNoQueuedCallAfterWorkerIsUndeployed() throws Exception {
        write(input, 0, 70);
        CompletableSubject started = CompletableSubject.create();
        CompletableSubject unblocked = CompletableSubject.create();
        CompletableSubject draining = CompletableSubject.create();
        String deployment = deploy(ThreadingModel.WORKER, event -> {
            // The undeployment reaches the consumer on another thread, in the same task as this listener.
            var unused = UndeploymentGuard.runBeforeCallerStops(vertx, () -> {
                vertx.runOnContext(next -> draining.onComplete());
                return Future.succeededFuture();
            });
            started.onComplete();
            // Longer than a task of the worker's queue.
            unblocked.delay(5, TimeUnit.MILLISECONDS).blockingAwait();
            return apply(event);
        });
        started.blockingAwait();

        Future<Void> undeployed = vertx.undeploy(deployment);
        draining.blockingAwait();
        unblocked.onComplete();
        undeployed.await();

        assertThat(applied).hasSize(1);
        finishAndAssertAppliedOnce(70);
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT_LOOP", "WORKER"})
    void repeatsNothingAfterUndeploymentWithCallInProgress(ThreadingModel model) throws Exception {
        write(input, 0, 700);
        Promise<Void> reply = Promise.promise();
        String deployment = deploy(
                model,
                EventHandler.ofFuture(
                        event -> (event.value().equals(event(0)) ? reply.future() : Future.<Void>succeededFuture())
                                .map(done -> applied.add(event.value()))));
        eventually("the other keys are done", () -> applied.size() == 600);

        Future<Void> undeployed = vertx.undeploy(deployment);
        assertThat(group.readers().blockingGet()).hasSize(1);
        assertThat(undeployed.isComplete()).isFalse();
        reply.complete();
        undeployed.await();

        finishAndAssertAppliedOnce(700);
    }

    @Test
    void awaitsEventBusRepliesOfCallsDuringUndeployment() throws Exception {
        write(input, 0, KEYS);
        BlockingQueue<Message<String>> requests = new LinkedBlockingQueue<>();
        vertx.eventBus().<String>consumer("database", requests::add);
        String deployment = deploy(
                ThreadingModel.EVENT_LOOP,
                EventHandler.ofFuture(event -> vertx.eventBus().request("database", event.value())));
        eventually(() -> requests.size() == KEYS);

        Future<Void> undeployed = vertx.undeploy(deployment);
        assertThat(group.readers().blockingGet()).hasSize(1);
        for (Message<String> request : requests) {
            applied.add(request.body());
            request.reply(null);
        }
        undeployed.await();

        finishAndAssertAppliedOnce(KEYS);
    }

    @Test
    void reportsCallThatExceedsDrainTimeout() {
        write(input, 0, 1);
        CompletableSubject started = CompletableSubject.create();
        EventConsumer consumer = reader(client)
                .with(ConsumerOptions.defaults().withDrainTimeout(Duration.ofMillis(10)))
                .handle(event -> Completable.never().doOnSubscribe(call -> started.onComplete()));
        started.blockingAwait();

        assertThatThrownBy(consumer.close()::blockingAwait)
                .isInstanceOf(ProcessingException.class)
                .hasMessageContaining("drainTimeout");
        assertThat(group.readers().blockingGet()).isEmpty();
        finishAndAssertAppliedOnce(1);
    }

    @Test
    void keepsSegmentsWhilePausedAndReportsAssignments() throws Exception {
        List<Set<String>> assignments = new CopyOnWriteArrayList<>();
        EventConsumer consumer =
                reader(client).withAssignmentListener(assignments::add).handle(this::apply);
        consumer.pause();
        write(input, 0, 14);
        eventually(() -> !assignments.isEmpty());
        group.checkpoint("paused").ignoreElement().blockingAwait();
        assertThat(applied).isEmpty();

        consumer.resume();
        eventually(() -> applied.size() == 14);
        consumer.close().blockingAwait();

        assertThat(assignments).extracting(Set::size).containsExactly(2, 0);
        assertThat(group.readers().blockingGet()).isEmpty();
    }

    @Test
    void preservesKeyOrderAfterFailedBatch() {
        write(input, 0, 700);
        admin.sealStream(input).blockingAwait();
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        reader(client)
                .handleBatches(50, events -> {
                    sizes.add(events.size());
                    return sizes.size() == 1
                            ? Completable.error(new IllegalStateException("deadlock detected"))
                            : Flowable.fromIterable(events).concatMapCompletable(this::apply);
                })
                .completion()
                .blockingAwait();

        assertOrder(applied, KEYS, 700);
        assertThat(Collections.max(sizes)).isEqualTo(50);
    }

    @Test
    void preservesKeyOrderIfAllBufferedDeliveriesAreRejected() {
        write(input, 0, 21);
        admin.sealStream(input).blockingAwait();
        AtomicBoolean isDown = new AtomicBoolean(true);
        reader(client)
                .deliveries()
                .buffer(50, TimeUnit.MILLISECONDS, 100)
                .filter(batch -> !batch.isEmpty())
                .blockingForEach(batch -> {
                    if (isDown.getAndSet(false)) {
                        batch.forEach(delivery -> delivery.nack(new IllegalStateException("database is down")));
                    } else {
                        batch.forEach(delivery -> applied.add(delivery.value()));
                        batch.forEach(Delivery::ack);
                    }
                });
        assertOrder(applied, KEYS, 21);
    }

    @Test
    void writesEachResultOnceIfResetWasPlannedEarlier() throws Exception {
        StreamName output = records("output", 1);
        EventConsumer consumer =
                reader(client).transform(output, Serializers.utf8(), event -> Flowable.just(StreamRecord.from(event)));
        for (int round = 0; round < 3; round++) {
            GroupReset stale =
                    GroupReset.plan(client, scope, "g", new CurrentPosition()).blockingGet();
            write(input, 70 * round, 35);
            client.reader(output, Serializers.utf8())
                    .events()
                    .take(70L * round + 35)
                    .blockingSubscribe();
            write(input, 70 * round + 35, 35);
            stale.execute().blockingAwait();
        }
        admin.sealStream(input).andThen(consumer.completion()).blockingAwait();

        await(client.transactions(output).open().isEmpty(), isEmpty -> isEmpty);
        assertOrder(readAll(output), KEYS, 210);
    }

    @Test
    void addsAndRemovesStreamsWithoutMovingOthers() throws Exception {
        StreamName second = records("second", 1);
        write(input, 0, 70);
        write(second, 70, 70);
        admin.sealStream(second).blockingAwait();
        EventConsumer consumer = reader(client).handle(this::apply);
        eventually(() -> applied.size() == 70);

        group.reconfigure(ReaderGroupConfiguration.of(input, second)).blockingAwait();
        await(group.describe().map(ReaderGroupDescription::confirmedCuts), cuts -> cuts.size() == 1);
        group.reconfigure(ReaderGroupConfiguration.of(input, second).withMaxCheckpoints(5))
                .blockingAwait();
        group.reconfigure(ReaderGroupConfiguration.of(input)).blockingAwait();
        write(input, 140, 70);

        admin.sealStream(input).andThen(consumer.completion()).blockingAwait();
        assertOrder(applied, KEYS, 210);
    }

    /** One predecessor of a merged segment has been finished, and the other has not. */
    @Test
    void keepsProgressOfReconfiguredGroupInMidstOfScaling() throws Exception {
        write(input, 0, 70);
        scale(input, new KeyRange(0, 0.99), new KeyRange(0.99, 1));
        write(input, 70, 70);
        HandlerException later = HandlerException.retryAfter(Duration.ofDays(1), new IllegalStateException("not yet"));
        EventConsumer consumer = reader(client)
                .handle(event -> event.value().equals(event(0)) ? Completable.error(later) : apply(event));
        eventually(() -> applied.size() == 60);
        await(segmentCounts(group), shares -> shares.containsValue(1));
        consumer.close().blockingAwait();

        group.reconfigure(ReaderGroupConfiguration.of(input).withMaxCheckpoints(5))
                .blockingAwait();

        finishAndAssertAppliedOnce(140);
    }

    @Test
    void keepsProgressIfResponseToReconfigurationIsLost() {
        write(input, 0, 70);
        HandlerException later = HandlerException.retryAfter(Duration.ofDays(1), new IllegalStateException("not yet"));
        EventConsumer consumer = reader(client)
                .handle(event -> event.value().equals(event(0)) ? Completable.error(later) : apply(event));
        eventually(() -> applied.size() == 60);
        consumer.close().blockingAwait();

        try (var proxy = FaultyControllerProxy.droppingResponses(server.controller(), "updateReaderGroup");
                HeadraceClient operator = HeadraceClient.connect(proxy.address())) {
            var reconfigured = operator.readerGroups(scope)
                    .group("g")
                    .reconfigure(ReaderGroupConfiguration.of(input))
                    .toCompletionStage(true);
            eventually(() -> proxy.droppedResponses() > 0);
            proxy.heal();
            reconfigured.toCompletableFuture().join();
        }

        finishAndAssertAppliedOnce(70);
    }

    @Test
    void rejectsReconfigurationInsteadOfOvertakingSlowCall() throws Exception {
        write(input, 0, 14);
        Promise<Void> reply = Promise.promise();
        CompletableSubject started = CompletableSubject.create();
        EventConsumer consumer = reader(client).handle(EventHandler.ofFuture(event -> {
            started.onComplete();
            return reply.future().map(done -> applied.add(event.value()));
        }));
        started.blockingAwait();

        assertThatThrownBy(group.reconfigure(ReaderGroupConfiguration.of(input))::blockingAwait)
                .hasMessageContaining("did not release its segments");

        reply.complete();
        admin.sealStream(input).andThen(consumer.completion()).blockingAwait();
        assertOrder(applied, KEYS, 14);
    }

    @Test
    void changesEndCutOnlyAfterGroupHasReachedIt() {
        write(input, 0, 70);
        ReaderGroupConfiguration unbounded = ReaderGroupConfiguration.of(input);
        Bounds bounds =
                new Bounds(Optional.empty(), Optional.of(admin.tail(input).blockingGet()));
        group.reconfigure(unbounded.withStream(input, bounds)).blockingAwait();
        write(input, 70, 70);
        assertThatThrownBy(group.reconfigure(unbounded)::blockingAwait)
                .hasMessageContaining("cannot change the end cut");

        reader(client).handle(this::apply).completion().blockingAwait();
        group.reconfigure(unbounded).blockingAwait();

        finishAndAssertAppliedOnce(140);
    }

    /** The controller has stored a reset that never reached the group's state. */
    @Test
    void ignoresStaleCutsOfAbandonedReset() throws Exception {
        RevisionedStream<byte[]> state =
                client.revisionedStream(new StreamName(scope, Names.readerGroupStream("g")), Serializers.bytes());
        byte[] initial =
                state.oldest().flatMapPublisher(state::read).blockingFirst().value();
        group.reconfigure(ReaderGroupConfiguration.of(input))
                .andThen(state.write(initial))
                .blockingAwait();
        write(input, 0, 70);
        EventConsumer consumer = reader(client).handle(this::apply);
        eventually(() -> applied.size() == 70);
        consumer.close().blockingAwait();

        group.reconfigure(ReaderGroupConfiguration.of(input)).blockingAwait();

        finishAndAssertAppliedOnce(70);
    }

    private static final class CurrentPosition implements GroupReset.Target {
        @Override
        public Optional<String> onlyStream() {
            return Optional.empty();
        }

        @Override
        public Optional<ReadFrom> position(StreamName stream) {
            return Optional.empty();
        }
    }

    @Test
    void fillsSubscribersBatchAfterPredecessorLeftWithoutAnswering() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 3);
        Flowable<Delivery<String>> deliveries = createCheckpointingGroup("batches", stream)
                .reader("r", Serializers.utf8())
                .with(ConsumerOptions.defaults().withKeyOrder(false).withFailurePolicy(FailurePolicy.skip()))
                .deliveries();
        deliveries.blockingFirst();

        assertThat(deliveries.buffer(3).blockingFirst())
                .extracting(Delivery::attempt)
                .containsExactly(1, 1, 1);
    }
}
