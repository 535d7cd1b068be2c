/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.testkit.waiting.Eventually.eventually;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.server.cli.WikipediaSample;
import io.headrace.testkit.process.ClusterSpec;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * Measures the inputs of {@link AwsCostModel} and prints them as properties, per minute of these phases:
 *
 * <ul>
 *   <li>{@code idle}: real time, without writes.
 *   <li>{@code stepped}: each stream gets a minute's events at once, and then the clock advances by a minute. Chunks and joins
 *       would otherwise take hours to reach their steady state.
 *   <li>{@code live}: real time, one event per append. Checkpoint rates and log frames depend on the timing.
 * </ul>
 */
public final class AwsUsageBenchmark {
    private static final int STREAMS = 1_000;
    private static final int STREAM_BYTES_PER_SECOND = 1_000;
    private static final int WARM_UP_MINUTES = 20;
    private static final int LIVE_MINUTES = 2;

    private interface Phase {
        void run() throws Exception;
    }

    private final List<byte[]> events = WikipediaSample.lines().stream()
            .map(line -> line.getBytes(StandardCharsets.UTF_8))
            .toList();
    private final Random random = new Random(1);
    private final List<EventWriter<byte[]>> writers = new ArrayList<>();
    private final UsageMeter meter;
    private final AtomicLong skippedSeconds;
    private long writtenBytes;

    private AwsUsageBenchmark(UsageMeter meter, AtomicLong skippedSeconds) {
        this.meter = meter;
        this.skippedSeconds = skippedSeconds;
    }

    /** Arguments: a directory, the divisor of the streams, partitions and inline limit, and the stepped minutes. */
    public static void main(String[] args) throws Exception {
        int divisor = Integer.parseInt(args[1]);
        ClusterSpec spec = ClusterSpec.defaults()
                .withQuorums("2/2/2")
                .withoutHazelcast()
                .withPartitions(AwsCostModel.SEGMENTS_PARTITIONS / divisor, Math.max(1, 16 / divisor))
                .with("tier2-inline-mib", Integer.toString(512 / divisor))
                .with("event-loops", "1")
                .with("session-timeout", "30s")
                .with("scrub-rate-mib", "0");
        AtomicLong skipped = new AtomicLong();
        try (CountingS3Server s3 = new CountingS3Server();
                InProcessCluster cluster = new InProcessCluster(Path.of(args[0]), spec.with("tier2", s3.address()))) {
            cluster.setClock(() -> Instant.now().plusSeconds(skipped.get()));
            cluster.startEnsemble();
            for (int zone = 0; zone < cluster.bookies().size(); zone++) {
                cluster.startNode("zone", InProcessCluster.zoneOf(zone));
            }
            cluster.expect(0, "cluster rebalance");
            print("divisor", divisor);
            try (HeadraceClient client = HeadraceClient.connect(
                    URI.create("tcp://" + cluster.firstNode().controller()))) {
                new AwsUsageBenchmark(new UsageMeter(cluster, s3), skipped)
                        .run(client, STREAMS / divisor, Integer.parseInt(args[2]));
            }
        }
    }

    private void run(HeadraceClient client, int streams, int steppedMinutes) throws Exception {
        client.administration().createScope("wiki").blockingGet();
        List<StreamName> names = IntStream.range(0, streams)
                .mapToObj(i -> new StreamName("wiki", "edits-" + i))
                .toList();
        Flowable.fromIterable(names)
                .flatMapSingle(
                        name -> client.administration()
                                .createStream(name, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES)),
                        false,
                        32)
                .ignoreElements()
                .blockingAwait();
        names.forEach(name -> writers.add(client.writer(name, Serializers.bytes())));

        writeStepped(WARM_UP_MINUTES);
        measure("stepped", steppedMinutes, () -> writeStepped(steppedMinutes));
        // All partitions start their flush delay together, so the measurement starts between two flushes.
        writeLive(40);
        measure("live", LIVE_MINUTES, () -> writeLive(60 * LIVE_MINUTES));
        print("crossings", meter.zoneCrossings());
        for (int minute = 0; minute < 8; minute++) {
            skipMinute();
            TimeUnit.SECONDS.sleep(2);
        }
        measure("idle", 1, () -> TimeUnit.MINUTES.sleep(1));
    }

    private void measure(String name, int minutes, Phase phase) throws Exception {
        Map<String, Long> before = meter.counters();
        phase.run();
        meter.counters()
                .forEach((counter, total) ->
                        print(name + "." + counter, (total - before.getOrDefault(counter, 0L)) / (double) minutes));
    }

    private static void print(String name, double value) {
        System.out.printf(Locale.ROOT, "%s=%.2f%n", name, value);
    }

    private byte[] nextEvent() {
        byte[] event = events.get(random.nextInt(events.size()));
        writtenBytes += event.length;
        return event;
    }

    private void writeStepped(int minutes) throws Exception {
        long target = writtenBytes;
        for (int minute = 0; minute < minutes; minute++) {
            List<Completable> writes = new ArrayList<>();
            for (EventWriter<byte[]> writer : writers) {
                List<StreamRecord<byte[]>> batch = new ArrayList<>();
                target += 60 * STREAM_BYTES_PER_SECOND;
                while (writtenBytes < target) {
                    batch.add(StreamRecord.of(nextEvent()).withKey("key"));
                }
                writes.add(writer.writeBatch(batch).ignoreElement());
            }
            Completable.merge(writes).blockingAwait();
            eventually("the nodes report the backlog", () -> meter.backlogBytes() > 0);
            skipMinute();
        }
    }

    private void skipMinute() throws Exception {
        skippedSeconds.addAndGet(60);
        do {
            TimeUnit.MILLISECONDS.sleep(250);
        } while (meter.backlogBytes() > 0);
    }

    private void writeLive(int seconds) {
        long start = writtenBytes;
        long bytesPerTick = (long) writers.size() * STREAM_BYTES_PER_SECOND / 100;
        Flowable.intervalRange(1, seconds * 100L, 0, 10, TimeUnit.MILLISECONDS)
                .flatMapCompletable(tick -> {
                    List<Completable> writes = new ArrayList<>();
                    while (writtenBytes - start < tick * bytesPerTick) {
                        writes.add(writers.get(random.nextInt(writers.size()))
                                .write("key", nextEvent())
                                .ignoreElement());
                    }
                    return Completable.merge(writes);
                })
                .blockingAwait();
    }
}
