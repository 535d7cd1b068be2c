/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.TestServer;
import io.headrace.server.launch.Main;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** Base class for CLI tests. Starts one server per test class and runs commands against it. */
abstract class CommandTest {
    private static final int FAILED = 1;
    private static final int BAD_USAGE = 2;

    @TempDir
    static Path data;

    static TestServer server;

    final String scope = "scope-" + UUID.randomUUID();
    final Map<String, String> environment = new HashMap<>();

    @BeforeAll
    static void startServer() {
        server = TestServer.in(data.resolve("data"));
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    /** The exit code and output of a command. */
    record Outcome(int exitCode, String out, String err) {

        /** Parses standard output as a single line of JSON. */
        JsonObject json() {
            assertThat(out).hasLineCount(1);
            return new JsonObject(out);
        }

        List<JsonObject> jsonLines() {
            return out.lines().map(JsonObject::new).toList();
        }
    }

    /** Runs a command with space-separated arguments. */
    Outcome run(String commandLine) {
        return run("", commandLine.split(" "));
    }

    Outcome run(String input, String... arguments) {
        environment.putIfAbsent("HEADRACE_CONTROLLER", server.controller().getAuthority());
        environment.putIfAbsent("HEADRACE_HTTP", server.http().getAuthority());
        environment.putIfAbsent("HOME", data.resolve("home").toString());
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exitCode = new Main(
                        new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                        new PrintStream(out, true, StandardCharsets.UTF_8),
                        new PrintStream(err, true, StandardCharsets.UTF_8),
                        environment)
                .run(arguments);
        return new Outcome(exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    /** Runs a command that must succeed. */
    Outcome ok(String commandLine) {
        return ok("", commandLine.split(" "));
    }

    Outcome ok(String input, String... arguments) {
        Outcome outcome = run(input, arguments);
        assertThat(outcome.exitCode()).as(outcome.toString()).isZero();
        return outcome;
    }

    /** Runs a command that must fail and returns its error output. */
    String fails(String commandLine) {
        return errorMessage(run(commandLine), FAILED);
    }

    String failsWithUsageError(String commandLine) {
        return errorMessage(run(commandLine), BAD_USAGE);
    }

    static String errorMessage(Outcome outcome, int exitCode) {
        assertThat(outcome.exitCode()).as(outcome.toString()).isEqualTo(exitCode);
        assertThat(outcome.err()).startsWith("headrace: ").doesNotContain("\tat ");
        return outcome.err();
    }

    /** Creates a stream in the test scope and writes the given lines to it. */
    String createStream(String name, int segments, String... lines) {
        String stream = scope + "/" + name;
        ok("scope create --if-absent " + scope);
        ok("stream create " + stream + " --format values --segments " + segments);
        if (lines.length > 0) {
            ok(String.join("\n", lines) + "\n", "write", stream);
        }
        return stream;
    }
}
