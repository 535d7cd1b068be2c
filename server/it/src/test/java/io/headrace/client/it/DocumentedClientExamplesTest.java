/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that the example programs and their output match the documentation. */
@Tag("long")
final class DocumentedClientExamplesTest extends ClientTest {
    private static final Path ROOT = Path.of("../..");
    private static final Path CLIENTS = ROOT.resolve("docs/guides/clients.md");
    private static final Path README = ROOT.resolve("README.md");

    @TempDir
    Path classes;

    @ParameterizedTest
    @ValueSource(strings = {"HandleEvents", "AcknowledgeEvents", "DeadLetters", "ExactlyOnce", "ReplaceMember"})
    void matchesConsumerGuideListingAndOutput(String name) throws Exception {
        Path example = ROOT.resolve("client-reactive/examples/reactive/" + name + ".java");
        String source = Files.readString(example);
        int begin = source.indexOf("{\n", source.indexOf("static void consume")) + 2;
        String body = source.substring(begin, source.indexOf("    }\n\n    public static void main"));
        String guide = Files.readString(ROOT.resolve("docs/guides/consumers.md"));
        assertThat(guide).contains("```java\n" + body.replaceAll("(?m)^ {8}", "") + "```\n");

        int output = guide.indexOf('\n', guide.indexOf(name + ".java\n")) + 1;
        // The order of concurrent handlers depends on the machine's speed.
        assertThat(run(example, name).lines())
                .containsExactlyInAnyOrderElementsOf(guide.substring(output, guide.indexOf("```", output))
                        .lines()
                        .toList());
    }

    @Test
    void matchesGuideListingAndOutput() throws Exception {
        String name = "WriteAndRead";
        Path example = ROOT.resolve("client-reactive/examples/reactive/" + name + ".java");
        String source = Files.readString(example);
        String listing = source.substring(source.indexOf("public class"));
        String output = run(example, name);
        assertThat(Files.readString(CLIENTS))
                .contains("```java\n" + listing + "```\n")
                .contains(session(name, output));
    }

    @Test
    void matchesReadmeListingAndOutput() throws Exception {
        Path example = ROOT.resolve("client-reactive/examples/reactive/WriteAndRead.java");
        String source = Files.readString(example);
        String begin = "        StreamName words";
        String body = source.substring(source.indexOf(begin), source.indexOf("\n    }\n}") + 1);
        assertThat(Files.readString(README))
                .contains("```java\n" + body.replaceAll("(?m)^ {8}", "") + "```\n")
                .contains(session("WriteAndRead", run(example, "WriteAndRead")));
    }

    /** Compares only the source, because running the tour requires the Pravega client. */
    @Test
    void matchesTourListing() throws IOException {
        String tour = Files.readString(ROOT.resolve("client-reactive/examples/tour/Tour.java"));
        assertThat(Files.readString(CLIENTS))
                .contains("```java\n" + tour.substring(tour.indexOf("public class")) + "```\n");
    }

    /** Compares only the source, because the service is built and tested as a separate project. */
    @Test
    void matchesServiceListing() throws IOException {
        String service = Files.readString(
                ROOT.resolve("client-reactive/examples/service/src/main/java/example/OrderService.java"));
        assertThat(Files.readString(ROOT.resolve("docs/guides/vertx.md")))
                .contains("```java\n" + service.substring(service.indexOf("public class")) + "```\n");
    }

    private static String session(String name, String output) {
        return "```\n$ java -cp \"server/target/headrace/lib/*\" client-reactive/examples/reactive/" + name + ".java\n"
                + output + "```\n";
    }

    private String run(Path source, String name) throws Exception {
        int compiled = ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-d", classes.toString(), source.toString());
        assertThat(compiled).isZero();
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream originalOut = System.out;
        System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()})) {
            loader.loadClass(name).getMethod("main", String[].class).invoke(null, (Object)
                    new String[] {server.controller().toString()});
        } finally {
            System.setOut(originalOut);
        }
        return output.toString(StandardCharsets.UTF_8);
    }

    @Test
    void matchesEventSourcingListingAndOutput() throws Exception {
        Path example = ROOT.resolve("client-reactive/examples/reactive/EventSourcing.java");
        String source = Files.readString(example);

        assertThat(Files.readString(ROOT.resolve("docs/guides/stream-per-entity.md")))
                .contains("```java\n" + source.substring(source.indexOf("public class")) + "```\n")
                .contains(session("EventSourcing", run(example, "EventSourcing")));
    }
}
