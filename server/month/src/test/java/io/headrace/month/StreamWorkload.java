/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import static io.headrace.testkit.waiting.Eventually.eventually;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.ScalingPolicy;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The load and the clients of one stream. The load repeats every week, and includes three days without events. */
final class StreamWorkload {
    /** Enough for one segment to exceed one event per second over ten minutes. */
    static final int RUSH_EVENTS = 800;

    private static final int QUIET = -1;

    /** Within the stream's history, beyond which the Pravega client cannot continue. */
    private static final int MAX_IDLE_DAYS = 11;

    /** The last key is reserved for prepared transactions, whose events overtake no others. */
    private static final int PREPARED_KEY = StreamModel.KEYS - 1;

    final StreamAuditor stream;
    final TransactionalWriter transactions;

    /** Readers that stay connected or paused for hours or days. */
    final List<CheckedReader> readers = new ArrayList<>();

    /** Readers that run every few days, until they have caught up. */
    final List<CheckedReader> jobs = new ArrayList<>();

    /** Readers that first run at the end, when their position is older than the stream's history. */
    final List<CheckedReader> dormantReaders = new ArrayList<>();

    final List<WritingClient> writers = new ArrayList<>();

    private final List<WritingClient> dormantWriters = new ArrayList<>();

    /** The writers that have yet to take their turn in this round. */
    private final List<WritingClient> dueWriters = new ArrayList<>();

    private final HeadraceClient client;
    private final InstantSource clock;
    private final Random random;
    private final StreamConfiguration configuration;
    private final List<Integer> rushesByWeekday = new ArrayList<>(List.of(0, 1, 1, 2));
    private int rushes;
    private int hotKey;
    private boolean resumesAllReaders;

    StreamWorkload(
            StreamName name,
            StreamConfiguration configuration,
            HeadraceClient client,
            InstantSource clock,
            Random random) {
        this.client = client;
        this.clock = clock;
        this.random = random;
        this.configuration = configuration;
        client.administration().createStream(name, configuration).blockingGet();
        stream = new StreamAuditor(name, configuration.retention(), client, clock);
        transactions = new TransactionalWriter(client, name);
        Collections.shuffle(rushesByWeekday, random);
        rushesByWeekday.addAll(1 + random.nextInt(3), Collections.nCopies(3, isFixed() ? 0 : QUIET));
    }

    private boolean isFixed() {
        return configuration.scaling() instanceof ScalingPolicy.Fixed;
    }

    void addReader(String kind, ReadingClient reader, CheckedReader.Recovery recovery) throws Exception {
        readers.add(new CheckedReader(kind, reader, recovery, stream));
    }

    /** Adds a client that writes now, and then only at the end. */
    void addDormantWriter(WritingClient writer) throws Exception {
        write(writer, IntStream.range(0, PREPARED_KEY));
        dormantWriters.add(writer);
    }

    void startDay(int day) {
        resumesAllReaders = day % MAX_IDLE_DAYS == 0;
        rushes = isFixed() ? 0 : rushesByWeekday.get((day - 1) % 7);
        hotKey = random.nextInt(PREPARED_KEY);
    }

    /** Returns how many rushes, each of which splits a segment, the stream has today. */
    int rushes() {
        return rushes;
    }

    int segments() {
        return currentSegments().size();
    }

    private List<StreamSegment> currentSegments() {
        return client.administration().currentSegments(stream.name).blockingGet();
    }

    boolean hasMerged() {
        return segments() == configuration.scaling().minSegments();
    }

    void writeToHotKey(int count) throws Exception {
        write(IntStream.generate(() -> hotKey).limit(count));
    }

    /** Writes about {@code count} events, unless the day is quiet. */
    void writeToAllKeys(int count) throws Exception {
        if (rushes != QUIET) {
            write(random.ints(random.nextInt(count * 3 / 4, count * 5 / 4 + 1), 0, PREPARED_KEY));
        }
    }

    private void write(IntStream keys) throws Exception {
        if (dueWriters.isEmpty()) {
            dueWriters.addAll(writers);
        }
        write(dueWriters.remove(random.nextInt(dueWriters.size())), keys);
    }

