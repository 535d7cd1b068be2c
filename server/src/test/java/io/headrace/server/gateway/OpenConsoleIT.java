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

/** A console that people leave open costs neither the browser nor the server more with time. */
@Timeout(900)
final class OpenConsoleIT {
    private static final Logger LOG = LoggerFactory.getLogger(OpenConsoleIT.class);
    private static final int LOADS = 10;
    private static final int MOST_REQUESTS = 12;
    private static final int HOURS = Integer.getInteger("headrace.hours", 4);
    private static final int STEPS_OF_AN_HOUR = 10;

    /** The chart of the last hour is full, and the browser has compiled what it runs often. */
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

    /** Tells when there was something to see. That depends on the machine, and on what else it does. */
    @Test
    void itIsThereWithFewRequests() throws Exception {
        page.reloadWith("moments.js");
        List<String> moments = new ArrayList<>();
        for (int i = 0; i < LOADS; i++) {
            page.reload();
            page.await("moments.charts > 0");
            moments.add(page.evaluate("moments.words") + " " + page.evaluate("moments.charts"));
            // The page itself, a style, a script, a picture, and four questions.
            assertThat((Integer) page.evaluate("performance.getEntriesByType('resource').length"))
                    .isLessThan(MOST_REQUESTS);
        }
        LOG.info("milliseconds until the page said how the server is, and until it had charts: {}", moments);
    }

    /** With {@code -Dheadrace.hours=22} it is a whole day. */
    @Test
    @Tag("long")
    void itsMemoryStaysFlat() throws Exception {
        page.sees("All is well");
        page.reloadWith("day.js");
        pass(FIRST_HOURS);
        page.sees("All is well");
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

    /** The server sends what the page can show, however much is written. */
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
            page.sees("All is well");
            page.reloadWith("count.js");
            page.go("#/streams/plant/busy/events");
            page.sees("Some events are left out.");
            assertThat(page.evaluate(
                            "document.querySelectorAll('.events > li').length <= 200 && got > 0 && got <= asked"))
                    .isEqualTo(true);
            page.click("Settings");
            page.sees("Split and merge");
            writing.dispose();
        }
    }
}
