/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.server.TestServer;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.disposables.Disposable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests that browser and server resource usage stays bounded while the console is left open. */
@Timeout(900)
final class OpenConsoleIT {
    private static final Logger LOG = LoggerFactory.getLogger(OpenConsoleIT.class);
    private static final int LOADS = 10;
    private static final int MOST_REQUESTS = 12;
    private static final int HOURS = Integer.getInteger("headrace.hours", 4);
    private static final int STEPS_OF_AN_HOUR = 10;

    /** Warm-up period, after which the last-hour chart is full and hot code is compiled. */
    private static final int FIRST_HOURS = 2;

    private static final long FLAT_BYTES = 500_000;
    private static final StreamName BUSY = new StreamName("plant", "busy");

    @TempDir
    Path temporary;

    private TestServer server;
    private ConsoleView page;

    @BeforeEach
    void open() throws Exception {
        server = TestServer.in(temporary.resolve("data"));
        page = ConsoleView.open(temporary, server.http());
    }

    @AfterEach
    void close() {
        if (page != null) {
            page.close();
        }
        server.close();
    }

    /** Render times are only logged, because they depend on the machine and its load. */
    @Test
    void itIsThereWithFewRequests() throws Exception {
        page.reloadWith("moments.js");
        List<String> moments = new ArrayList<>();
        for (int i = 0; i < LOADS; i++) {
            page.reload();
            page.await("moments.charts > 0");
            moments.add(page.evaluate("moments.words") + " " + page.evaluate("moments.charts"));
            // The page, a stylesheet, a script, an image and four API requests.
            assertThat((Integer) page.evaluate("performance.getEntriesByType('resource').length"))
                    .isLessThan(MOST_REQUESTS);
        }
        LOG.info("Time to render server status and charts (ms): {}", moments);
    }

    /** Set {@code -Dheadrace.hours=22} to simulate a full day. */
    @Test
    @Tag("long")
    void itsMemoryStaysFlat() throws Exception {
        page.sees("Healthy");
        page.reloadWith("day.js");
        pass(FIRST_HOURS);
        page.sees("Healthy");
        long before = page.memoryBytes();
        pass(HOURS);
        long after = page.memoryBytes();
        assertThat(page.evaluate("questions > " + HOURS * 2_000)).isEqualTo(true);
        assertThat(after).isLessThan(before + FLAT_BYTES);
    }

    private void pass(int hours) throws InterruptedException {
        for (int i = 0; i < hours * STEPS_OF_AN_HOUR; i++) {
            page.evaluate("pass(1 / " + STEPS_OF_AN_HOUR + ")");
        }
    }

    /** The server must send only as many events as the page can display, regardless of the write rate. */
    @Test
    void aFastStreamIsFollowedAtTheSpeedOfThePage() throws Exception {
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.administration().createScope(BUSY.scope()).ignoreElement().blockingAwait();
            client.administration()
                    .createStream(BUSY, StreamConfiguration.fixed(4))
                    .ignoreElement()
                    .blockingAwait();
            Disposable writing = client.writer(BUSY, Serializers.utf8())
                    .writeAll(Flowable.range(0, Integer.MAX_VALUE).map(i -> "{\"id\": " + i + "}"), event -> event)
                    .subscribe(() -> {}, failure -> {});
            page.sees("Healthy");
            page.reloadWith("count.js");
            page.go("#/streams/plant/busy/events");
            page.sees("Some events were skipped.");
            assertThat(page.evaluate(
                            "document.querySelectorAll('.events > li').length <= 200 && got > 0 && got <= asked"))
                    .isEqualTo(true);
            page.click("Settings");
            page.sees("Scaling policy");
            writing.dispose();
        }
    }
}
