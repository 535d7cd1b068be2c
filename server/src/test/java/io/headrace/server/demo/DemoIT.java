/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.demo.WikipediaEdits.Edit;
import io.headrace.testkit.process.ServerProcess;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that the demo detects lost, reordered and duplicated events. */
@Tag("long")
final class DemoIT {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final List<Edit> edits = WikipediaEdits.all();

    @TempDir
    Path temporary;

    @Test
    void detectsLostReorderedAndDuplicatedEvents() throws Exception {
        List<Edit> lost = new ArrayList<>(edits);
        lost.remove(edits.size() / 2);
        List<Edit> repeated = new ArrayList<>(edits);
        repeated.add(edits.get(edits.size() / 2));
        try (ServerProcess server = ServerProcess.standalone(temporary, temporary.resolve("data"))) {
            Endpoint controller = Endpoint.parse(server.awaitReady().controller());

            assertThat(run(controller, edits)).isTrue();
            assertThat(text()).contains("Every edit was read exactly once", "busiest wiki");

            assertThat(run(controller, lost)).isFalse();
            assertThat(text()).contains("FAILED", "missing: 1").doesNotContain("Every edit was read exactly once");

            assertThat(run(controller, swapWithinWiki(edits))).isFalse();
            assertThat(text()).contains("FAILED", "out of order in en.wikipedia");

            assertThat(run(controller, repeated)).isFalse();
            assertThat(text()).contains("FAILED", "unexpected or duplicate event");
        }
    }

    /** Returns a copy with the first two edits of one wiki swapped. */
    static List<Edit> swapWithinWiki(List<Edit> edits) {
        List<Edit> swapped = new ArrayList<>(edits);
        int next = 1;
        while (!edits.get(next).wiki().equals(edits.get(0).wiki())) {
            next++;
        }
        Collections.swap(swapped, 0, next);
        return swapped;
    }

    private boolean run(Endpoint controller, List<Edit> sent) {
        output.reset();
        return Demo.run(controller, new PrintStream(output, true, StandardCharsets.UTF_8), edits, sent);
    }

    private String text() {
        return output.toString(StandardCharsets.UTF_8);
    }
}
