/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

import java.util.Locale;

/** A single-line terminal progress indicator that is redrawn in place. */
public final class ProgressBar {
    private static final int WIDTH = 20;
    private static final String CLEAR = "\r\033[K";

    private final Console console;
    private final double seconds;
    private final boolean enabled;

    /**
     * Creates the indicator without drawing it.
     *
     * @param seconds the expected duration, or 0 if unknown
     * @param enabled false to suppress all output
     */
    public ProgressBar(Console console, double seconds, boolean enabled) {
        this.console = console;
        this.seconds = seconds;
        this.enabled = enabled;
    }

    public void show(double elapsed, double events, double bytes, double p99Millis) {
        if (enabled) {
            String latency = p99Millis > 0 ? String.format(Locale.ROOT, "  p99 %.1f ms", p99Millis) : "";
            console.err()
                    .print(CLEAR + bar(elapsed) + Units.count(events) + " events/s  " + Units.bytes(bytes) + "/s"
                            + latency);
            console.err().flush();
        }
    }

    private String bar(double elapsed) {
        if (seconds <= 0) {
            return String.format(Locale.ROOT, "%3.0f s  ", elapsed);
        }
        return String.format(
                Locale.ROOT, "%3.0f/%.0f s  %s  ", Math.min(elapsed, seconds), seconds, cells(elapsed / seconds));
    }

    /** Shows the number of bytes processed out of an estimated total. */
    public void showBytes(long done, long total, String activity) {
        if (enabled) {
            long all = Math.max(done, total);
            console.err()
                    .print(CLEAR + cells(all == 0 ? 0 : (double) done / all) + "  " + Units.bytes(done) + " of "
                            + Units.bytes(all) + "  " + activity);
            console.err().flush();
        }
    }

    private static String cells(double fraction) {
        int full = (int) Math.min(WIDTH, Math.round(WIDTH * fraction));
        return "█".repeat(full) + "░".repeat(WIDTH - full);
    }

    public void clear() {
        if (enabled) {
            console.err().print(CLEAR);
            console.err().flush();
        }
    }
}
