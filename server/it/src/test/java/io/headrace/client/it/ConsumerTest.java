/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClosedException;
import io.headrace.client.ConflictException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.DeadLetter;
import io.headrace.client.Delivery;
import io.headrace.client.DeserializationException;
import io.headrace.client.Event;
import io.headrace.client.FailurePolicy;
import io.headrace.client.GroupReader;
import io.headrace.client.Header;
import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.client.JsonSerializer;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.ProcessingException;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderOptions;
import io.headrace.client.RejectedException;
import io.headrace.client.RetryPolicy;
import io.headrace.client.SealedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.admin.OpenTransaction;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.server.SubscriberAwaiter;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.observers.TestObserver;
import io.reactivex.rxjava3.schedulers.Schedulers;
import io.reactivex.rxjava3.subjects.CompletableSubject;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests acknowledgements, handlers, failure policies and exactly-once output against a server. */
final class ConsumerTest extends GroupTestBase {

    private static final ConsumerOptions TWO_ATTEMPTS = ConsumerOptions.defaults()
            .withRetry(RetryPolicy.attempts(2).withDelays(Duration.ofMillis(1), Duration.ofMillis(1)));

    private static final ConsumerOptions UNORDERED = ConsumerOptions.defaults().withKeyOrder(false);

    private final List<String> handled = new CopyOnWriteArrayList<>();

    /** Creates a group with the default settings on a stream that ends after the given events. */
    private ReaderGroup groupOf(StreamName stream, int events) {
        write(stream, 0, events);
        admin.sealStream(stream).blockingAwait();
        createGroup("g", ReaderGroupConfiguration.of(stream));
        return groups.group("g");
    }

    private static GroupReader<String> reader(ReaderGroup group) {
        return group.reader("r", Serializers.utf8());
    }

    private static <T> TestObserver<T> awaitDone(TestObserver<T> observer) {
        return observer.awaitDone(HANG_SECONDS, TimeUnit.SECONDS);
    }

    private static Throwable errorOf(Completable consumer) {
        return consumer.timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .<Object>materialize()
                .map(result -> Objects.requireNonNull(result.getError(), "no error"))
                .blockingGet();
    }

    private Completable failOn(String poison, Event<String> event) {
        return event.value().equals(poison)
                ? Completable.error(new IllegalStateException("cannot handle"))
                : Completable.fromAction(() -> handled.add(event.value()));
    }

    @Test
    void redeliversQueuedEventsAfterSubscriberFailsOnAnotherThread() {
        AtomicBoolean hasFailed = new AtomicBoolean();
        reader(groupOf(stream("a", 1), 200))
                .deliveries()
                .observeOn(Schedulers.single())
                .doOnNext(delivery -> {
                    if (delivery.value().equals(event(3)) && !hasFailed.getAndSet(true)) {
                        throw new IllegalStateException("cannot handle");
                    }
                    handled.add(delivery.value());
                    delivery.ack();
                })
                .retry(1)
                .ignoreElements()
                .to(consumer -> awaitDone(consumer.test()))
                .assertComplete();
        assertOrder(handled, 7, 200);
    }

    @Test
    void redeliversOnlyUnacknowledgedEvents() {
        ReaderGroup group = groupOf(stream("a", 1), 5);
        TestSubscriber<Delivery<String>> first = SubscriberAwaiter.await(
                reader(group).with(UNORDERED).deliveries().test(), 5);
        List.of(4, 0, 3, 2).forEach(i -> first.values().get(i).ack());
        first.cancel();

        read(group, "r").awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertResult(event(1));
    }

    @Test
    void rejectsDoubleAndStaleAcknowledgements() {
        ReaderGroup group = groupOf(stream("a", 1), 2);
        TestSubscriber<Delivery<String>> reading = SubscriberAwaiter.await(
                reader(group).with(UNORDERED).deliveries().test(), 2);
        Delivery<String> first = reading.values().get(0);
        assertThat(first.ack()).isTrue();
        assertThatThrownBy(first::ack).hasMessageContaining(first.event().pointer() + " has already been acknowledged");
        assertThatThrownBy(() -> first.nack(new Exception())).isInstanceOf(IllegalStateException.class);
        await(
                group.describe().map(ReaderGroupDescription::members),
                members -> members.get(0).offsets().containsValue((long)
                        first.event().pointer().length()));

        group.readerOffline("r").blockingAwait();
        reading.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(ClosedException.class);

        assertThat(reading.values().get(1).ack()).isFalse();
        read(group, "r").awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertResult(event(1));
    }

