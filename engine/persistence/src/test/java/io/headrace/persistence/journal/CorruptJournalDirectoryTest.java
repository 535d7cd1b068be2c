/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that a corrupt journal directory is rejected with a single-line error and left unmodified. */
class CorruptJournalDirectoryTest {
    private static final int FILE_BYTES = 64 << 10;
    private static final int FRAME_BYTES = 10_000;

    /** Enough to reach the third file. */
    private static final int FRAMES = 14;

    @TempDir
    Path tempDir;

    private Path directory;

    @BeforeEach
    void write() throws IOException {
        directory = write("journal");
    }

    private static JournalOptions options(Path directory) {
        return new JournalOptions(directory, FILE_BYTES, 8 * FILE_BYTES);
    }

    private Path write(String name) throws IOException {
        Path written = tempDir.resolve(name);
        try (JournalOwner owner = new JournalOwner();
                JournalLogStore store = JournalLogStore.open(options(written), reason -> {})) {
            PartitionLog log = owner.open(store, "segments-0");
            for (int frame = 1; frame <= FRAMES; frame++) {
                owner.append(log, new byte[FRAME_BYTES]);
            }
        }
        return written;
    }

    private void assertRejected(String message) throws IOException {
        assertRejected(CorruptJournalException.class, message);
    }

    private void assertRejected(Class<? extends Exception> type, String message) throws IOException {
        Map<String, ByteBuffer> before = contents();
        assertThatThrownBy(() -> JournalLogStore.open(options(directory), reason -> {}))
                .isInstanceOf(type)
                .hasMessageContaining(message)
                .hasMessageNotContaining("\n");
        assertThat(contents()).isEqualTo(before);
    }

    private Map<String, ByteBuffer> contents() throws IOException {
        Map<String, ByteBuffer> contents = new TreeMap<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                contents.put(file.toString(), ByteBuffer.wrap(Files.readAllBytes(file)));
            }
        }
        return contents;
    }

    @Test
    void detectsMissingFile() throws IOException {
        for (int number = 1; number <= 3; number++) {
            Path file = directory.resolve(JournalFile.name(number));
            Path moved = Files.move(file, tempDir.resolve("elsewhere"));
            assertRejected("missing");
            Files.move(moved, file);
        }
        JournalLogStore.open(options(directory), reason -> {}).close();
    }

    @Test
    void detectsMissingNewestFileAfterKill() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        try (JournalOwner owner = new JournalOwner();
                JournalLogStore store = JournalLogStore.open(disk, options(directory), reason -> {})) {
            PartitionLog log = owner.open(store, "segments-0");
            for (int frame = 1; frame <= FRAMES; frame++) {
                owner.append(log, new byte[FRAME_BYTES]);
            }
            // Opening a log waits for the background thread. After that, fail all writes to simulate a kill.
            owner.open(store, "segments-1");
            disk.failAfter(0);
        }
        disk.restartProcess();
        disk.delete(JournalFile.name(3));
        assertThatThrownBy(() -> JournalLogStore.open(disk, options(directory), reason -> {}))
                .isInstanceOf(CorruptJournalException.class)
                .hasMessageContaining("is missing");
    }

    @Test
    void rejectsTruncatedFile() throws IOException {
        for (int number = 1; number <= 3; number++) {
            Path file = directory.resolve(JournalFile.name(number));
            byte[] original = Files.readAllBytes(file);
            for (int length : List.of(0, 100, FRAME_BYTES, FRAME_BYTES + 2_000)) {
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    channel.truncate(length);
                }
                assertRejected(directory.toString());
            }
            Files.write(file, original);
        }
    }

    @Test
    void rejectsFileFromAnotherJournal() throws IOException {
        String name = JournalFile.name(2);
        Files.write(directory.resolve(name), Files.readAllBytes(write("other").resolve(name)));
        assertRejected(name + " belongs to another journal");
    }

    @Test
    void upgradesBaselineFormatOnlyAfterSuccessfulRecovery() throws IOException {
        JournalDirectory files = new FileSystemDirectory(directory);
        String current = ChecksummedTextFile.read(files, "format");
        assertThat(current).startsWith("headrace journal 4\n");
        ChecksummedTextFile.write(files, "format", current.replace("journal 4", "journal 3"));
        Path file = directory.resolve(JournalFile.name(2));
        byte[] content = Files.readAllBytes(file);
        Files.delete(file);
        assertRejected("missing");
        assertThat(JournalFormat.read(files).isCurrent()).isFalse();

        Files.write(file, content);
        JournalLogStore.open(options(directory), reason -> {}).close();
        assertThat(ChecksummedTextFile.read(files, "format")).isEqualTo(current);
    }

    @Test
    void rejectsNewerFormatVersion() throws IOException {
        ChecksummedTextFile.write(new FileSystemDirectory(directory), "format", "headrace journal 5\nidentity 1\n");
        assertRejected(LogException.class, "\"headrace journal 5\": the data has a newer format");
    }

    @ParameterizedTest
    @CsvSource({"1, ''", "2, first-masked 1", "3, first-masked 2"})
    void rejectsJournalFromBeforeBaseline(int version, String masking) throws IOException {
        ChecksummedTextFile.write(
                new FileSystemDirectory(directory),
                "format",
                "headrace journal " + version + "\nidentity 1\n" + masking + "\n");
        assertRejected(LogException.class, "headrace mirror");
        assertThatThrownBy(() -> JournalLogStore.deleteSpares(options(directory)))
                .hasMessageContaining("before 0.3.0");
    }

    @Test
    void detectsMissingFormatFile() throws IOException {
        Files.delete(directory.resolve("format"));
        assertRejected("no file named format");
    }
}
