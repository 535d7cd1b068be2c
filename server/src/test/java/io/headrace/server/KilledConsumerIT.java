/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.server.ConsumerProcess.DEAD_LETTERS;
import static io.headrace.server.ConsumerProcess.HANDLED;
import static io.headrace.server.ConsumerProcess.INPUT;
import static io.headrace.server.ConsumerProcess.OUTPUT;
import static io.headrace.server.ConsumerProcess.SCOPE;
import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.ClientOptions;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.testkit.process.RestartableServer;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.runner.ChildJvm;
import io.headrace.testkit.runner.TestTier;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.functions.Predicate;
import io.reactivex.rxjava3.subjects.CompletableSubject;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills and suspends consumer processes and their server, while events are written, handlers fail and the stream scales.
 * {@code -Dheadrace.kills} sets the number of killed consumers.
 */
@Tag("scaled")
@Tag("long")
final class KilledConsumerIT {

    private static final int KILLS = Integer.getInteger("headrace.kills", TestTier.size(4, 100));
    private static final int KEYS = 50;
    private static final Map<String, String> SERVER_ENVIRONMENT =
            Map.of(ServerProcess.JAVA_OPTIONS_VARIABLE, "-Xmx512m -Djava.net.preferIPv4Stack=true " + ChildJvm.OPTIONS);

    private record Consumer(String name, ServerProcess process) {}

    @TempDir
    Path directory;

    private final List<ServerProcess> processes = new ArrayList<>();
    private final Random random = new Random();

    @AfterEach
    void stopProcesses() {
        processes.forEach(ServerProcess::kill);
    }

    @Test
    void handlesEveryEventInOrderAndWritesEachResultOnce() throws Exception {
        RestartableServer server = new RestartableServer("server", directory.resolve("data"), directory);
        URI controller = URI.create(
                "tcp://" + server.start(List.of(), SERVER_ENVIRONMENT).controller());
        processes.add(server.process());
        try (HeadraceClient client =
                HeadraceClient.connect(ClientOptions.of(controller).withDeadline(HANG_LIMIT))) {
            Administration admin = client.administration();
            createResources(client);
            ReaderGroup group = client.readerGroups(SCOPE).group("transformer");
            AtomicInteger written = new AtomicInteger();
            CompletableSubject stopWriting = CompletableSubject.create();
            EventWriter<String> writer = client.writer(INPUT, Serializers.utf8());
            var writing = writer.writeAll(
                            Flowable.interval(5, TimeUnit.MILLISECONDS)
                                    .onBackpressureDrop()
                                    .takeUntil(stopWriting.toFlowable())
                                    .map(tick -> Integer.toString(written.getAndIncrement())),
                            number -> "key-" + Integer.parseInt(number) % KEYS)
                    .test();

            Consumer survivor = start(controller, "pod-a");
            Consumer victim = start(controller, "pod-0");
            for (int round = 1; round <= KILLS; round++) {
                awaitCommit(group, victim);
                if (round % 4 == 2) {
                    suspendUntilExpired(group, victim);
                } else if (round % 4 == 3) {
                    scale(admin, 4 + random.nextInt(4));
                } else if (round % 8 == 4) {
                    server.process().kill();
                    server.start(List.of(), SERVER_ENVIRONMENT);
                    processes.add(server.process());
                }
                awaitCommit(group, victim);
                victim.process.kill();
                // Alternates between fencing the predecessor by its name and waiting for its session to expire.
                Consumer replacement = start(controller, round % 2 == 0 ? victim.name : "pod-" + round);
                victim = survivor;
                survivor = replacement;
            }

            stopWriting.onComplete();
            writing.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertComplete();
            admin.sealStream(INPUT).blockingAwait();
            for (Consumer consumer : List.of(survivor, victim)) {
                assertThat(consumer.process.awaitExit())
                        .as("%s", consumer.process.errorLines())
                        .isZero();
            }
            await(
                    client.transactions(OUTPUT)
                            .open()
                            .filter(open -> open.lease().isEmpty())
                            .isEmpty(),
                    isEmpty -> isEmpty);
            verify(client, written.get());
        }
    }