    @Test
    void redeliversNackedEventBeforeReadingOn() {
        reader(groupOf(stream("a", 1), 3))
                .deliveries()
                .doOnNext(delivery -> {
                    boolean isRejected = delivery.value().equals(event(1)) && delivery.attempt() == 1;
                    assertThat(isRejected ? delivery.nack(new Exception()) : delivery.ack())
                            .isTrue();
                })
                .map(delivery -> delivery.value() + "#" + delivery.attempt())
                .test()
                .awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                .assertResult(event(0) + "#1", event(1) + "#1", event(1) + "#2", event(2) + "#1");
    }

    @Test
    void failsIfDeliveryIsNeverAcknowledged() {
        GroupReader<String> reader =
                reader(groupOf(stream("a", 1), 1)).with(TWO_ATTEMPTS.withAckTimeout(Duration.ofMillis(50)));
        assertThat(errorOf(reader.deliveries().ignoreElements()))
                .isInstanceOf(ProcessingException.class)
                .hasMessageContainingAll(scope + "/a/0.#epoch.0:0-", "was not acknowledged within 50 ms");
    }

    @Test
    void handlesKeysConcurrentlyAndEachKeyInOrder() {
        ReaderGroup group = groupOf(records("a", 1), 70);
        CompletableSubject allKeysStarted = CompletableSubject.create();
        Set<String> busy = ConcurrentHashMap.newKeySet();
        awaitDone(reader(group)
                        .with(ConsumerOptions.defaults().withRetry(RetryPolicy.attempts(1)))
                        .handle(event -> {
                            String key = event.key().orElseThrow();
                            assertThat(busy.add(key)).isTrue();
                            if (busy.size() == 7) {
                                allKeysStarted.onComplete();
                            }
                            return allKeysStarted
                                    .observeOn(Schedulers.computation())
                                    .doOnComplete(() -> {
                                        handled.add(event.value());
                                        busy.remove(key);
                                    });
                        })
                        .completion()
                        .test())
                .assertComplete();
        assertOrder(handled, 7, 70);
    }

