/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that appends are accepted during a disk outage and that no data is lost. */
class TierOutageTest {
    @TempDir
    Path directory;

    @Test
    void recoversFromTemporarilyFullDisk() throws Exception {
        Path disk = Files.createDirectory(directory.resolve("disk"));
        assumeTrue(run("mount", "-t", "tmpfs", "-o", "size=16m", "tmpfs", disk.toString()), "mounting requires root");
        try {
            Path other = Files.write(disk.resolve("other"), new byte[14 << 20]);
            try (ChunkStorage storage = ChunkStorages.open(disk.resolve("tier2").toUri());
                    TieredPartition partition = new TieredPartition(storage)) {
                partition.openBoth();
                partition.appendToBoth(40);
                partition.runUntil(
                        "the full disk is reported",
                        () -> partition.status.problem().contains("no space left"));
                assertThat(partition.status.state()).isEqualTo(TierStatus.State.FAILING);
                partition.assertContents(TieredPartition.FIRST, 0);
                partition.crash();
                partition.openBoth();
                partition.appendToBoth(1);
                partition.runUntil(
                        "the next owner reports the full disk",
                        () -> partition.status.problem().contains("no space left"));
                Files.delete(other);
                partition.assertBothFlushed();
            }
        } finally {
            assertThat(run("umount", disk.toString())).isTrue();
        }
    }

    private static boolean run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        return process.waitFor(HANG_SECONDS, TimeUnit.SECONDS) && process.exitValue() == 0;
    }
}
