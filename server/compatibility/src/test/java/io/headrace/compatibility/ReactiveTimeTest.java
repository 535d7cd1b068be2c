/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.TimeWindow;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Verifies time windows across clients. Each event contains the timestamp noted by its writer. Later events must not be
 * below a window's lower bound, and earlier events must not be above its upper bound.
 */
@DisplayName("Reactive client interoperability: time windows")
class ReactiveTimeTest {
    private static final int EVENTS = 60;

    /** An event's timestamp and the time window reported after reading it. */
    private record WindowSample(
            long time, @Nullable Long lower, @Nullable Long upper) {}

    @Test
    void reportsWindowsForPravegaWriter(Client client) throws InterruptedException {
        client.createStream("a", 2);
        EventStreamWriter<String> writer = client.writer("a");
        for (long time = 1; time <= EVENTS; time++) {
            writer.writeEvent("k" + time, Long.toString(time)).join();
            writer.noteTime(time);
            TimeUnit.MILLISECONDS.sleep(50);
        }
        List<WindowSample> samples = PeerProcess.run(client, "read-windows", "a").stream()
                .map(words -> new WindowSample(Long.parseLong(words[0]), millis(words[1]), millis(words[2])))
                .toList();
        assertThat(samples).hasSize(EVENTS);
        assertValidWindows(samples);
        assertThat(samples).anyMatch(sample -> sample.lower != null && sample.upper != null);
    }

    @Test
    void reportsWindowsForReactiveWriter(Client client) throws Exception {
        client.createStream("a", 2);
        client.createGroup(
                "g",
                ReaderGroupConfig.builder().automaticCheckpointIntervalMillis(1_000).groupRefreshTimeMillis(100).stream(
                                client.scopedStream("a"))
                        .build());
        EventStreamReader<String> reader = client.reader("r", "g");
        Future<List<String[]>> writing = client.runAsync(() -> PeerProcess.run(client, "write-times", "a", EVENTS));
        List<WindowSample> samples = new ArrayList<>();
        long deadline = System.nanoTime() + HANG_NANOS;
        while (samples.size() < EVENTS) {
            String event = reader.readNextEvent(100).getEvent();
            if (event != null) {
                TimeWindow window = reader.getCurrentTimeWindow(client.scopedStream("a"));
                // The Pravega reader advances its window only when it reports its position to the group, so events may
                // exceed the upper bound.
                samples.add(new WindowSample(Long.parseLong(event), window.getLowerTimeBound(), null));
            }
            assertThat(System.nanoTime()).as("observed windows: %s", samples).isLessThan(deadline);
        }
        writing.get(HANG_SECONDS, TimeUnit.SECONDS);
        assertValidWindows(samples);
        assertThat(samples).anyMatch(sample -> sample.lower != null);
    }

    private static void assertValidWindows(List<WindowSample> samples) {
        long lower = Long.MIN_VALUE;
        long newest = Long.MIN_VALUE;
        for (WindowSample sample : samples) {
            assertThat(sample.time).as("%s", sample).isGreaterThanOrEqualTo(lower);
            newest = Math.max(newest, sample.time);
            if (sample.lower != null) {
                assertThat(sample.lower).as("%s", sample).isGreaterThanOrEqualTo(lower);
                lower = sample.lower;
            }
            if (sample.upper != null) {
                assertThat(newest).as("%s", sample).isLessThanOrEqualTo(sample.upper);
            }
        }
    }

    private static @Nullable Long millis(String word) {
        return word.equals("-") ? null : Long.valueOf(word);
    }
}
