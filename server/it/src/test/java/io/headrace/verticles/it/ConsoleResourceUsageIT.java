/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.server.TestServer;
import io.headrace.testkit.runner.TestTier;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.disposables.Disposable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests that browser and server resource usage stays bounded while the console is left open. */
@Tag("long")
@Tag("scaled")
final class ConsoleResourceUsageIT {
    private static final Logger LOG = LoggerFactory.getLogger(ConsoleResourceUsageIT.class);
    private static final int LOADS = TestTier.size(2, 10);
    private static final int MAX_REQUESTS = 12;
    private static final int HOURS = Integer.getInteger("headrace.hours", 4);
    private static final int STEPS_PER_HOUR = 10;

    /** Warm-up period, after which the last-hour chart is full and hot code is compiled. */
    private static final int WARM_UP_HOURS = 2;

    private static final long MAX_GROWTH_BYTES = 500_000;
    private static final StreamName BUSY = new StreamName("plant", "busy");

    @TempDir
    Path temporary;

    private TestServer server;
    private ConsoleDriver page;

    @BeforeEach
    void open() throws Exception {
        server = TestServer.in(temporary.resolve("data"));
        page = ConsoleDriver.open(temporary, server.http());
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
    void loadsWithFewRequests() throws Exception {
        page.reloadWith("moments.js");
        List<String> timings = new ArrayList<>();
        for (int i = 0; i < LOADS; i++) {
            page.reload();
            page.await("moments.charts > 0");
            timings.add(page.evaluate("moments.words") + " " + page.evaluate("moments.charts"));
            // The page, a stylesheet, a script, an image and four API requests.
            assertThat((Integer) page.evaluate("performance.getEntriesByType('resource').length"))
                    .isLessThan(MAX_REQUESTS);
        }
        LOG.info("Time to render server status and charts (ms): {}", timings);
    }

    /** Set {@code -Dheadrace.hours=22} to simulate a full day. */
    @Test
    @Tag("soak")
    void keepsMemoryUsageStable() throws Exception {
        page.awaitText("Healthy");
        page.reloadWith("day.js");
        advanceTime(WARM_UP_HOURS);
        page.awaitText("Healthy");
        long before = page.memoryBytes();
        advanceTime(HOURS);
        long after = page.memoryBytes();
        assertThat(page.evaluate("questions > " + HOURS * 2_000)).isEqualTo(true);
        assertThat(after).isLessThan(before + MAX_GROWTH_BYTES);
    }

    private void advanceTime(int hours) throws InterruptedException {
        for (int i = 0; i < hours * STEPS_PER_HOUR; i++) {
            page.evaluate("pass(1 / " + STEPS_PER_HOUR + ")");
        }
    }

    /** The server must send only as many events as the page can display, regardless of the write rate. */
    @Test
    void throttlesTailOfFastStream() throws Exception {
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.administration().createScope(BUSY.scope()).ignoreElement().blockingAwait();
            client.administration()
                    .createStream(BUSY, StreamConfiguration.fixed(4))
                    .ignoreElement()
                    .blockingAwait();
            Disposable writing = client.writer(BUSY, Serializers.utf8())
                    .writeAll(Flowable.range(0, Integer.MAX_VALUE).map(i -> "{\"id\": " + i + "}"), event -> event)
                    .subscribe(() -> {}, failure -> {});
            page.awaitText("Healthy");
            page.reloadWith("count.js");
            page.navigate("#/streams/plant/busy/events");
            page.awaitText("Some events were skipped.");
            assertThat(page.evaluate(
                            "document.querySelectorAll('.events tbody').length <= 200 && got > 0 && got <= asked"))
                    .isEqualTo(true);
            page.click("Settings");
            page.awaitText("Scaling policy");
            writing.dispose();
        }
    }
}
