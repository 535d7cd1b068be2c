/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SecretFilesDurabilityTest {
    /** Otherwise a power failure could undo the rename, and restore a removed user. */
    @Test
    void syncsDirectoryAfterFile(@TempDir Path directory) throws IOException {
        Path events = directory.resolve("syncs.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            SecretFiles.replace(directory.resolve("accounts"), new byte[1]);
            recording.stop();
            recording.dump(events);
        }
        assertThat(RecordingFile.readAllEvents(events).stream().map(event -> event.getString("path")))
                .hasSize(2)
                .endsWith(directory.toString());
    }
}
