/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.tiering.StorageException.Kind;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;

/** Base class that provides the storage under test and shared helpers. */
abstract class ChunkStorageFixture {
    /** A directory name unique to this test. */
    protected final String directory = "test-" + UUID.randomUUID();

    protected final TestLoop loop = new TestLoop();
    private final List<ChunkStorage> opened = new ArrayList<>();

    /** Returns the storage address, which must also work from another process. */
    protected abstract URI address();

    /** Returns the system properties that another process needs to open the storage. */
    protected Map<String, String> properties() {
        return Map.of();
    }

    /** Opens a separate storage with a capacity of about 1 MiB. */
    protected abstract ChunkStorage openSmallStorage() throws IOException;

    /** Opens a storage whose backend never responds. */
    protected abstract ChunkStorage openUnresponsiveStorage(StorageOptions options) throws IOException;

    @AfterEach
    final void closeStorages() {
        opened.forEach(ChunkStorage::close);
        loop.close();
    }

    /** Opens a new storage client. */
    protected final TestChunkClient newClient() {
        return newClient(ChunkStorages.open(address(), TestChunkClient.LONG_TIMEOUT_OPTIONS));
    }

    protected final TestChunkClient newClient(ChunkStorage storage) {
        opened.add(storage);
        return new TestChunkClient(storage, loop);
    }

    protected final String name(String last) {
        return directory + "/" + last;
    }

    /** Returns a valid size for a non-final write. */
    static int writeSize(TestChunkClient chunks) {
        return Math.max(1_000, chunks.storage().traits().minimumWriteBytes());
    }

    protected static void assertFails(Kind kind, ThrowingCallable step) {
        assertThatThrownBy(step)
                .isInstanceOfSatisfying(
                        StorageException.class,
                        failure -> assertThat(failure.kind())
                                .as(failure.getMessage())
                                .isEqualTo(kind));
    }

    static byte[] slice(byte[] bytes, long offset, int length) {
        return Arrays.copyOfRange(bytes, (int) offset, (int) offset + length);
    }
}
