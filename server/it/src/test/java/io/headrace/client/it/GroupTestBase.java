/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.KeyRange;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroups;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.admin.ReaderGroupDescription;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.functions.Predicate;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;

/** Base class for reader group tests. */
abstract class GroupTestBase extends ClientTest {
    protected ReaderGroups groups;

    @BeforeEach
    void openGroups() {
        groups = client.readerGroups(scope);
    }

    protected ReaderGroupConfiguration fastConfig(StreamName stream) {
        return ReaderGroupConfiguration.of(stream)
                .withCheckpointInterval(Duration.ofMillis(300))
                .withRefreshInterval(Duration.ofMillis(100));
    }

    protected StreamName records(String name, int segments) {
        StreamName stream = new StreamName(scope, name);
        admin.createStream(stream, StreamConfiguration.fixed(segments).withFormat(StreamFormat.RECORDS))
                .ignoreElement()
                .blockingAwait();
        return stream;
    }

    protected void createGroup(String name, ReaderGroupConfiguration settings) {
        groups.create(name, settings).ignoreElement().blockingAwait();
    }

    protected ReaderGroup createCheckpointingGroup(String name, StreamName stream) {
        createGroup(name, fastConfig(stream));
        return groups.group(name);
    }

    protected ReaderGroup createManualCheckpointGroup(String name, StreamName stream) {
        createGroup(name, fastConfig(stream).withCheckpointInterval(Duration.ZERO));
        return groups.group(name);
    }

    protected static TestSubscriber<String> read(ReaderGroup group, String reader) {
        return read(group, reader, ConsumerOptions.defaults());
    }

    protected static TestSubscriber<String> read(ReaderGroup group, String reader, ConsumerOptions options) {
        return group.reader(reader, Serializers.utf8())
                .with(options)
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .map(Event::value)
                .test();
    }

    protected static <T> void await(Single<T> query, Predicate<T> condition) {
        query.repeatWhen(again -> again.delay(50, TimeUnit.MILLISECONDS))
                .filter(condition)
                .take(1)
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .ignoreElements()
                .blockingAwait();
    }

    @SafeVarargs
    protected static void awaitTotal(int count, TestSubscriber<String>... subscribers) {
        await(
                Single.fromCallable(() -> {
                    int total = 0;
                    for (TestSubscriber<String> subscriber : subscribers) {
                        subscriber.assertNoErrors();
                        total += subscriber.values().size();
                    }
                    return total;
                }),
                total -> total >= count);
    }

    protected static String event(int i) {
        return i % 7 + "/" + i;
    }

    protected void write(StreamName stream, int first, int count) {
        client.writer(stream, Serializers.utf8())
                .writeAll(Flowable.range(first, count).map(i -> event(i)), e -> e.substring(0, 1))
                .blockingAwait();
    }

    protected void scale(StreamName stream, KeyRange... ranges) {
        Set<Long> ids = admin.currentSegments(stream).blockingGet().stream()
                .map(StreamSegment::id)
                .collect(Collectors.toSet());
        admin.scale(stream, ids, List.of(ranges)).blockingAwait();
    }

    /** Asserts that each event was read exactly once across all readers, in order for each key. */
    @SafeVarargs
    protected static void assertReadOnceInOrder(int count, List<String>... parts) {
        List<String> all = new ArrayList<>();
        for (List<String> part : parts) {
            List<String> copy = List.copyOf(part);
            for (int key = 0; key < 7; key++) {
                String prefix = key + "/";
                assertThat(copy.stream()
                                .filter(event -> event.startsWith(prefix))
                                .map(event -> Integer.parseInt(event.substring(2))))
                        .isSorted();
            }
            all.addAll(copy);
        }
        assertThat(all)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, count).mapToObj(i -> event(i)).toList());
    }

    static Single<Map<String, Integer>> segmentCounts(ReaderGroup group) {
        return group.describe()
                .flattenAsFlowable(ReaderGroupDescription::members)
                .toMap(member -> member.name(), member -> member.offsets().size());
    }
}
