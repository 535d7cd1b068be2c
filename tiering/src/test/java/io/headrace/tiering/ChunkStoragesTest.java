/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ChunkStoragesTest {
    @TempDir
    Path temporary;

    @Test
    void opensFileAddresses() {
        for (String address : new String[] {
            temporary.resolve("a").toUri().toString(),
            "file:" + temporary.resolve("a"),
            "file://localhost" + temporary.resolve("b")
        }) {
            try (ChunkStorage storage = ChunkStorages.open(URI.create(address))) {
                assertThat(storage.traits().minimumWriteBytes()).as(address).isPositive();
            }
        }
    }

    @Test
    void rejectsInvalidAddresses() {
        assertRejected("/var/lib/chunks", "must begin with file:");
        assertRejected("ftp://host/path", "must begin with file:");
        assertRejected("file://host/path", "three slashes");
        assertRejected("file:relative", "path must be absolute");
        assertRejected("file:///tmp/x?workers=3", "supported parameters: none");
    }

    private static void assertRejected(String address, String expectedMessage) {
        assertThatThrownBy(() -> ChunkStorages.open(URI.create(address)).close())
                .isInstanceOfSatisfying(
                        StorageException.class,
                        e -> assertThat(e.kind()).as(e.getMessage()).isEqualTo(StorageException.Kind.BAD_REQUEST))
                .hasMessageContaining(expectedMessage);
    }
}
