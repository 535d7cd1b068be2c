/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
final class LockIdentityTest {
    @Test
    void survivesRenameButNotCopy(@TempDir Path directory) throws IOException {
        Path lock = Files.createFile(directory.resolve("lock"));
        String identity = LockIdentity.of(lock);
        assertThat(LockIdentity.of(Files.copy(lock, directory.resolve("copy")))).isNotEqualTo(identity);
        assertThat(LockIdentity.of(Files.move(lock, directory.resolve("renamed"))))
                .isEqualTo(identity);
    }
}
