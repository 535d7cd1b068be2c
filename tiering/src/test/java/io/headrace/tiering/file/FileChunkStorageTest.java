/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorageContract;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.DiskPacer;
import io.headrace.tiering.SeededBytes;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.TestChunkClient;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.spi.AbstractInterruptibleChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class FileChunkStorageTest extends ChunkStorageContract {
    @TempDir
    Path temporary;

    private final CountDownLatch recovered = new CountDownLatch(1);

    @Override
    protected URI address() {
        return root().toUri();
    }

    private Path root() {
        return temporary.resolve("root");
    }

    /** Fails with the OS disk-full error after 1 MiB. */
    @Override
    protected ChunkStorage openSmallStorage() throws IOException {
        AtomicLong freeBytes = new AtomicLong(1 << 20);
        return open(
                (file, options) -> new ScriptedChannel(FileChannel.open(file, options), (call, bytes) -> {
                    if (call.equals("write") && freeBytes.addAndGet(-bytes) < 0) {
                        throw new IOException("No space left on device");
                    }
                }),
                TestChunkClient.LONG_TIMEOUT_OPTIONS);
    }

    /** Simulates an unreachable file server: calls hang and cannot be interrupted. */
    @Override
    protected ChunkStorage openUnresponsiveStorage(StorageOptions options) throws IOException {
        return open(
                (file, mode) -> {
                    new HangingFile().use();
                    throw new IOException("simulated failure after the file system recovered");
                },
                options);
    }

    /** Like a file channel, closes on interrupt, and the close blocks until the hung call returns. */
    private final class HangingFile extends AbstractInterruptibleChannel {
        void use() throws IOException {
            try {
                begin();
                hang();
            } finally {
                end(true);
            }
        }

        @Override
        protected void implCloseChannel() {
            hang();
        }
    }

    private void hang() {
        boolean interrupted = false;
        while (true) {
            try {
                recovered.await();
                break;
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private FileChunkStorage open(FileOpener channels, StorageOptions options) throws IOException {
        return new FileChunkStorage(FileStorageRoot.open(root()), channels, options);
    }

    @AfterEach
    void releaseHungCalls() {
        recovered.countDown();
    }

    @Test
    void handlesPartialWritesOfCompositeBuffer() throws IOException {
        Path file = temporary.resolve("file");
        Files.createFile(file);
        FileOpener partialWrites =
                (path, options) -> new ScriptedChannel(FileChannel.open(path, options), (call, bytes) -> {}) {
                    @Override
                    public int write(ByteBuffer bytes, long position) throws IOException {
                        int part = (bytes.remaining() + 1) / 2;
                        int written = super.write(bytes.slice(bytes.position(), part), position);
                        bytes.position(bytes.position() + written);
                        return written;
                    }
                };
        byte[] all = SeededBytes.of(1, 0, 3_000);
        ByteBuf pieces = Unpooled.wrappedBuffer(
                Unpooled.wrappedBuffer(all, 0, 1_000),
                Unpooled.wrappedBuffer(all, 1_000, 500),
                Unpooled.wrappedBuffer(all, 1_500, 1_500));
        FileChunk chunk = new FileChunk(file, partialWrites, DiskPacer.NONE);
        chunk.append(0, pieces);
        chunk.close();
        assertThat(Files.readAllBytes(file)).isEqualTo(all);
    }

    @Test
    void supportsOffsetsAboveTwoGibibytes() throws IOException {
        TestChunkClient chunks = newClient();
        long length = (1L << 31) + 100;
        Files.createDirectories(root().resolve(directory));
        try (FileChannel sparse = FileChannel.open(
                root().resolve(directory).resolve("sparse"),
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.WRITE,
                StandardOpenOption.SPARSE)) {
            sparse.write(ByteBuffer.allocate(1), length - 11);
            FileChunk chunk =
                    new FileChunk(root().resolve(directory).resolve("sparse"), FileChannel::open, DiskPacer.NONE);
            for (long offset : new long[] {(1L << 31) - 1, (1L << 31) + 1, length - 10}) {
                chunk.append(offset, Unpooled.wrappedBuffer(SeededBytes.of(1, offset, 10)));
            }
            chunk.seal(length);
        }
        assertThat(chunks.length(name("sparse"))).isEqualTo(length);
        for (long offset : new long[] {(1L << 31) + 1, length - 10}) {
            assertThat(chunks.read(name("sparse"), offset, 10)).isEqualTo(SeededBytes.of(1, offset, 10));
        }
        assertThat(chunks.read(name("sparse"), (1L << 31) - 1, 2)).isEqualTo(SeededBytes.of(1, (1L << 31) - 1, 2));
        assertFails(Kind.INVALID_OFFSET, () -> chunks.read(name("sparse"), length, 1));
    }

    @Test
    void mapsChunkNamesToEscapedPaths() throws IOException {
        TestChunkClient chunks = newClient();
        chunks.put("a/../b#1/.c", SeededBytes.of(1, 10));
        assertThat(root().resolve("a/%2E./b%231/%2Ec")).isRegularFile();
        chunks.delete("a/../b#1/.c");
        try (var files = Files.list(root())) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder(".headrace-chunks", ".temporary");
        }
    }

    @Test
    void preservesHardLinkWhenDeletingLargeChunk() throws IOException {
        TestChunkClient chunks = newClient();
        byte[] all = SeededBytes.of(1, 0, 2 * DiskPacer.DELETION_STEP_BYTES + 1);
        chunks.put("large/copied", all);
        chunks.put("large/single", all);
        Path copy = temporary.resolve("copy");
        Files.createLink(copy, root().resolve("large/copied"));
        chunks.delete("large/copied");
        chunks.delete("large/single");
        assertThat(root().resolve("large")).doesNotExist();
        assertThat(root().resolve(".temporary")).isEmptyDirectory();
        assertThat(Files.readAllBytes(copy)).isEqualTo(all);
    }

    @Test
    void rejectsChunkAsDirectory() {
        assertChunkCannotBeDirectory();
    }

    /** The layout is a persistent format that all later versions must be able to read. */
    @Test
    void storesLayoutVersionAndIdentityInMarker() throws IOException {
        Path marker = root().resolve(".headrace-chunks");
        assertThat(Files.exists(marker)).isFalse();
        String identity = newClient().identity();
        assertThat(Files.readString(marker)).isEqualTo("headrace chunks 1\n" + identity + "\n");

        String other = "0b7c7e0c-4d0f-4f0e-9d9b-2f6f0c6a7a11";
        Files.writeString(marker, "headrace chunks 1\n" + other + "\n");
        assertThat(newClient().identity()).isEqualTo(other);
        Files.writeString(marker, "headrace chunks 2\n" + other + "\n");
        assertFails(Kind.BAD_REQUEST, this::newClient);
        for (String corrupt : List.of("", "headrace chunks 1\n", "headrace chunks 1\n" + other, "\0".repeat(55))) {
            Files.writeString(marker, corrupt);
            assertFails(Kind.CORRUPT, this::newClient);
        }
    }

    /** Rereading the directory would return the file created after the first page. */
    @Test
    @Tag("long")
    void doesNotRereadDirectoryForEachPage() throws IOException {
        TestChunkClient chunks = newClient();
        Path files = Files.createDirectories(root().resolve(directory));
        int count = ChunkDirectoryManager.LISTING_BATCH_SIZE + 1_500;
        for (int i = 0; i < count; i++) {
            Files.createFile(files.resolve(Integer.toString(100_000 + i)));
        }
        ChunkPage page = chunks.page(directory + "/", null, 1_000);
        Files.createFile(files.resolve("101500-late"));
        List<ChunkInfo> found = new ArrayList<>(page.chunks());
        while (page.next() != null) {
            page = chunks.page(directory + "/", page.next(), 1_000);
            found.addAll(page.chunks());
        }
        assertThat(found)
                .isEqualTo(IntStream.range(0, count)
                        .mapToObj(i -> new ChunkInfo(name(Integer.toString(100_000 + i)), 0))
                        .toList());
        assertThat(chunks.list(directory + "/", 1_000)).hasSize(count + 1);
    }

    @Test
    void rejectsDirectoryWithUnrelatedFiles() throws IOException {
        Files.createDirectories(root());
        Files.writeString(root().resolve("letter.txt"), "Dear");
        assertFails(Kind.BAD_REQUEST, this::newClient);
        try (var files = Files.list(root())) {
            assertThat(files).containsExactly(root().resolve("letter.txt"));
        }
        Files.delete(root().resolve("letter.txt"));
        Files.createDirectory(root().resolve("lost+found"));
        newClient().put("a", SeededBytes.of(1, 1));
    }

    /**
     * An unmounted mount point is either empty, or contains the marker of a server that was started before the file
     * system was mounted.
     */
    @Test
    void reportsUnmountedDirectoryAsUnavailable() throws IOException {
        TestChunkClient chunks = newClient();
        chunks.put(name("a"), SeededBytes.of(1, 10));
        Files.move(root(), temporary.resolve("elsewhere"));
        Files.createDirectory(root());
        assertAllOperationsUnavailable(chunks);
        try (var files = Files.list(root())) {
            assertThat(files).isEmpty();
        }
        Files.delete(root());
        assertFails(Kind.UNAVAILABLE, () -> chunks.exists(name("a")));
        Files.createFile(root());
        assertFails(Kind.UNAVAILABLE, () -> chunks.list(directory + "/", 10));
        Files.delete(root());

        TestChunkClient other = newClient();
        assertAllOperationsUnavailable(chunks);
        assertThat(other.list(directory + "/", 10)).isEmpty();
        Files.move(root(), temporary.resolve("below"));
        Files.move(temporary.resolve("elsewhere"), root());
        assertThat(chunks.read(name("a"), 0, 10)).isEqualTo(SeededBytes.of(1, 10));
    }

    @Test
    void opensUnmountedDirectoryLazilyWithoutInitializingIt() throws IOException {
        newClient().put(name("a"), SeededBytes.of(1, 10));
        Files.move(root(), temporary.resolve("elsewhere"));
        Files.createDirectory(root());

        TestChunkClient chunks = newClient(ChunkStorages.openLazily(address(), TestChunkClient.LONG_TIMEOUT_OPTIONS));

        assertAllOperationsUnavailable(chunks);
        Files.delete(root());
        Files.move(temporary.resolve("elsewhere"), root());
        chunks.put(name("b"), SeededBytes.of(2, 10));
        assertThat(chunks.read(name("a"), 0, 10)).isEqualTo(SeededBytes.of(1, 10));
    }

    private void assertAllOperationsUnavailable(TestChunkClient chunks) {
        assertFails(Kind.UNAVAILABLE, chunks::identity);
        assertFails(Kind.UNAVAILABLE, () -> chunks.read(name("a"), 0, 1));
        assertFails(Kind.UNAVAILABLE, () -> chunks.length(name("a")));
        assertFails(Kind.UNAVAILABLE, () -> chunks.seal(name("a")));
        assertFails(Kind.UNAVAILABLE, () -> chunks.delete(name("a")));
        assertFails(Kind.UNAVAILABLE, () -> chunks.list(directory + "/", 10));
        assertFails(Kind.UNAVAILABLE, () -> chunks.put(name("b"), SeededBytes.of(1, 1)));
        assertFails(Kind.UNAVAILABLE, () -> chunks.create("top-level"));
        assertFails(Kind.UNAVAILABLE, () -> chunks.create(name("c")));
    }

    @Test
    void retriesWriteAfterStaleHandle() throws IOException {
        for (String stale : List.of("write", "force")) {
            AtomicInteger opened = new AtomicInteger();
            FileOpener channels = (file, options) -> {
                int handle = opened.incrementAndGet();
                return new ScriptedChannel(FileChannel.open(file, options), (call, bytes) -> {
                    if (call.equals(stale) && handle == 2) {
                        throw new IOException("Stale file handle");
                    }
                });
            };
            FileChunk chunk = chunk(stale, channels);
            chunk.append(0, Unpooled.wrappedBuffer(SeededBytes.of(1, 100)));
            chunk.append(100, Unpooled.wrappedBuffer(SeededBytes.of(1, 100, 50)));
            chunk.append(150, Unpooled.wrappedBuffer(SeededBytes.of(1, 150, 50)));
            chunk.seal(200);
            chunk.close();
            assertThat(opened).hasValue(5);
            assertThat(Files.readAllBytes(temporary.resolve(stale))).isEqualTo(SeededBytes.of(1, 200));
        }
    }

    @Test
    void reportsTruncatedFileAsCorrupt() throws IOException {
        FileChunk chunk = chunk("file", FileChannel::open);
        chunk.append(0, Unpooled.wrappedBuffer(SeededBytes.of(1, 100)));
        try (FileChannel other = FileChannel.open(temporary.resolve("file"), StandardOpenOption.WRITE)) {
            other.truncate(99);
        }
        assertFails(Kind.CORRUPT, () -> chunk.seal(100));
        chunk.close();
    }

    private FileChunk chunk(String name, FileOpener channels) throws IOException {
        Path file = temporary.resolve(name);
        Files.createFile(file);
        return new FileChunk(file, channels, DiskPacer.NONE);
    }

    @Test
    void doesNotRetryFailedSync() throws IOException {
        AtomicInteger syncs = new AtomicInteger();
        AtomicBoolean broken = new AtomicBoolean();
        FileOpener channels = (file, options) -> {
            boolean data = options.contains(StandardOpenOption.WRITE);
            return new ScriptedChannel(FileChannel.open(file, options), (call, bytes) -> {
                if (data && call.equals("force") && broken.get()) {
                    syncs.incrementAndGet();
                    throw new IOException("Input/output error");
                }
            });
        };
        TestChunkClient chunks = newClient(open(channels, TestChunkClient.LONG_TIMEOUT_OPTIONS));
        TestChunkClient.Writer writer = chunks.create(name("a"));
        writer.write(0, SeededBytes.of(1, 10));
        broken.set(true);
        assertFails(Kind.UNAVAILABLE, () -> writer.write(10, SeededBytes.of(1, 10)));
        assertFails(Kind.UNAVAILABLE, () -> writer.write(10, SeededBytes.of(1, 10)));
        assertFails(Kind.UNAVAILABLE, writer::seal);
        assertThat(syncs).hasValue(1);
        broken.set(false);
        assertThat(writer.length()).isEqualTo(10);
        assertThat(chunks.read(name("a"), 0, 10)).isEqualTo(SeededBytes.of(1, 10));
        chunks.put(name("b"), SeededBytes.of(2, 10));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void recognizesOsDiskFullError() throws IOException {
        FileOpener full = (file, options) -> options.contains(StandardOpenOption.WRITE)
                ? FileChannel.open(Path.of("/dev/full"), StandardOpenOption.WRITE)
                : FileChannel.open(file, options);
        TestChunkClient chunks = newClient(open(full, TestChunkClient.LONG_TIMEOUT_OPTIONS));
        assertFails(Kind.FULL, () -> chunks.put(name("a"), SeededBytes.of(1, 10)));
        assertThat(chunks.exists(name("a"))).isFalse();
    }

    @Test
    void servesOtherCallsWhileOneWorkerHangs() throws IOException {
        FileOpener hangsForOne = (file, mode) -> {
            if (file.endsWith("hangs")) {
                hang();
            }
            return FileChannel.open(file, mode);
        };
        TestChunkClient chunks = newClient(open(hangsForOne, TestChunkClient.LONG_TIMEOUT_OPTIONS.withWorkers(2)));
        TestChunkClient.Writer writer = chunks.create(name("works"));
        CompletableFuture<ChunkWriter> hanging =
                chunks.call(callback -> chunks.storage().create(name("hangs"), loop, callback));
        writer.write(0, SeededBytes.of(1, 10));
        assertThat(chunks.read(name("works"), 0, 10)).isEqualTo(SeededBytes.of(1, 10));
        writer.write(10, SeededBytes.of(1, 10, 10));
        assertThat(hanging).isNotDone();
        recovered.countDown();
        assertThat(TestChunkClient.await(hanging).chunk()).isEqualTo(name("hangs"));
        assertThat(chunks.read(name("works"), 0, 20)).isEqualTo(SeededBytes.of(1, 20));
    }

    @Test
    void deletesStaleTemporaryFilesOnOpen() throws IOException {
        newClient().put(name("a"), SeededBytes.of(1, 1));
        Path old = Files.createFile(root().resolve(".temporary").resolve("old"));
        Path recent = Files.createFile(root().resolve(".temporary").resolve("young"));
        Files.setLastModifiedTime(old, FileTime.from(Instant.now().minus(Duration.ofDays(2))));
        newClient();
        assertThat(old).doesNotExist();
        assertThat(recent).exists();
    }

    /** Simulates cluster nodes that start at the same time. */
    @Test
    void opensSameDirectoryConcurrently() {
        ExecutorService processes = Executors.newFixedThreadPool(4);
        try {
            List<CompletableFuture<Void>> opened = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                opened.add(CompletableFuture.runAsync(
                        () -> FileChunkStorage.open(root(), TestChunkClient.LONG_TIMEOUT_OPTIONS)
                                .close(),
                        processes));
            }
            opened.forEach(TestChunkClient::await);
        } finally {
            processes.shutdownNow();
        }
    }
}