    @Test
    void preservesKeyOrderThroughRetriesAndScaling() {
        StreamName stream = stream("a", 2);
        createGroup("g", ReaderGroupConfiguration.of(stream));
        write(stream, 0, 100);
        scale(stream, new KeyRange(0, 0.3), new KeyRange(0.3, 0.7), new KeyRange(0.7, 1));
        write(stream, 100, 100);
        scale(stream, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        write(stream, 200, 100);
        admin.sealStream(stream).blockingAwait();
        Set<String> failedOnce = ConcurrentHashMap.newKeySet();

        awaitDone(reader(groups.group("g"))
                        .with(TWO_ATTEMPTS.withMaxPending(16, 1 << 20))
                        .handle(event -> failOn(
                                        event.value().endsWith("9") && failedOnce.add(event.value())
                                                ? event.value()
                                                : "",
                                        event)
                                .subscribeOn(Schedulers.computation()))
                        .completion()
                        .test())
                .assertComplete();

        assertOrder(handled, 7, 300);
    }

    @Test
    void stopsAtPoisonEventUnlessPolicySkipsIt() {
        GroupReader<String> reader = reader(groupOf(stream("a", 1), 3)).with(TWO_ATTEMPTS);
        ProcessingException failure = (ProcessingException)
                errorOf(reader.handle(event -> failOn(event(1), event)).completion());
        assertThat(failure).hasMessageContaining("in 2 attempts").hasRootCauseMessage("cannot handle");
        assertThat(client.reader(new StreamName(scope, "a"), Serializers.utf8())
                        .fetch(failure.pointer())
                        .blockingGet())
                .isEqualTo(event(1));
        assertThat(handled).containsExactly(event(0));

        awaitDone(reader.with(TWO_ATTEMPTS.withFailurePolicy(FailurePolicy.skip()))
                        .handle(event -> failOn(event(1), event))
                        .completion()
                        .test())
                .assertComplete();
        assertThat(handled).containsExactly(event(0), event(2));
    }

    @Test
    void disposesAndRetriesHandlerThatNeverCompletes() {
        AtomicInteger disposed = new AtomicInteger();
        GroupReader<String> reader =
                reader(groupOf(stream("a", 1), 1)).with(TWO_ATTEMPTS.withAckTimeout(Duration.ofMillis(50)));
        assertThat(errorOf(reader.handle(event -> Completable.never().doOnDispose(disposed::incrementAndGet))
                        .completion()))
                .isInstanceOf(ProcessingException.class)
                .hasCauseInstanceOf(TimeoutException.class);
        assertThat(disposed).hasValue(2);
    }

    @Test
    void deadLettersUndecodableEventWithOriginAndError() {
        StreamName stream = records("a", 1);
        StreamName dead = records("dead", 1);
        Header trace = Header.of("trace", "t-1");
        client.writer(stream, Serializers.utf8())
                .writeAll(Flowable.just("1", "oops", "3")
                        .map(text -> StreamRecord.of(text).withKey("k").withHeader(trace)))
                .blockingAwait();
        GroupReader<Integer> reader =
                groupOf(stream, 0).reader("r", JsonSerializer.of(Integer.class)).with(TWO_ATTEMPTS);
        Throwable failure =
                errorOf(reader.handle(event -> Completable.complete()).completion());
        assertThat(failure).hasCauseInstanceOf(DeserializationException.class);

        awaitDone(reader.with(TWO_ATTEMPTS.withFailurePolicy(FailurePolicy.deadLetter(dead)))
                        .handle(event -> Completable.fromAction(
                                () -> handled.add(event.value().toString())))
                        .completion()
                        .test())
                .assertComplete();

        assertThat(handled).containsExactly("3");
        Event<String> letter = client.reader(dead, Serializers.utf8()).events().blockingFirst();
        assertThat(letter.value()).isEqualTo("oops");
        assertThat(letter.key()).contains("k");
        assertThat(letter.headers()).startsWith(trace);
        DeadLetter description = DeadLetter.of(letter).orElseThrow();
        assertThat(description.origin()).isEqualTo(((ProcessingException) failure).pointer());
        assertThat(description.group()).isEqualTo(scope + "/g");
        assertThat(description.attempts()).isOne();
        assertThat(description.error()).contains("DeserializationException", "caused by");
    }

    @Test
    void deadLettersEventThatWasTooLargeToFetch() {
        StreamName stream = stream("a", 1);
        StreamName dead = records("dead", 1);
        String large = "x".repeat(100_000);
        client.writer(stream, Serializers.utf8()).write(large).ignoreElement().blockingAwait();
        awaitDone(reader(groupOf(stream, 0))
                        .with(ReaderOptions.defaults().withMaxBytesAhead(4096).withMaxValueBytes(1024))
                        .with(TWO_ATTEMPTS.withFailurePolicy(FailurePolicy.deadLetter(dead)))
                        .handle(event -> failOn("", event))
                        .completion()
                        .test())
                .assertComplete();
        assertThat(readAll(dead)).containsExactly(large);
    }

    @Test
    void losesNothingIfDeadLetterStreamIsUnusable() {
        StreamName stream = records("a", 1);
        ReaderGroup group = groupOf(stream, 2);
        StreamName sealed = records("sealed", 1);
        admin.sealStream(sealed).blockingAwait();

        assertThat(deadLetterError(group, new StreamName(scope, "absent")))
                .isInstanceOf(NotFoundException.class)
                .hasMessageContaining("dead-letter stream " + scope + "/absent does not exist");
        assertThat(deadLetterError(group, stream("plain", 1)))
                .isInstanceOf(ConflictException.class)
                .hasMessageContaining("use a stream with the format records");
        assertThat(deadLetterError(group, stream))
                .isInstanceOf(ConflictException.class)
                .hasMessageContaining("would circulate");
        assertThat(deadLetterError(group, sealed))
                .isInstanceOf(ProcessingException.class)
                .hasCauseInstanceOf(SealedException.class);

        assertThat(handled).containsExactly(event(1));
        read(group, "r").awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertResult(event(0));
    }

    private Throwable deadLetterError(ReaderGroup group, StreamName target) {
        return errorOf(reader(group)
                .with(TWO_ATTEMPTS.withFailurePolicy(FailurePolicy.deadLetter(target)))
                .handle(event -> failOn(event(0), event))
                .completion());
    }

    @Test
    void replacesMemberWithSameNameInAnotherClient() {
        StreamName stream = stream("a", 1);
        ReaderGroup group = createManualCheckpointGroup("g", stream);
        write(stream, 0, 2);
        TestSubscriber<Delivery<String>> previous = SubscriberAwaiter.await(
                reader(group).with(UNORDERED).deliveries().test(), 2);

        try (HeadraceClient other = HeadraceClient.connect(server.controller())) {
            TestSubscriber<Delivery<String>> next = reader(
                            other.readerGroups(scope).group("g"))
                    .with(UNORDERED)
                    .deliveries()
                    .test();
            SubscriberAwaiter.await(next, 2);
            previous.values().forEach(Delivery::ack);

            previous.awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                    .assertError(error ->
                            error instanceof ClosedException && error.toString().contains("was replaced"));
            assertThat(group.describe().blockingGet().members()).singleElement().satisfies(member -> {
                assertThat(member.name()).isEqualTo("r");
                assertThat(member.offsets().values()).containsExactly(0L);
                assertThat(member.session().orElseThrow().timeout()).isEqualTo(Duration.ofSeconds(10));
            });
            assertThat(group.removeExpiredReaders().blockingGet()).isEmpty();
        }
    }

    @Test
    void createsGroupIdempotentlyAfterResetAndNamesConflicts() {
        StreamName stream = stream("a", 1);
        ReaderGroupConfiguration settings = ReaderGroupConfiguration.of(stream);
        createGroup("g", settings);
        write(stream, 0, 1);
        groups.group("g")
                .reset(settings.from(Map.of(stream, admin.tail(stream).blockingGet())))
                .blockingAwait();

        assertThat(groups.create("g", settings).blockingGet()).isFalse();
        assertThatThrownBy(
                        () -> groups.create("g", settings.withMaxCheckpoints(7)).blockingGet())
                .hasMessageContaining("maxCheckpoints 3 instead of 7");
    }

    @Test
    void writesEachResultOnceDespiteRetriesAndRestarts() {
        ReaderGroup group = groupOf(records("a", 2), 300);
        StreamName output = records("out", 3);
        Set<String> failedOnce = ConcurrentHashMap.newKeySet();
        ConsumerOptions options = TWO_ATTEMPTS.withMaxPending(40, 1 << 20);
        Set<String> failedTwice = ConcurrentHashMap.newKeySet();

        awaitDone(Completable.defer(() -> reader(group)
                                .with(options)
                                .transform(output, Serializers.utf8(), event -> {
                                    String value = event.value();
                                    // The second failure exhausts the attempts and ends the session.
                                    boolean fails = (value.endsWith("7") && failedOnce.add(value))
                                            || (value.endsWith("77") && failedTwice.add(value));
                                    return Flowable.just(StreamRecord.from(event))
                                            .concatWith(
                                                    fails
                                                            ? Completable.error(new Exception())
                                                            : Completable.complete());
                                })
                                .completion())
                        .retry(error -> error instanceof ProcessingException)
                        .test())
                .assertComplete();

        assertThat(failedTwice).hasSize(3);
        await(client.transactions(output).open().isEmpty(), isEmpty -> isEmpty);
        assertOrder(readAll(output), 7, 300);
    }

    /** The first member fails after storing its position, as if it had crashed before committing its transaction. */
    @Test
    void commitsTransactionThatPredecessorDecided() {
        groupOf(records("a", 1), 14);
        StreamName output = records("out", 1);
        try (FaultyControllerProxy proxy =
                        FaultyControllerProxy.withoutMethod(server.controller(), "commitTransaction");
                HeadraceClient failing = HeadraceClient.connect(proxy.address())) {
            assertThat(errorOf(copy(failing, output))).isInstanceOf(RejectedException.class);
        }
        assertThat(client.transactions(output).open().toList().blockingGet())
                .singleElement()
                .matches(OpenTransaction::isPrepared);
        assertThat(readAll(output)).isEmpty();

        assertCopiedOnce(output, 14);
    }

    @Test
    void abortsTransactionThatPredecessorOnlyPrepared() {
        groupOf(records("a", 1), 14);
        StreamName output = records("out", 1);
        try (FaultyControllerProxy proxy =
                        FaultyControllerProxy.droppingResponses(server.controller(), "prepareTransaction");
                HeadraceClient zombie = HeadraceClient.connect(proxy.address())) {
            TestObserver<Void> stuck = copy(zombie, output).test();
            await(Single.fromCallable(proxy::droppedResponses), dropped -> dropped > 0);

            assertCopiedOnce(output, 14);

            proxy.heal();
            awaitDone(stuck).assertError(HeadraceException.class);
        }
        assertOrder(readAll(output), 7, 14);
    }

    private Completable copy(HeadraceClient from, StreamName output) {
        return reader(from.readerGroups(scope).group("g"))
                .transform(output, Serializers.utf8(), event -> Flowable.just(StreamRecord.from(event)))
                .completion();
    }

    private void assertCopiedOnce(StreamName output, int events) {
        awaitDone(copy(client, output).test()).assertComplete();
        await(client.transactions(output).open().isEmpty(), isEmpty -> isEmpty);
        assertOrder(readAll(output), 7, events);
    }

    @Test
    void boundsOutputOfOneEvent() {
        GroupReader<String> reader = reader(groupOf(stream("a", 1), 1)).with(TWO_ATTEMPTS.withMaxPending(10, 1_000));
        StreamName output = stream("out", 1);
        assertThat(errorOf(reader.transform(
                                output,
                                Serializers.utf8(),
                                event -> Flowable.just(StreamRecord.of("")).repeat())
                        .completion()))
                .hasMessageContaining("the results of one event exceed 1000 bytes");
        assertThat(errorOf(
                        reader.transform(new StreamName(scope, "absent"), Serializers.utf8(), event -> Flowable.empty())
                                .completion()))
                .isInstanceOf(NotFoundException.class);
    }
}
