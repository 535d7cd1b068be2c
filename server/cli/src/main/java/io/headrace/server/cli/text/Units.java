/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats human-readable durations, sizes and numbers. */
public final class Units {
    private static final Pattern NUMBER_AND_UNIT = Pattern.compile("(\\d{1,15})\\s*([A-Za-z]*)");

    private static final Map<String, Long> MILLIS = Map.of(
            "ms", 1L, "s", 1_000L, "m", 60_000L, "min", 60_000L, "h", 3_600_000L, "d", 86_400_000L, "w", 604_800_000L);

    private static final Map<String, Long> BYTES = Map.of(
            "",
            1L,
            "b",
            1L,
            "kb",
            1_000L,
            "mb",
            1_000_000L,
            "gb",
            1_000_000_000L,
            "tb",
            1_000_000_000_000L,
            "kib",
            1L << 10,
            "mib",
            1L << 20,
            "gib",
            1L << 30,
            "tib",
            1L << 40);

    private static final String[] SIZE_SUFFIXES = {"kB", "MB", "GB", "TB", "PB", "EB"};
    private static final double STEP = 1000;

    private Units() {}

    /**
     * Parses a duration such as 30s.
     *
     * @throws IllegalArgumentException if the text is not an integer followed by ms, s, m, min, h, d or w
     */
    public static Duration parseDuration(String text) {
        return Duration.ofMillis(parse(
                text,
                MILLIS,
                "invalid duration \"" + text + "\"; expected a value such as 500ms, 30s, 5min, 12h or 7d"));
    }

    /**
     * Parses a size such as 64MiB.
     *
     * @throws IllegalArgumentException if the text is not an integer optionally followed by KB, MB, GB, TB, KiB, MiB,
     *     GiB or TiB
     */
    public static long bytes(String text) {
        return parse(text, BYTES, "invalid size \"" + text + "\"; expected a value such as 500KB, 64MiB or 10GB");
    }

    private static long parse(String text, Map<String, Long> units, String errorMessage) {
        Matcher matcher = NUMBER_AND_UNIT.matcher(text.strip());
        Long unit = matcher.matches() ? units.get(matcher.group(2).toLowerCase(Locale.ROOT)) : null;
        if (unit == null) {
            throw new IllegalArgumentException(errorMessage);
        }
        try {
            return Math.multiplyExact(Long.parseLong(matcher.group(1)), unit);
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException(errorMessage, e);
        }
    }

    /** Formats a duration using the largest unit that divides it evenly. */
    public static String formatDuration(Duration time) {
        long millis = time.toMillis();
        for (String unit : new String[] {"d", "h", "min", "s"}) {
            long unitMillis = MILLIS.getOrDefault(unit, 1L);
            if (millis != 0 && millis % unitMillis == 0) {
                return millis / unitMillis + " " + unit;
            }
        }
        return millis + " ms";
    }

    /** Formats a size in decimal units, such as {@code 17.1 MB}. */
    public static String bytes(long bytes) {
        return bytes((double) bytes);
    }

    public static String bytes(double bytes) {
        if (bytes < STEP) {
            return String.format(Locale.ROOT, "%.0f B", bytes);
        }
        double scaled = bytes / STEP;
        int unit = 0;
        while (scaled >= STEP && unit < SIZE_SUFFIXES.length - 1) {
            scaled /= STEP;
            unit++;
        }
        return String.format(Locale.ROOT, "%.1f %s", scaled, SIZE_SUFFIXES[unit]);
    }

    /** Formats a number with thousands separators, such as {@code 12,345}. */
    public static String count(long number) {
        return count((double) number);
    }

    public static String count(double number) {
        return String.format(Locale.ROOT, "%,.0f", number);
    }

    /** Formats an event count, such as {@code 1 event} or {@code 12,345 events}. */
    public static String events(long number) {
        return count(number) + (number == 1 ? " event" : " events");
    }

    /** Formats seconds, with one decimal place for values below 10. */
    public static String seconds(double seconds) {
        return String.format(Locale.ROOT, seconds < 10 ? "%.1f s" : "%,.0f s", seconds);
    }
}
