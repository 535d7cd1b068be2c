/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.StreamName;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.EventInput;
import io.headrace.server.cli.text.Units;
import java.time.Duration;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options shared by all benchmarks. */
final class BenchOptions {
    private static final long WINDOW_BYTES = 1 << 20;
    private static final int MIN_WINDOW = 16;
    private static final int MAX_WINDOW = 2_000;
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

    @Option(names = "--size", paramLabel = "SIZE", description = "Event size. Default: 100 bytes.")
    String size = "100";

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
        long bytes = Units.bytes(size);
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

    /** Returns a random, incompressible payload. */
    byte[] payload() {
        byte[] payload = new byte[eventBytes()];
        new SplittableRandom(1).nextBytes(payload);
        return payload;
    }
}
