/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.cli.text.Console;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CommandRunnerTest {
    @ParameterizedTest
    @ValueSource(strings = {"read", "tail", "kvt scan"})
    void rejectsNegativeLimitBeforeConnecting(String command) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(output, true, StandardCharsets.UTF_8);
        Console console = new Console(InputStream.nullInputStream(), stream, stream, Map.of());
        int exitCode = new CommandRunner(console, List.of())
                .run((command + " s/t --controller 127.0.0.1:1 --limit -1").split(" "));
        assertThat(output.toString(StandardCharsets.UTF_8))
                .contains("--limit", "must be a non-negative integer, got \"-1\"");
        assertThat(exitCode).isEqualTo(2);
    }
}
