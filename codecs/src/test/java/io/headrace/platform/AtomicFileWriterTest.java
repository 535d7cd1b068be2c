/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.platform;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class AtomicFileWriterTest {
    /** A file size limit has the same effect as a nearly full disk: one write is short and only the next one fails. */
    @Test
    @DisabledOnOs(OS.WINDOWS)
    void keepsPreviousContentAfterShortWrite(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("file");
        AtomicFileWriter.write(file, new byte[] {1, 2, 3});

        Process process = new ProcessBuilder(
                        "sh",
                        "-c",
                        "ulimit -f 1 && exec \"$@\"",
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:-UsePerfData",
                        "-cp",
                        System.getProperty("java.class.path"),
                        LargeWrite.class.getName(),
                        file.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();

        assertThat(file).hasBinaryContent(new byte[] {1, 2, 3});
        assertThat(output).contains("IOException");
    }

    static final class LargeWrite {
        private LargeWrite() {}

        public static void main(String[] arguments) throws IOException {
            AtomicFileWriter.write(Path.of(arguments[0]), new byte[4096]);
        }
    }
}
