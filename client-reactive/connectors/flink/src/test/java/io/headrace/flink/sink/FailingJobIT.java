/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static io.headrace.flink.FlinkJobUtils.awaitLong;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import io.headrace.connector.LeaseExpiryWaiter;
import io.headrace.flink.FlinkProcessCluster;
import io.headrace.flink.sink.CrashInjectingSink.CrashPoint;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects 200 failures over one hour into a job that reads and writes, covering every checkpoint phase. Use
 * {@code -Dheadrace.minutes} for a shorter run at the same failure rate.
 */
@Tag("soak")
final class FailingJobIT {
    private static final Duration DURATION = Duration.ofMinutes(Long.getLong("headrace.minutes", 60));
    private static final Duration ROUND = Duration.ofSeconds(80);
    private static final long RESTARTS = 200 * DURATION.toMinutes() / 60;
    private static final StreamName STREAM = StreamName.of("shop/numbers");
    private static final String ENDLESS = "100000000";

    /** The sink's lease for unprepared transactions. */
    private static final Duration LEASE = Duration.ofMinutes(1);

    /** The TaskManager's resource usage. */
    private record ResourceUsage(long threads, int metaspaceKib, long sockets) {
        /** Measures usage once the job has recovered. */
        static ResourceUsage measure(FlinkProcessCluster flink, String job) throws Exception {
            awaitLong(() -> flink.metaspace().isPresent());
            flink.awaitNextCheckpoint(job);
            return new ResourceUsage(flink.threads(), flink.metaspace().orElseThrow() >> 10, flink.sockets());
        }
    }

    @Test
    void leaksNoResourcesAcrossRestarts(@TempDir Path directory, @TempDir Path markerDir) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(Files.createDirectory(directory.resolve("server")));
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()));
                FlinkProcessCluster flink =
                        FlinkProcessCluster.start(Files.createDirectory(directory.resolve("flink")))) {
            var unused = client.administration().createScope(STREAM.scope()).blockingGet();
            unused = client.administration()
                    .createStream(STREAM, StreamConfiguration.fixed(3).withFormat(StreamFormat.VALUES))
                    .blockingGet();
            Files.createFile(markerDir.resolve(CrashInjectingSink.THROW_MARKER));
            String job = flink.submit(
                    NumbersJob.class,
                    server.controller(),
                    STREAM.toString(),
                    ENDLESS,
                    "200",
                    "2",
                    markerDir.toString(),
                    "-",
                    "EXACTLY_ONCE",
                    "reading");
            long begin = System.nanoTime();
            CrashPoint.awaitAll(markerDir);
            ResourceUsage first = ResourceUsage.measure(flink, job);
            // A round causes at most five restarts, and fewer if both subtasks fail at the same time.
            for (int round = 1;
                    System.nanoTime() - begin < DURATION.toNanos()
                            || flink.restarts(job).orElse(0) < RESTARTS;
                    round++) {
                long due = begin + Math.min(ROUND.toNanos() * round, DURATION.toNanos());
                awaitLong(() -> System.nanoTime() > due);
                CrashPoint.resetAll(markerDir);
                CrashPoint.awaitAll(markerDir);
            }
            ResourceUsage last = ResourceUsage.measure(flink, job);
            int restarts = flink.restarts(job).orElseThrow();
            flink.stop(job);
            LeaseExpiryWaiter.awaitExpiry(client, STREAM, LEASE);
            List<Integer> numbers = client.reader(STREAM, Serializers.utf8())
                    .until(client.administration().tail(STREAM).blockingGet())
                    .events()
                    .map(event -> Integer.parseInt(event.value()))
                    .toList()
                    .blockingGet();
            System.out.println(
                    restarts + " restarts, " + numbers.size() + " events; first " + first + ", last " + last);

            assertThat(client.transactions(STREAM).open().toList().blockingGet())
                    .isEmpty();
            assertThat(numbers).isNotEmpty();
            int[] next = IntStream.range(0, 10).toArray();
            for (int number : numbers) {
                assertThat(number).isEqualTo(next[number % 10]).isLessThan(numbers.size());
                next[number % 10] += 10;
            }
            // Allow for fluctuation in Flink's pools. Leaking one thread or socket per restart would add 200.
            assertThat(last.threads()).isLessThan(first.threads() + 20);
            assertThat(last.sockets()).isLessThan(first.sockets() + 10);
            assertThat(last.metaspaceKib()).isLessThan(first.metaspaceKib() + 10 * 1024);
        }
    }
}