    private void write(WritingClient writer, IntStream keys) throws Exception {
        List<String> events = stream.model.nextEvents(keys);
        Instant time = clock.instant();
        writer.write(events);
        stream.model.onStored(events, time);
    }

    /** Sometimes commits the transaction of an earlier day, and prepares another. */
    void rollPreparedTransaction() {
        if (rushes != QUIET && random.nextBoolean()) {
            Instant time = clock.instant();
            stream.model.onStored(transactions.commitPrepared(), time);
            transactions.prepare(stream.model.nextEvents(IntStream.of(PREPARED_KEY, PREPARED_KEY)));
        }
    }

    /** Scales the stream as an operator would: manually after a rush, and through its policy on other days with events. */
    void rescale() {
        if (rushes > 0) {
            // The number of choices depends on concurrent merges, and must not affect the later ones.
            Random choices = new Random(random.nextLong());
            eventually(stream.name + " is scaled manually", () -> tryScale(choices));
        } else if (rushes != QUIET) {
            int count = configuration.scaling().minSegments() + random.nextInt(1, 4);
            client.administration()
                    .updateStream(stream.name, configuration.withScaling(new ScalingPolicy.Fixed(count)))
                    .andThen(client.administration().updateStream(stream.name, configuration))
                    .blockingAwait();
        }
    }

    /** Replaces adjacent segments with up to three new ones, and returns whether the server has accepted that. */
    private boolean tryScale(Random choices) {
        List<StreamSegment> current = currentSegments();
        int from = choices.nextInt(current.size());
        List<StreamSegment> replaced = current.subList(from, choices.nextInt(from, current.size()) + 1);
        double low = replaced.get(0).low();
        double high = replaced.get(replaced.size() - 1).high();
        List<KeyRange> ranges = new ArrayList<>();
        for (int remaining = choices.nextInt(1, 4); remaining > 0; remaining--) {
            double end = remaining == 1 ? high : low + (high - low) / remaining;
            ranges.add(new KeyRange(low, end));
            low = end;
        }
        Set<Long> ids = replaced.stream().map(StreamSegment::id).collect(Collectors.toSet());
        try {
            client.administration().scale(stream.name, ids, ranges).blockingAwait();
            return true;
        } catch (ConflictException e) {
            return false;
        }
    }

    /** Sometimes deletes all events, as an operator would. */
    void truncate() {
        if (!isFixed() && random.nextInt(10) == 0) {
            client.administration()
                    .tail(stream.name)
                    .flatMapCompletable(client.administration()::truncate)
                    .blockingAwait();
            stream.model.onTruncated(stream.model.tail());
        }
    }

    void resumeSomeReaders() throws Exception {
        for (CheckedReader reader : readers) {
            if (resumesAllReaders || random.nextInt(10) == 0) {
                reader.resume();
            }
        }
        resumesAllReaders = false;
    }

    void catchUpAndPauseSomeReaders() throws Exception {
        for (CheckedReader reader : readers) {
            reader.catchUp();
            if (random.nextInt(5) == 0) {
                reader.pause();
            }
        }
    }

    void runSomeJobs() throws Exception {
        for (CheckedReader job : jobs) {
            if (random.nextInt(4) == 0) {
                job.runToTail();
            }
        }
    }

    List<CheckedReader> allReaders() {
        return Stream.of(readers, jobs, dormantReaders).flatMap(List::stream).toList();
    }

    private List<WritingClient> allWriters() {
        return Stream.concat(writers.stream(), dormantWriters.stream()).toList();
    }

    /** Lets every client that is still idle write or read once more. */
    void finish() throws Exception {
        for (WritingClient writer : allWriters()) {
            write(writer, IntStream.range(0, PREPARED_KEY));
        }
        for (CheckedReader reader : allReaders()) {
            reader.runToTail();
        }
    }

    void checkReleasedCopy(HeadraceClient copy) {
        stream.checkCopy(copy);
        for (WritingClient writer : allWriters()) {
            if (writer instanceof NumberedProducer producer) {
                producer.checkCopy(copy, stream.name);
            }
        }
    }
}
