/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.Prerequisites.requireProgram;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ServerProcess;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens the page of {@code headrace demo --live} in Chromium. With {@code -Dheadrace.pictures=true}, updates its picture. */
@Tag("long")
final class LiveDemoIT {
    private static final String ROWS =
            "[...document.querySelector('tbody').rows].map(row => [...row.cells].map(cell => cell.textContent))";

    /** Counts the edits in the stream, and returns whether each row shows the edit with which its wiki reached its count. */
    private static final String MATCHES_STREAM = """
            (async rows => {
              const gateway = document.querySelector('a').origin
              const { HeadraceClient } = await import(gateway + '/v1/client.js')
              const pending = new Map(rows.map(([wiki, edits, page]) => [wiki, { edits, page }]))
              for await (const event of new HeadraceClient(gateway).subscribe('demo/edits', { from: 'earliest' })) {
                const row = pending.get(event.key)
                if (row && --row.edits === 0) {
                  if (row.page !== JSON.parse(event.text).page) return false
                  pending.delete(event.key)
                  if (pending.size === 0) return true
                }
              }
            })""";

    @Test
    void showsCorrectCountsWhileStreamScales(@TempDir Path temporary) throws Exception {
        Optional<Path> browser = ExternalProgram.findBrowser();
        requireProgram(browser.isPresent(), "Chromium is not on the PATH");
        try (ServerProcess demo = ServerProcess.start("-Djava.io.tmpdir=" + temporary, temporary, "demo", "--live")) {
            URI url =
                    URI.create(demo.awaitLine(line -> line.startsWith("Open ")).split(" ", 3)[1]);
            try (BrowserPage page = BrowserPage.open(browser.get(), temporary, url)) {
                // Segments 1 and 2 replace segment 0.
                page.await(ROWS + ".some(row => row[3] > 1)");
                assertThat(page.evaluate(MATCHES_STREAM + "(" + ROWS + ")")).isEqualTo(true);
                if (Boolean.getBoolean("headrace.pictures")) {
                    page.await(ROWS + "[0][1] > 1800");
                    page.emulateScreen(false, 960, 420);
                    Files.write(Path.of("../../docs/console/live.webp"), page.screenshot());
                }
            }
            demo.terminate();
            assertThat(demo.awaitExit()).as("%s", demo).isIn(0, 143);
        }
    }
}
