/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import io.headrace.client.ByteStreamWriter;
import io.headrace.client.Delivery;
import io.headrace.client.EventWriter;
import io.headrace.client.KeyValueTable;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroups;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TableRange;
import io.reactivex.rxjava3.core.Flowable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.opentest4j.TestAbortedException;
import org.reactivestreams.Publisher;
import org.reactivestreams.tck.PublisherVerification;
import org.reactivestreams.tck.TestEnvironment;
import org.testng.SkipException;
import org.testng.annotations.Test;

/** Runs the Reactive Streams TCK against the client's publishers. */
@Tag("long")
final class PublisherRulesTest extends ClientTest {
    private static final long TIMEOUT_MILLIS = 10_000;
    private static final long NO_SIGNALS_TIMEOUT_MILLIS = 100;
    /** A group reader drops its subscriber reference only after leaving the group, which requires a write. */
    private static final long REFERENCE_GC_TIMEOUT_MILLIS = 1_000;

    private static final long MAX_ELEMENTS = 1000;

    /** Cached streams and tables, keyed by element count. */
    private final Map<Long, Object> fixtures = new HashMap<>();

    private int lastGroup;

    @TestFactory
    Stream<DynamicTest> verifiesEventPublisher() {
        return rules(
                elements -> client.reader(sealedStream(elements), Serializers.utf8())
                        .events(),
                () -> client.reader(new StreamName(scope, "absent"), Serializers.utf8())
                        .events());
    }

    @TestFactory
    Stream<DynamicTest> verifiesTableEntryPublisher() {
        TableKeySerializer<String> keys = TableKeySerializer.of(Serializers.utf8());
        return rules(
                        elements -> client.table(table(elements), keys, Serializers.utf8())
                                .entries(TableRange.all()),
                        () -> client.table(new TableName(scope, "absent"), keys, Serializers.utf8())
                                .entries(TableRange.all()))
                .filter(rule -> !isSlow(rule));
    }

    @TestFactory
    Stream<DynamicTest> verifiesBytePublisher() {
        return rules(
                        elements -> client.byteReader(bytes(elements))
                                .withBufferBytes(1)
                                .bytes(0),
                        () -> client.byteReader(new StreamName(scope, "absent")).bytes(0))
                .filter(rule -> !isSlow(rule));
    }

    @TestFactory
    Stream<DynamicTest> verifiesGroupEventPublisher() {
        return rules(
                        elements -> group(sealedStream(elements))
                                .reader("r", Serializers.utf8())
                                .deliveries()
                                .doOnNext(Delivery::ack)
                                .map(Delivery::event),
                        () -> client.readerGroups(scope)
                                .group("absent")
                                .reader("r", Serializers.utf8())
                                .deliveries()
                                .doOnNext(Delivery::ack)
                                .map(Delivery::event))
                // A group reader supports only one subscription at a time.
                .filter(rule -> !isSlow(rule) && !rule.getDisplayName().contains("_spec111_"));
    }

    /** Creates a new group for each publisher, because a group delivers each event only once. */
    private ReaderGroup group(StreamName stream) {
        ReaderGroups groups = client.readerGroups(scope);
        String name = "group-" + lastGroup++;
        groups.create(name, ReaderGroupConfiguration.of(stream)).ignoreElement().blockingAwait();
        return groups.group(name);
    }

    /**
     * Identifies the tests for non-positive requests, which always wait for the full timeout. RxJava enforces this rule
     * identically for all publishers.
     */
    private static boolean isSlow(DynamicTest rule) {
        return rule.getDisplayName().contains("_spec309_");
    }

    private <T> Stream<DynamicTest> rules(LongFunction<Publisher<T>> publisher, Supplier<Publisher<T>> failed) {
        return Arrays.stream(PublisherVerification.class.getMethods())
                .filter(method -> method.isAnnotationPresent(Test.class))
                // Skip untestable rules, and multicast rules because two readers may interleave segments differently.
                .filter(method -> !method.getName().startsWith("untested_")
                        && !method.getName().contains("_multicast_"))
                .map(method -> DynamicTest.dynamicTest(
                        method.getName(), () -> check(method, new Verification<>(publisher, failed))));
    }

    private static void check(Method rule, PublisherVerification<?> verification) throws Throwable {
        verification.setUp();
        try {
            rule.invoke(verification);
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof SkipException skipped) {
                throw new TestAbortedException(skipped.getMessage(), skipped);
            }
            throw e.getCause();
        }
    }

    private StreamName sealedStream(long events) {
        return (StreamName) fixtures.computeIfAbsent(events, count -> {
            StreamName stream = stream("with-" + count, 3);
            EventWriter<String> writer = client.writer(stream, Serializers.utf8());
            writer.writeAll(Flowable.rangeLong(0, count).map(i -> "event " + i), event -> event)
                    .andThen(admin.sealStream(stream))
                    .blockingAwait();
            return stream;
        });
    }

    private TableName table(long entries) {
        return (TableName) fixtures.computeIfAbsent(entries, count -> {
            TableName name = new TableName(scope, "with-" + count);
            admin.createTable(name, TableConfiguration.of(3, 8)).ignoreElement().blockingAwait();
            KeyValueTable<String, String> table =
                    client.table(name, TableKeySerializer.of(Serializers.utf8()), Serializers.utf8());
            Flowable.rangeLong(10_000_000, count)
                    .flatMapSingle(i -> table.put("" + i, "v"), false, 64)
                    .ignoreElements()
                    .blockingAwait();
            return name;
        });
    }

    private StreamName bytes(long length) {
        return (StreamName) fixtures.computeIfAbsent(length, count -> {
            StreamName stream = stream("with-" + count, 1);
            ByteStreamWriter writer = client.byteWriter(stream);
            writer.write(ByteBuffer.allocate((int) (long) count))
                    .andThen(writer.seal())
                    .blockingAwait();
            return stream;
        });
    }

    private static final class Verification<T> extends PublisherVerification<T> {
        private final LongFunction<Publisher<T>> publisher;
        private final Supplier<Publisher<T>> failed;

        Verification(LongFunction<Publisher<T>> publisher, Supplier<Publisher<T>> failed) {
            super(new TestEnvironment(TIMEOUT_MILLIS, NO_SIGNALS_TIMEOUT_MILLIS), REFERENCE_GC_TIMEOUT_MILLIS);
            this.publisher = publisher;
            this.failed = failed;
        }

        @Override
        public Publisher<T> createPublisher(long elements) {
            return publisher.apply(elements);
        }

        @Override
        public Publisher<T> createFailedPublisher() {
            return failed.get();
        }

        @Override
        public long maxElementsFromPublisher() {
            return MAX_ELEMENTS;
        }
    }
}
