/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.headrace.engine.partition.Frame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.bookkeeper.bookie.DefaultEntryLogger;
import org.apache.bookkeeper.bookie.LedgerDirsManager;
import org.apache.bookkeeper.bookie.storage.EntryLogger;
import org.apache.bookkeeper.common.util.nativeio.NativeIO;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.bookkeeper.util.DiskChecker;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectEntryLogWriterTest {
    private static final long LEDGER = 7;

    @TempDir
    private Path directory;

    private final ServerConfiguration conf = new ServerConfiguration();
    private final Random random = new Random(1);
    private final List<byte[]> entries = new ArrayList<>();
    private final List<Long> locations = new ArrayList<>();
    private LedgerDirsManager directories;

    @BeforeEach
    void configure() throws IOException {
        Files.createDirectory(directory.resolve("current"));
        conf.setLedgerDirNames(new String[] {directory.toString()});
        conf.setEntryLogSizeLimit(2 << 20);
        conf.setNettyMaxFrameSizeBytes(BookieSettings.MAX_REQUEST_BYTES);
        directories = new LedgerDirsManager(conf, conf.getLedgerDirs(), new DiskChecker(0.999f, 0.99f));
    }

    @Test
    void sharesDirectoryWithDefaultLogger() throws IOException {
        for (boolean isDirect : List.of(false, true, false, true)) {
            try (EntryLogger logger = isDirect ? direct() : buffered()) {
                assertReadable(logger);
                for (int bytes : List.of(100, Frame.MAX_BYTES, 4_070, Frame.MAX_BYTES, 1)) {
                    add(logger, bytes);
                    assertReadable(logger);
                }
            }
        }
        try (EntryLogger logger = direct()) {
            long listed = 0;
            for (long log : logger.getFlushedLogIds()) {
                listed += logger.getEntryLogMetadata(log).getTotalSize();
            }
            assertThat(listed)
                    .isEqualTo(entries.stream()
                            .mapToLong(entry -> Integer.BYTES + entry.length)
                            .sum());
        }
    }

    @Test
    void rejectsCorruptEntriesAndScansTheOthers() throws IOException {
        try (EntryLogger logger = direct()) {
            Stream.of(1, 2, 3).forEach(unused -> add(logger, 100));
            long log = locations.get(0) >>> Integer.SIZE;
            try (RandomAccessFile file = new RandomAccessFile(
                    directory.resolve("current/" + log + ".log").toFile(), "rw")) {
                file.setLength(locations.get(2).intValue() + 50);
            }

            assertThatIOException()
                    .isThrownBy(() -> logger.readEntry(LEDGER, 2, locations.get(2)))
                    .withMessageContaining("ends before");
            assertThatIOException()
                    .isThrownBy(() -> logger.readEntry(LEDGER, 0, locations.get(1)))
                    .withMessageContaining("is not entry 0");
            assertThatIOException()
                    .isThrownBy(() -> logger.readEntry(locations.get(0) + 200))
                    .withMessageContaining("has the length");
            assertThat(logger.getEntryLogMetadata(log).containsLedger(LEDGER)).isTrue();
        }
    }

    @Test
    void keepsNoDeletedLogOpen() throws IOException {
        try (EntryLogger logger = direct()) {
            Stream.of(1, 2).forEach(unused -> add(logger, Frame.MAX_BYTES));
            assertReadable(logger);
            long log = locations.get(0) >>> Integer.SIZE;
            assertThat(logger.getEntryLogMetadata(log).containsLedger(LEDGER)).isTrue();

            assertThat(logger.removeEntryLog(log)).isTrue();

            try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
                assertThat(descriptors.map(DirectEntryLogWriterTest::targetOf))
                        .noneMatch(file -> file.startsWith(directory.toString()) && file.endsWith("(deleted)"));
            }
        }
    }

    @Test
    void reportsDirectIoAsUnavailableIfTestWriteFails() throws IOException {
        assertThat(DirectIo.probe(directory.resolve("missing"))).isEmpty();
    }

    private static String targetOf(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (IOException closed) {
            return "";
        }
    }

    private EntryLogger buffered() throws IOException {
        return new DefaultEntryLogger(conf, directories, null, NullStatsLogger.INSTANCE, ByteBufAllocator.DEFAULT);
    }

    private EntryLogger direct() throws IOException {
        Optional<NativeIO> io = DirectIo.probe(directory);
        assumeTrue(io.isPresent(), "requires direct I/O");
        return new DirectEntryLogWriter(conf, directories, io.orElseThrow(), buffered(), ByteBufAllocator.DEFAULT);
    }

    private void add(EntryLogger logger, int bytes) {
        byte[] entry = new byte[2 * Long.BYTES + bytes];
        random.nextBytes(entry);
        ByteBuf buffer = Unpooled.wrappedBuffer(entry).setLong(0, LEDGER).setLong(Long.BYTES, entries.size());
        try {
            locations.add(logger.addEntry(LEDGER, buffer));
            logger.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        entries.add(entry);
    }

    private void assertReadable(EntryLogger logger) throws IOException {
        for (int i = 0; i < entries.size(); i++) {
            ByteBuf read = logger.readEntry(LEDGER, i, locations.get(i));
            assertThat(Arrays.mismatch(ByteBufUtil.getBytes(read), entries.get(i)))
                    .as("first wrong byte of entry %d", i)
                    .isEqualTo(-1);
            read.release();
        }
    }
}
