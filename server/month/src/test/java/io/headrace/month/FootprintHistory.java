/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import static io.headrace.testkit.waiting.Eventually.eventually;

import io.headrace.server.DirectoryTrees;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.stream.LongStream;
import org.assertj.core.api.SoftAssertions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Measures the server's state every day, and checks that it does not grow during the last week. */
final class FootprintHistory {
    /** Compactions and checkpoints make the values oscillate, so the lowest of this many days counts. */
    private static final int WINDOW_DAYS = 3;

    private static final int MANIFEST_HEADER_BYTES = 13;

    /** The number of final days that are compared. A restart during them would hide growth of the heap. */
    static final int COMPARED_DAYS = 7 + WINDOW_DAYS;

    /** A measured value, with the weekly growth that the random workload can explain. */
    private enum Measure {
        HEAP_BYTES(3 << 20),
        ROWS(150),
        FILES(50),
        SNAPSHOT_BYTES(5_000),
        CHECKPOINT_BYTES(120_000);

        final long tolerance;

        Measure(long tolerance) {
            this.tolerance = tolerance;
        }
    }

    private final Deployment deployment;
    private final List<Map<Measure, Long>> samples = new ArrayList<>();

    FootprintHistory(Deployment deployment) {
        this.deployment = deployment;
    }

    /** Adds the values of a day, and returns them as text. */
    String measure() {
        Map<Measure, Long> values = new EnumMap<>(Measure.class);
        eventually("the server's files are readable", () -> {
            try {
                Map<String, Long> files = deployment.files();
                values.put(Measure.FILES, (long) files.size());
                values.put(Measure.SNAPSHOT_BYTES, largestSnapshot(files.keySet()));
                values.put(
                        Measure.CHECKPOINT_BYTES, sizes(files, "checkpoints/").sum());
                values.put(Measure.ROWS, countRows());
                return true;
            } catch (IOException | UncheckedIOException | RocksDBException deletedConcurrently) {
                return false;
            }
        });
        System.gc();
        values.put(
                Measure.HEAP_BYTES,
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
        samples.add(values);
        return values.toString();
    }

    private static LongStream sizes(Map<String, Long> files, String pathPart) {
        return files.entrySet().stream()
                .filter(file -> file.getKey().contains(pathPart))
                .mapToLong(Map.Entry::getValue);
    }

    /** A manifest starts with the name, chunk and length of its snapshot. */
    private long largestSnapshot(Collection<String> files) throws IOException {
        long largest = 0;
        for (String file : files) {
            if (file.endsWith(".manifest")) {
                try (DataInputStream in = new DataInputStream(deployment.open(file))) {
                    in.skipNBytes(MANIFEST_HEADER_BYTES);
                    in.readUTF();
                    in.readUTF();
                    largest = Math.max(largest, in.readLong());
                }
            }
        }
        return largest;
    }

    private long countRows() throws IOException, RocksDBException {
        long rows = 0;
        for (Path directory : rowDatabases()) {
            try (Options options = new Options();
                    RocksDB database = RocksDB.openReadOnly(options, directory.toString());
                    RocksIterator row = database.newIterator()) {
                for (row.seekToFirst(); row.isValid(); row.next()) {
                    rows++;
                }
            }
        }
        return rows;
    }

    /** Returns the database of each partition's latest owner, which is in {@code PARTITION/rows-EPOCH-NUMBER}. */
    private Collection<Path> rowDatabases() throws IOException {
        Comparator<Path> byEpoch = Comparator.comparingLong(
                database -> Long.parseLong(database.getFileName().toString().split("-")[1]));
        Map<Path, Path> byPartition = new HashMap<>();
        for (Path data : deployment.dataDirectories()) {
            for (Path file : DirectoryTrees.files(data.resolve("rows"))) {
                Path database = file.getParent();
                if (file.endsWith("CURRENT")
                        && database.getFileName().toString().startsWith("rows-")) {
                    byPartition.merge(database.getParent().getFileName(), database, BinaryOperator.maxBy(byEpoch));
                }
            }
        }
        return byPartition.values();
    }

    /** Compares the last days with the same weekdays of the week before. */
    void assertFlat() {
        int last = samples.size() - 1;

        SoftAssertions.assertSoftly(softly -> {
            for (Measure measure : Measure.values()) {
                long before = lowest(measure, last - 7);
                softly.assertThat(before).as("%s", measure).isPositive();
                softly.assertThat(lowest(measure, last) - before)
                        .as("growth of %s in the last week, from %d", measure, before)
                        .isLessThanOrEqualTo(measure.tolerance);
            }
        });
    }

    private long lowest(Measure measure, int last) {
        return samples.subList(last + 1 - WINDOW_DAYS, last + 1).stream()
                .mapToLong(sample -> sample.get(measure))
                .min()
                .orElseThrow();
    }
}
