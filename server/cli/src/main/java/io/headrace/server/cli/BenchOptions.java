/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.StreamName;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.EventInput;
import io.headrace.server.cli.text.Units;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options shared by all benchmarks. */
final class BenchOptions {
    private static final long WINDOW_BYTES = 1 << 20;
    private static final int MIN_WINDOW = 16;
    private static final int MAX_WINDOW = 2_000;
    private static final int DEFAULT_SIZE = 100;
    private static final int MIN_SIZE = Long.BYTES;

    @Option(
            names = "--stream",
            paramLabel = "SCOPE/STREAM",
            description = "Existing stream to use; written events remain in it. Default: a temporary stream.")
    @Nullable
    StreamName stream;

    @Option(
            names = "--segments",
            paramLabel = "N",
            description = "Number of segments in the temporary stream. Default: 4.")
    int segments = 4;

    /** The content of the events. */
    enum Payload {
        RANDOM,
        JSON
    }

    @Option(
            names = "--payload",
            paramLabel = "KIND",
            description = "Event content: random (incompressible) or json (Wikipedia edits of about 435 bytes)."
                    + " Default: random.")
    Payload payload = Payload.RANDOM;

    @Option(names = "--size", paramLabel = "SIZE", description = "Size of random events. Default: 100 bytes.")
    @Nullable
    String size;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "Events per second, or 0 for unlimited. Ignored by bench read. Default: 0 (1000 for"
                    + " end-to-end).")
    @Nullable
    Integer rate;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            description = "Write duration in seconds. Ignored by bench read. Default: 10.")
    int seconds = 10;

    int eventBytes() {
        long bytes = size == null ? DEFAULT_SIZE : Units.bytes(size);
        if (bytes < MIN_SIZE || bytes > EventInput.MAX_BYTES) {
            throw CommandException.badUsage(
                    "--size must be between " + MIN_SIZE + " and " + EventInput.MAX_BYTES + " bytes, got " + bytes);
        }
        return (int) bytes;
    }

    int rate(int defaultRate) {
        int chosen = rate == null ? defaultRate : rate;
        if (chosen < 0) {
            throw CommandException.badUsage("--rate must not be negative, got " + chosen);
        }
        return chosen;
    }

    Duration duration() {
        if (seconds < 1) {
            throw CommandException.badUsage("--seconds must be positive, got " + seconds);
        }
        return Duration.ofSeconds(seconds);
    }

    /** Returns the maximum number of in-flight events. */
    int window() {
        return (int) Math.max(MIN_WINDOW, Math.min(MAX_WINDOW, WINDOW_BYTES / eventBytes()));
    }

    /**
     * Returns a source of new events, which is not thread-safe. They do not repeat within a compression window, because
     * the server would otherwise store almost nothing.
     */
    Supplier<byte[]> events() {
        return switch (payload) {
            case RANDOM -> randomEvents(eventBytes());
            case JSON -> jsonEvents();
        };
    }

    private static Supplier<byte[]> randomEvents(int bytes) {
        SplittableRandom random = new SplittableRandom();
        return () -> {
            byte[] event = new byte[bytes];
            random.nextBytes(event);
            return event;
        };
    }

    private Supplier<byte[]> jsonEvents() {
        if (size != null) {
            throw CommandException.badUsage("--size does not apply to --payload json; omit one of them");
        }
        List<String> edits = WikipediaSample.lines();
        AtomicLong next = new AtomicLong();
        return () -> edits.get((int) (next.getAndIncrement() % edits.size())).getBytes(StandardCharsets.UTF_8);
    }
}
