/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.client.ConsumerOptions;
import io.headrace.client.Delivery;
import io.headrace.client.EventConsumer;
import io.headrace.client.GroupReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.disposables.Disposable;
import java.net.URI;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Measures reader group consumers; see benchmarks/run consumers. Prints one result per line, as name, tab and value. */
public final class ConsumerBenchmark {

    private static final String SCOPE = "consumers";
    private static final int SMALL_EVENTS = 3_000_000;
    private static final int KEYED_EVENTS = 100_000;
    private static final int KEYS = 1_000;

    private static HeadraceClient client;

    public static void main(String[] args) throws Exception {
        try (HeadraceClient connected = HeadraceClient.connect(URI.create(args[0]))) {
            client = connected;
            switch (args[1]) {
                case "load" -> load();
                case "acks" -> acknowledgements();
                case "handlers" -> handlers();
                case "failover" -> failover(args[0]);
                case "member" -> reader(client.readerGroups(SCOPE).group(args[2]), "victim").handle(event -> Completable.complete()).completion().blockingAwait();
                default -> throw new IllegalArgumentException("unknown measurement " + args[1]);
            }
        }
    }

    private static void load() {
        client.administration().createScope(SCOPE).blockingGet();
        fill("small", StreamFormat.VALUES, SMALL_EVENTS);
        fill("keyed", StreamFormat.RECORDS, KEYED_EVENTS);
        client.administration().createStream(stream("live"), StreamConfiguration.fixed(4).withFormat(StreamFormat.VALUES)).blockingGet();
    }

    private static void fill(String name, StreamFormat format, int events) {
        client.administration().createStream(stream(name), StreamConfiguration.fixed(1).withFormat(format)).blockingGet();
        client.writer(stream(name), Serializers.utf8())
                .writeAll(Flowable.range(0, events).map(i -> i % KEYS + " " + randomText(96)), event -> event.substring(0, event.indexOf(' ')))
                .andThen(client.administration().sealStream(stream(name)))
                .blockingAwait();
    }

    private static StreamName stream(String name) {
        return new StreamName(SCOPE, name);
    }

    private static ReaderGroup newGroup(String stream) {
        String name = UUID.randomUUID().toString();
        client.readerGroups(SCOPE).create(name, ReaderGroupConfiguration.of(stream(stream))).blockingGet();
        return client.readerGroups(SCOPE).group(name);
    }

    private static GroupReader<byte[]> reader(ReaderGroup group, String name) {
        return group.reader(name, Serializers.bytes());
    }

    private static double eventsPerSecond(String stream, int events, Function<GroupReader<byte[]>, Completable> consume) {
        GroupReader<byte[]> reader = reader(newGroup(stream), "r");
        long start = System.nanoTime();
        consume.apply(reader).blockingAwait();
        return events * 1e9 / (System.nanoTime() - start);
    }

    private static void print(String name, double value) {
        System.out.printf("%s\t%.2f%n", name, value);
    }

    private static void acknowledgements() {
        for (int pass = 0; pass < 3; pass++) {
            double acks = eventsPerSecond("small", SMALL_EVENTS, reader -> reader.deliveries().doOnNext(Delivery::ack).ignoreElements());
            double handled = eventsPerSecond("small", SMALL_EVENTS, reader -> reader.handle(event -> Completable.complete()).completion());
            // The earlier passes warm up the JVM.
            if (pass == 2) {
                print("deliveries() with ack(), events/s", acks);
                print("handle() with a no-op handler, events/s", handled);
            }
        }
    }

    private static void handlers() {
        int sequential = 300;
        print("10 ms handler, sequential, events/s", eventsPerSecond("keyed", sequential, reader -> reader.deliveries()
                .take(sequential)
                .concatMapCompletable(delivery -> Completable.timer(10, TimeUnit.MILLISECONDS).doOnComplete(delivery::ack))));
        print("10 ms handler, concurrency 256, events/s", eventsPerSecond("keyed", KEYED_EVENTS, reader -> reader
                .with(ConsumerOptions.defaults().withConcurrency(256))
                .handle(event -> Completable.timer(10, TimeUnit.MILLISECONDS)).completion()));
    }

    /** Joins a group whose only member is another process, and then kills that process. */
    private static void failover(String controller) throws Exception {
        ReaderGroup group = newGroup("live");
        Disposable writing = client.writer(stream("live"), Serializers.utf8())
                .writeAll(Flowable.interval(1, TimeUnit.MILLISECONDS).onBackpressureDrop().map(Object::toString), key -> key)
                .onErrorComplete()
                .subscribe();
        Process victim = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp", System.getProperty("java.class.path"), "ConsumerBenchmark", controller, "member", group.name())
                .inheritIO()
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            secondsUntil(() -> group.describe().blockingGet().members().stream().anyMatch(member -> member.name().equals("victim") && member.offsets().size() == 4));
            Set<String> read = ConcurrentHashMap.newKeySet();
            EventConsumer reading = reader(group, "survivor")
                    .handle(event -> Completable.fromAction(() -> read.add(event.pointer().segment())));
            print("New member reads its share, seconds", secondsUntil(() -> read.size() == 2));
            victim.destroyForcibly();
            print("Segments of a killed member are read again, seconds", secondsUntil(() -> read.size() == 4));
            reading.close().blockingAwait();
        } finally {
            victim.destroyForcibly();
            writing.dispose();
        }
    }

    private static double secondsUntil(BooleanSupplier condition) throws InterruptedException {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - start > TimeUnit.MINUTES.toNanos(2)) {
                throw new IllegalStateException("condition not reached within two minutes");
            }
            TimeUnit.MILLISECONDS.sleep(10);
        }
        return (System.nanoTime() - start) / 1e9;
    }

    private static String randomText(int length) {
        byte[] bytes = new byte[length * 3 / 4];
        ThreadLocalRandom.current().nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }
}
