/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import static io.headrace.testkit.waiting.Eventually.eventually;

import io.headrace.server.DirectoryTrees;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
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
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/** Measures the server's state every day, and checks that it does not grow during the last week. */
final class FootprintHistory {
    /** Compactions and checkpoints make the values oscillate, so the lowest of this many days counts. */
    private static final int WINDOW_DAYS = 3;

    private static final int MANIFEST_HEADER_BYTES = 13;

    /** The map in which {@code InlineDataStore} keeps the content of small segments. */
    private static final long INLINE_MAP = Long.MAX_VALUE - 2;

    /** A partition has two checkpoints, each with up to two copies. */
    private static final int COPIES_PER_ROW = 4;

    /** The number of final days that are compared. A restart during them would hide growth of the heap. */
    static final int COMPARED_DAYS = 7 + WINDOW_DAYS;

    /** A measured value, with the weekly growth that the random workload can explain. */
    private enum Measure {
        HEAP_BYTES(3 << 20),
        ROWS(150),
        FILES(50),
        SNAPSHOT_BYTES(5_000),
        /** The logs of reader groups grow until they are compacted at 512 KiB, which can take weeks. */
        INLINE_BYTES(60_000),
        /** The tolerance is in addition to the growth of the inline data. */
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
                values.putAll(measureRows());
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

    private Map<Measure, Long> measureRows() throws IOException, RocksDBException {
        long rows = 0;
        long inlineBytes = 0;
        for (Path directory : rowDatabases()) {
            try (Options options = new Options();
                    RocksDB database = RocksDB.openReadOnly(options, directory.toString());
                    RocksIterator row = database.newIterator()) {
                for (row.seekToFirst(); row.isValid(); row.next()) {
                    rows++;
                }
                inlineBytes += compressedInlineBytes(database);
            }
        }
        return Map.of(Measure.ROWS, rows, Measure.INLINE_BYTES, inlineBytes);
    }

    private static long compressedInlineBytes(RocksDB database) {
        try (Slice start = firstKeyOf(INLINE_MAP);
                Slice end = firstKeyOf(INLINE_MAP + 1)) {
            return database.getApproximateSizes(List.of(new Range(start, end)), SizeApproximationFlag.INCLUDE_FILES)[0];
        }
    }

    private static Slice firstKeyOf(long map) {
        return new Slice(ByteBuffer.allocate(Long.BYTES).putLong(map).array());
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
        long inlineGrowth = Math.max(0, lowest(Measure.INLINE_BYTES, last) - lowest(Measure.INLINE_BYTES, last - 7));

        SoftAssertions.assertSoftly(softly -> {
            for (Measure measure : Measure.values()) {
                long before = lowest(measure, last - 7);
                long explained = measure == Measure.CHECKPOINT_BYTES ? COPIES_PER_ROW * inlineGrowth : 0;
                softly.assertThat(before).as("%s", measure).isPositive();
                softly.assertThat(lowest(measure, last) - before)
                        .as("growth of %s in the last week, from %d", measure, before)
                        .isLessThanOrEqualTo(explained + measure.tolerance);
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
