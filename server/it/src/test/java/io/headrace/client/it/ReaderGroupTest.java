/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Checkpoint;
import io.headrace.client.ClientOptions;
import io.headrace.client.ClosedException;
import io.headrace.client.ConflictException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.GroupEvent;
import io.headrace.client.GroupEvent.AtCheckpoint;
import io.headrace.client.GroupEvent.Read;
import io.headrace.client.GroupReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.RevisionedStream;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.format.GroupRecordFormat;
import io.headrace.client.internal.format.StateFrames;
import io.headrace.client.internal.group.GroupRecord.SetUpdating;
import io.headrace.client.internal.group.ReaderGroupAdmin;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.headrace.codecs.name.Names;
import io.headrace.server.SubscriberAwaiter;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.observers.TestObserver;
import io.reactivex.rxjava3.processors.PublishProcessor;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import io.vertx.grpc.client.GrpcClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ReaderGroupTest extends GroupTestBase {

    @Test
    void createsListsAndDeletesGroups() {
        StreamName stream = stream("a", 1);
        ReaderGroupConfiguration settings = ReaderGroupConfiguration.of(stream);
        assertThat(groups.create("g", settings).blockingGet()).isTrue();
        assertThat(groups.create("g", settings).blockingGet()).isFalse();
        assertThatThrownBy(
                        () -> groups.create("g", settings.withMaxCheckpoints(7)).blockingGet())
                .isInstanceOf(ConflictException.class);
        createGroup("h", settings);
        assertThat(groups.list().toList().blockingGet()).containsExactlyInAnyOrder("g", "h");
        assertThat(groups.group("g").configuration().blockingGet()).isEqualTo(settings);
        assertThat(groups.delete("g").blockingGet()).isTrue();
        assertThat(groups.delete("g").blockingGet()).isFalse();
        assertThat(groups.list().toList().blockingGet()).containsExactly("h");
        assertThatThrownBy(() -> groups.group("g")
                        .reader("r", Serializers.utf8())
                        .deliveries()
                        .doOnNext(Delivery::ack)
                        .map(Delivery::event)
                        .blockingFirst())
                .isInstanceOf(NotFoundException.class);
    }

    @Test
    void reportsReleasedCuts() {
        StreamName stream = stream("a", 2);
        write(stream, 0, 10);
        createGroup("g", ReaderGroupConfiguration.of(stream).withRetention(Retention.BY_USER));
        ReaderGroup group = groups.group("g");
        assertThat(group.releasedCuts().blockingGet())
                .isEqualTo(Map.of(stream.toString(), admin.head(stream).blockingGet()));
        StreamCut tail = admin.tail(stream).blockingGet();
        group.release(List.of(tail)).blockingAwait();
        assertThat(group.releasedCuts().blockingGet()).isEqualTo(Map.of(stream.toString(), tail));
    }

    @Test
    void distributesSegmentsAndDeliversEachEventOnce() {
        StreamName stream = stream("a", 4);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        TestSubscriber<String> first = read(group, "r1");
        TestSubscriber<String> second = read(group, "r2");
        await(segmentCounts(group), Map.of("r1", 2, "r2", 2)::equals);
        write(stream, 0, 200);
        awaitTotal(200, first, second);
        assertThat(first.values()).isNotEmpty();
        assertThat(second.values()).isNotEmpty();
        assertThat(group.readers().blockingGet()).containsExactly("r1", "r2");
        assertReadOnceInOrder(200, first.values(), second.values());
        first.cancel();
        second.cancel();
        await(group.readers(), Set::isEmpty);
    }

    @Test
    void resumesFromPositionOfDepartedReader() {
        StreamName stream = stream("a", 2);
        write(stream, 0, 50);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        List<String> received = new ArrayList<>(group.reader("r1", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .map(Event::value)
                .take(20)
                .toList()
                .blockingGet());
        received.addAll(group.reader("r2", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .map(Event::value)
                .take(30)
                .toList()
                .blockingGet());
        assertReadOnceInOrder(50, received);
    }

    @Test
    void allowsImmediateRejoin() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 10);
        Flowable<String> one = createCheckpointingGroup("g", stream)
                .reader("r", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .map(Event::value)
                .take(1);
        assertThat(one.repeat(4).toList().blockingGet()).containsExactly(event(0), event(1), event(2), event(3));
    }

    /** The subscription is cancelled while the fifth event is being delivered. */
    @Test
    void redeliversEventsDroppedByConcurrentCancel() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 10);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        PublishProcessor<String> end = PublishProcessor.create();
        List<String> received = group.reader("r1", Serializers.utf8())
                .deliveries()
                .doOnNext(delivery -> {
                    if (delivery.value().equals(event(4))) {
                        CompletableFuture.runAsync(end::onComplete).join();
                    }
                })
                .takeUntil(end)
                .doOnNext(Delivery::ack)
                .map(Delivery::value)
                .toList()
                .blockingGet();
        assertThat(received).hasSize(4);
        TestSubscriber<String> next = SubscriberAwaiter.await(read(group, "r2"), 6);
        assertThat(next.values()).contains(event(4));
        next.cancel();
    }

    @Test
    void leavesGroupOnClientClose() {
        StreamName stream = stream("a", 1);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        HeadraceClient other = HeadraceClient.connect(server.controller());
        TestSubscriber<String> reading = read(other.readerGroups(scope).group("g"), "r1");
        await(segmentCounts(group), Map.of("r1", 1)::equals);
        other.close();
        reading.assertError(ClosedException.class);
        assertThat(group.readers().blockingGet()).isEmpty();
    }

    @Test
    void reportsTruncationOnce() {
        StreamName stream = stream("a", 1);
        Flowable<String> events = createManualCheckpointGroup("g", stream)
                .reader("r", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .map(Event::value);
        Flowable<String> withCheckpoints = createManualCheckpointGroup("h", stream)
                .reader("r", Serializers.utf8())
                .eventsAndCheckpoints()
                .map(read -> ((Read<String>) read).event().value());
        write(stream, 0, 10);
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
        write(stream, 10, 3);
        for (Flowable<String> reading : List.of(events, withCheckpoints)) {
            reading.test().awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(TruncatedException.class);
            assertThat(reading.take(3).toList().blockingGet()).containsExactly(event(10), event(11), event(12));
        }
    }

    @Test
    void failsOfflineReaderAndResumesAtGivenPosition() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 10);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        List<Event<String>> events = new ArrayList<>();
        TestSubscriber<String> first = group.reader("r", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .doOnNext(events::add)
                .map(Event::value)
                .test();
        SubscriberAwaiter.await(first, 10);
        group.readerOffline("r", events.get(3).position()).blockingAwait();
        first.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(ClosedException.class);
        SubscriberAwaiter.await(read(group, "r"), 6)
                .assertValuesOnly(IntStream.range(4, 10).mapToObj(i -> event(i)).toArray(String[]::new));
    }

    @Test
    void isolatesNewReaderFromOfflineReaderWithSameName() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 10);
        createGroup(
                "g",
                fastConfig(stream).withCheckpointInterval(Duration.ZERO).withRefreshInterval(Duration.ofSeconds(1)));
        ReaderGroup group = groups.group("g");
        // No acknowledgements, because a periodic commit would leave no events for the second reader.
        TestSubscriber<String> first = group.reader("r", Serializers.utf8())
                .with(ConsumerOptions.defaults().withKeyOrder(false))
                .deliveries()
                .map(delivery -> delivery.event().value())
                .test();
        SubscriberAwaiter.await(first, 10);
        // The second reader joins and acquires the same segment before the first refreshes the group state.
        group.readerOffline("r").blockingAwait();
        TestSubscriber<String> second = read(group, "r");
        SubscriberAwaiter.await(second, 10);
        first.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(ClosedException.class);
        write(stream, 10, 10);
        SubscriberAwaiter.await(second, 20).assertNoErrors().assertValueCount(20);
        assertThat(first.values()).hasSize(10);
        assertThat(group.readers().blockingGet()).containsExactly("r");
        second.cancel();
    }

    @Test
    void readsSuccessorsAfterPredecessors() {
        StreamName stream = stream("a", 1);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        TestSubscriber<String> first = read(group, "r1");
        TestSubscriber<String> second = read(group, "r2");
        write(stream, 0, 100);
        scale(stream, new KeyRange(0, 0.3), new KeyRange(0.3, 0.7), new KeyRange(0.7, 1));
        write(stream, 100, 100);
        scale(stream, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        write(stream, 200, 100);
        awaitTotal(300, first, second);
        assertReadOnceInOrder(300, first.values(), second.values());
        admin.sealStream(stream).blockingAwait();
        first.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertComplete();
        second.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertComplete();
    }

    @Test
    void isolatesRecreatedGroupFromStaleReader() {
        StreamName stream = stream("a", 1);
        createGroup(
                "g",
                fastConfig(stream).withCheckpointInterval(Duration.ZERO).withRefreshInterval(Duration.ofSeconds(2)));
        write(stream, 0, 10);
        TestSubscriber<String> previous = SubscriberAwaiter.await(read(groups.group("g"), "r"), 10);
        groups.delete("g").ignoreElement().blockingAwait();
        TestSubscriber<String> next = SubscriberAwaiter.await(read(createCheckpointingGroup("g", stream), "r"), 10);
        previous.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(HeadraceException.class);
        write(stream, 10, 10);
        SubscriberAwaiter.await(next, 20).assertNoErrors().cancel();
    }

    @Test
    void completesCheckpointOnPassAndResumesFromIt() {
        StreamName stream = stream("a", 1);
        // Enough events that the reader cannot exhaust them before it reaches the checkpoint.
        int events = 1_000;
        write(stream, 0, events);
        ReaderGroup group = createManualCheckpointGroup("g", stream);
        TestSubscriber<GroupEvent<String>> reading =
                group.reader("r", Serializers.utf8()).eventsAndCheckpoints().test(5);
        SubscriberAwaiter.await(reading, 5);
        TestSubscriber<Checkpoint> checkpointResult =
                group.checkpoint("c").toFlowable().test();
        await(
                Single.fromCallable(() -> {
                    reading.request(1);
                    return reading.values();
                }),
                values -> values.get(values.size() - 1) instanceof AtCheckpoint);
        reading.request(Long.MAX_VALUE);
        int before = reading.values().size() - 1;
        assertThatThrownBy(() -> group.checkpoint("c").blockingGet()).isInstanceOf(ConflictException.class);
        checkpointResult.assertNoValues();
        ((AtCheckpoint<String>) reading.values().get(before)).pass();
        Checkpoint checkpoint = checkpointResult
                .awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                .values()
                .get(0);
        SubscriberAwaiter.await(reading, events + 1).assertValueCount(events + 1);
        StreamCut cut = ((Read<String>) reading.values().get(before - 1))
                .event()
                .position()
                .toStreamCut(stream);
        assertThat(checkpoint).isEqualTo(new Checkpoint("c", Map.of(stream.toString(), cut)));
        assertThat(Checkpoint.fromBytes(checkpoint.toBytes())).isEqualTo(checkpoint);
        assertThat(group.unreadBytes().blockingGet()).isPositive();
        // Events after the last passed checkpoint are redelivered to other readers.
        reading.cancel();
        await(group.readers(), Set::isEmpty);
        SubscriberAwaiter.await(read(group, "s"), events - before).assertValueCount(events - before);
    }

    @Test
    void recordsCheckpointPassedJustBeforeLeaving() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 10);
        ReaderGroup group = createManualCheckpointGroup("g", stream);
        TestSubscriber<GroupEvent<String>> reading =
                group.reader("r", Serializers.utf8()).eventsAndCheckpoints().test(10);
        SubscriberAwaiter.await(reading, 10);
        TestObserver<Checkpoint> checkpointResult = group.checkpoint("c").test();
        reading.request(1);
        AtCheckpoint<String> reached = (AtCheckpoint<String>)
                SubscriberAwaiter.await(reading, 11).values().get(10);
        reached.pass();
        reading.cancel();
        checkpointResult.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertComplete();
        write(stream, 10, 1);
        SubscriberAwaiter.await(read(group, "s"), 1).assertValuesOnly(event(10));
    }

    @Test
    void failsPendingCheckpointOnClientClose() {
        ReaderGroup group = createManualCheckpointGroup("g", stream("a", 1));
        var reading =
                group.reader("r", Serializers.utf8()).eventsAndCheckpoints().test(0);
        await(group.readers(), readers -> readers.contains("r"));
        TestObserver<Checkpoint> checkpointResult;
        try (HeadraceClient other = HeadraceClient.connect(server.controller())) {
            checkpointResult =
                    other.readerGroups(scope).group("g").checkpoint("c").test();
            await(group.describe().map(ReaderGroupDescription::pendingCheckpoints), pending -> !pending.isEmpty());
        }
        checkpointResult.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(ClosedException.class);
        reading.cancel();
    }

    @Test
    void returnsCheckpointAfterLaterOneCompletes() {
        ReaderGroup group = createManualCheckpointGroup("g", stream("a", 1));
        ClientLoopGroup loops = ClientLoopGroup.start(1);
        ClientLoop loop = loops.all().get(0);
        ReaderGroupAdmin control = new ReaderGroupAdmin(
                LoopResources.create(
                        loop,
                        GrpcClient.client(loops.vertx()),
                        loops.vertx().createNetClient(),
                        ClientOptions.of(server.controller())),
                scope,
                "g");
        loop.completable(() -> control.beginCheckpoint("c")).blockingAwait();
        Map<String, StreamCut> cuts = group.streamCuts().blockingGet();
        assertThat(control.awaitCheckpoint("c").blockingGet()).isEqualTo(new Checkpoint("c", cuts));
        loops.close().toCompletionStage().toCompletableFuture().join();
    }

    @Test
    void resetsToCheckpoint() {
        StreamName stream = stream("a", 2);
        ReaderGroup group = createManualCheckpointGroup("g", stream);
        TestSubscriber<String> reading = read(group, "r");
        write(stream, 0, 20);
        SubscriberAwaiter.await(reading, 20);
        Checkpoint checkpoint = group.checkpoint("c").blockingGet();
        write(stream, 20, 20);
        SubscriberAwaiter.await(reading, 40);
        Map<String, StreamCut> cuts = group.streamCuts().blockingGet();
        assertThat(cuts).containsEntry(stream.toString(), admin.tail(stream).blockingGet());
        group.resetTo(checkpoint).blockingAwait();
        assertThat(SubscriberAwaiter.await(reading, 60).values().stream().skip(40))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(20, 40).mapToObj(i -> event(i)).toList());
        group.resetToLastCheckpoint().blockingAwait();
        SubscriberAwaiter.await(reading, 80).assertNoErrors().cancel();
        StreamName other = new StreamName(scope, "b");
        Checkpoint unrelatedCheckpoint =
                new Checkpoint("c", Map.of(other.toString(), new StreamCut(other, Map.of(0L, 0L))));
        assertThatThrownBy(() -> group.resetTo(unrelatedCheckpoint).blockingAwait())
                .hasMessageContaining("the reader group reads");
    }

    /**
     * Simulates a crash during a reset, after the controller was updated and began rejecting checkpoints for the old
     * group state.
     */
    @Test
    @Tag("long")
    void completesInterruptedResetWhenReaderJoins() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 10);
        createGroup("g", fastConfig(stream).withRetention(Retention.BY_CHECKPOINT));
        ReaderGroup group = groups.group("g");
        RevisionedStream<byte[]> state =
                client.revisionedStream(new StreamName(scope, Names.readerGroupStream("g")), Serializers.bytes());
        byte[] before =
                state.oldest().flatMapPublisher(state::read).blockingFirst().value();
        group.reset(group.configuration().blockingGet()).blockingAwait();
        state.write(before).blockingAwait();
        state.write(StateFrames.changes(List.of(GroupRecordFormat.toBytes(new SetUpdating(true)))))
                .blockingAwait();
        SubscriberAwaiter.await(read(group, "r"), 10).assertNoErrors().cancel();
    }

    @Test
    @Tag("long")
    void keepsProgressWhenReaderCompletesInterruptedReconfiguration() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 10);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        GroupReader<String> reader = group.reader("r", Serializers.utf8())
                .with(ConsumerOptions.defaults().withKeyOrder(false));
        reader.deliveries()
                .skip(1)
                .doOnNext(Delivery::ack)
                .take(9)
                .ignoreElements()
                .blockingAwait();
        await(group.readers(), readers -> readers.isEmpty());
        RevisionedStream<byte[]> state =
                client.revisionedStream(new StreamName(scope, Names.readerGroupStream("g")), Serializers.bytes());
        List<byte[]> before = state.oldest()
                .flatMapPublisher(state::read)
                .map(entry -> entry.value())
                .toList()
                .blockingGet();

        // Restores the state of the pause, which the controller is ahead of.
        group.reconfigure(fastConfig(stream).withMaxCheckpoints(7)).blockingAwait();
        Flowable.fromIterable(before).concatMapCompletable(state::write).blockingAwait();
        state.write(StateFrames.changes(List.of(GroupRecordFormat.toBytes(new SetUpdating(true)))))
                .blockingAwait();
        admin.sealStream(stream).blockingAwait();

        assertThat(reader.deliveries()
                        .doOnNext(Delivery::ack)
                        .map(Delivery::value)
                        .toList()
                        .blockingGet())
                .containsExactly(event(0));
    }

    @Test
    void failsResetAfterRepeatedConflicts() {
        ReaderGroupConfiguration settings = fastConfig(stream("a", 1));
        createGroup("g", settings);
        createGroup("other", settings);
        RevisionedStream<byte[]> other =
                client.revisionedStream(new StreamName(scope, Names.readerGroupStream("other")), Serializers.bytes());
        // With another group's ID in the state, the controller rejects every update.
        client.revisionedStream(new StreamName(scope, Names.readerGroupStream("g")), Serializers.bytes())
                .write(other.oldest()
                        .flatMapPublisher(other::read)
                        .blockingFirst()
                        .value())
                .blockingAwait();

        groups.group("g")
                .reset(settings)
                .test()
                .awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                .assertError(ConflictException.class);
    }

    @Test
    void emitsOnlyOnDemand() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 100);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        TestSubscriber<String> reading = group.reader("r", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .map(Event::value)
                .test(3);
        SubscriberAwaiter.await(reading, 3);
        group.checkpoint("c").ignoreElement().blockingAwait();
        reading.assertValueCount(3);
        reading.request(7);
        SubscriberAwaiter.await(reading, 10).assertValueCount(10);
        reading.cancel();
    }
}