    private static void createResources(HeadraceClient client) {
        client.administration().createScope(SCOPE).ignoreElement().blockingAwait();
        for (StreamName stream : List.of(INPUT, HANDLED, OUTPUT, DEAD_LETTERS)) {
            client.administration()
                    .createStream(stream, StreamConfiguration.fixed(4).withFormat(StreamFormat.RECORDS))
                    .ignoreElement()
                    .blockingAwait();
        }
        for (String group : List.of("handler", "transformer")) {
            client.readerGroups(SCOPE)
                    .create(group, ReaderGroupConfiguration.of(INPUT))
                    .ignoreElement()
                    .blockingAwait();
        }
    }

    private Consumer start(URI controller, String name) {
        ProcessBuilder command = new ProcessBuilder(ChildJvm.command(
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-Djava.net.preferIPv4Stack=true",
                ConsumerProcess.class.getName(),
                controller.toString(),
                name));
        command.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        processes.add(ServerProcess.start(command, directory, name));
        return new Consumer(name, processes.get(processes.size() - 1));
    }

    /** Waits until the consumer's offsets change, so that the next fault interrupts real work. */
    private static void awaitCommit(ReaderGroup group, Consumer consumer) {
        Single<List<Map<String, Long>>> offsets = group.describe()
                .map(ReaderGroupDescription::members)
                .map(members -> members.stream()
                        .filter(member -> member.name().equals(consumer.name)
                                && !member.offsets().isEmpty())
                        .<Map<String, Long>>map(ReaderGroupDescription.Member::offsets)
                        .toList());
        List<Map<String, Long>> before = await(offsets, current -> !current.isEmpty() || !consumer.process.isAlive());
        await(offsets, current -> (!current.isEmpty() && !current.equals(before)) || !consumer.process.isAlive());
        assertThat(consumer.process.isAlive())
                .as("%s", consumer.process.errorLines())
                .isTrue();
    }

    private static void suspendUntilExpired(ReaderGroup group, Consumer consumer) {
        consumer.process.signal("STOP");
        await(group.readers(), readers -> !readers.contains(consumer.name));
        consumer.process.signal("CONT");
    }

    private static void scale(Administration admin, int segments) {
        Set<Long> current = admin.currentSegments(INPUT).blockingGet().stream()
                .map(StreamSegment::id)
                .collect(Collectors.toSet());
        admin.scale(
                        INPUT,
                        current,
                        IntStream.range(0, segments)
                                .mapToObj(i -> new KeyRange((double) i / segments, (i + 1.0) / segments))
                                .toList())
                .blockingAwait();
    }

    private static <T> T await(Single<T> query, Predicate<T> condition) {
        return query.repeatWhen(again -> again.delay(20, TimeUnit.MILLISECONDS))
                .filter(condition)
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingFirst();
    }

    private static void verify(HeadraceClient client, int written) {
        List<Integer> output = readAll(client, OUTPUT);
        assertThat(output).hasSize(written);
        int[] next = IntStream.range(0, KEYS).toArray();
        for (int number : output) {
            assertThat(number).as("next result for key %d", number % KEYS).isEqualTo(next[number % KEYS]);
            next[number % KEYS] += KEYS;
        }

        // An event may be handled again, but never before the previous event with its key.
        BitSet done = new BitSet();
        readAll(client, DEAD_LETTERS).forEach(done::set);
        assertThat(done.stream().boxed().toList())
                .isEqualTo(IntStream.range(0, written)
                        .filter(ConsumerProcess::isPoison)
                        .boxed()
                        .toList());
        List<Integer> handled = readAll(client, HANDLED);
        for (int number : handled) {
            assertThat(number < KEYS || done.get(number - KEYS))
                    .as("predecessor of event %d is done", number)
                    .isTrue();
            done.set(number);
        }
        assertThat(done.cardinality()).isEqualTo(written);
        System.out.printf(
                "%d kills: %d events, %d results, %d handled again%n",
                KILLS,
                written,
                output.size(),
                handled.size() - Set.copyOf(handled).size());
    }

    private static List<Integer> readAll(HeadraceClient client, StreamName stream) {
        return client.reader(stream, Serializers.utf8())
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .map(event -> Integer.parseInt(event.value()))
                .toList()
                .blockingGet();
    }
}
