/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.DeadLetter;
import io.headrace.client.Event;
import io.headrace.client.EventConsumer;
import io.headrace.client.EventPointer;
import io.headrace.client.FailurePolicy;
import io.headrace.client.HandlerException;
import io.headrace.client.KeyRange;
import io.headrace.client.ProcessingException;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.RejectedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.admin.ReplayOptions;
import io.headrace.server.SubscriberAwaiter;
import io.headrace.testkit.runner.TestTier;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a replayed dead letter reaches its group, and nothing else. */
final class DeadLetterReplayTest extends GroupTestBase {
    @Test
    void leavesOriginUnchanged() {
        StreamName account = stream("account", 1);
        StreamName failed = records("failed", 1);
        ReaderGroup group = createCheckpointingGroup("g", account);
        client.writer(account, Serializers.utf8())
                .writeAll(Flowable.just("100", "-70"), amount -> "k")
                .blockingAwait();
        AtomicBoolean isFixed = new AtomicBoolean();
        AtomicInteger balance = new AtomicInteger();
        EventConsumer projection = group.reader("r", Serializers.utf8())
                .with(ConsumerOptions.defaults().withFailurePolicy(FailurePolicy.deadLetter(failed)))
                .handle(event -> event.value().startsWith("-") && !isFixed.get()
                        ? Completable.error(HandlerException.permanent(new IllegalStateException("negative")))
                        : Completable.fromAction(() -> balance.addAndGet(Integer.parseInt(event.value()))));
        await(client.deadLetters(failed).pending().count(), pending -> pending == 1);

        isFixed.set(true);
        client.deadLetters(failed).replay(ReplayOptions.defaults()).blockingGet();
        admin.sealStream(account).blockingAwait();
        projection.completion().blockingAwait();

        assertThat(balance).hasValue(30);
        assertThat(client.reader(account, Serializers.utf8())
                        .events()
                        .map(Event::value)
                        .blockingIterable())
                .containsExactly("100", "-70");
    }

    private void writeLetters(StreamName failed, StreamName origin, int count) {
        client.writer(failed, Serializers.utf8())
                .writeAll(Flowable.range(0, count)
                        .map(i -> StreamRecord.of(event(i))
                                .withKey(event(i).substring(0, 1))
                                .withHeaders(new DeadLetter(
                                                new EventPointer(origin + "/0.#epoch.0", i, 9),
                                                scope + "/g",
                                                1,
                                                "",
                                                Instant.EPOCH)
                                        .headers())))
                .blockingAwait();
    }

    @Test
    void keepsReplaysThroughScalingAndReconfiguration() {
        StreamName orders = records("orders", 1);
        StreamName failed = records("failed", 2);
        ReaderGroup group = createCheckpointingGroup("g", orders);
        writeLetters(failed, orders, 30);
        scale(orders, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        client.deadLetters(failed).replay(ReplayOptions.defaults()).blockingGet();

        group.reconfigure(fastConfig(orders).withMaxCheckpoints(7)).blockingAwait();

        assertReadOnceInOrder(30, SubscriberAwaiter.await(read(group, "r"), 30).values());
    }

    @Test
    void keepsReplaysIfOnlyEndCutChanges() {
        StreamName orders = records("orders", 1);
        StreamName failed = records("failed", 1);
        ReaderGroup group = createCheckpointingGroup("g", orders);
        writeLetters(failed, orders, 3);
        client.deadLetters(failed).replay(ReplayOptions.defaults()).blockingGet();
        client.writer(orders, Serializers.utf8()).write("k", "last").blockingGet();

        Bounds toTail =
                new Bounds(Optional.empty(), Optional.of(admin.tail(orders).blockingGet()));
        group.reconfigure(fastConfig(orders).withStream(orders, toTail)).blockingAwait();

        assertThat(SubscriberAwaiter.await(read(group, "r"), 4).values()).contains("last", event(0), event(2));
    }

    @Test
    void readsNothingFromUnauthorizedStream() {
        StreamName orders = records("orders", 1);
        client.writer(orders, Serializers.utf8()).write("k", "secret").blockingGet();
        Flowable<?> deliveries = createCheckpointingGroup("g", orders)
                .reader("r", Serializers.utf8())
                .withAuthorizer(stream -> Completable.error(new RejectedException("denied " + stream)))
                .deliveries();

        assertThatThrownBy(deliveries::blockingFirst).hasMessage("denied " + orders);
    }

    @Test
    @Tag("long")
    void stopsAtLimitOfGroupUntilMembersCatchUp() {
        StreamName orders = records("orders", 4);
        StreamName failed = records("failed", 1);
        ReaderGroup group = createCheckpointingGroup("g", orders);
        int letters = TestTier.size(1_050, 1_600);
        writeLetters(failed, orders, letters);
        Single<?> replay = client.deadLetters(failed).replay(ReplayOptions.defaults());

        assertThatThrownBy(replay::blockingGet)
                .isInstanceOf(ProcessingException.class)
                .hasMessageContaining("replayed events waiting");
        // An expired session would repeat events, and the members share a busy event loop.
        ConsumerOptions options = ConsumerOptions.defaults().withSessionTimeout(Duration.ofSeconds(HANG_SECONDS));
        TestSubscriber<String> first = read(group, "a", options);
        TestSubscriber<String> second = read(group, "b", options);
        replay.ignoreElement().blockingAwait();

        awaitTotal(letters, first, second);
        assertThat(Flowable.concat(Flowable.fromIterable(first.values()), Flowable.fromIterable(second.values()))
                        .blockingIterable())
                .hasSize(letters)
                .doesNotHaveDuplicates();
    }
}
