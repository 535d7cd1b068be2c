/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.RetentionPolicy;
import io.headrace.client.ScalingPolicy;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.server.cli.text.Units;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Command-line options for a stream's configuration. */
final class StreamConfigOptions {
    private static final int KIB = 1024;

    @Option(names = "--segments", paramLabel = "N", description = "Fixed number of segments. Disables auto-scaling.")
    @Nullable
    Integer segments;

    @Option(
            names = "--rate-events",
            paramLabel = "N",
            description = "Auto-scaling target rate per segment, in events per second.")
    @Nullable
    Integer rateEvents;

    @Option(
            names = "--rate-bytes",
            paramLabel = "SIZE",
            description = "Auto-scaling target rate per segment, in bytes per second, such as 1MiB.")
    @Nullable
    String rateBytes;

    @Option(
            names = "--scale-factor",
            paramLabel = "N",
            description = "Number of segments that a hot segment is split into.")
    @Nullable
    Integer scaleFactor;

    @Option(names = "--min-segments", paramLabel = "N", description = "Minimum number of segments when scaling down.")
    @Nullable
    Integer minSegments;

    @Option(
            names = "--retention",
            paramLabel = "TIME|SIZE|none",
            description = "Amount of data to retain, by age (7d) or size (10GB); none retains everything."
                    + " Data is retained longer until all subscribed reader groups have read it. Groups"
                    + " created with this CLI or over WebSocket are always subscribed. Also applies to"
                    + " sealed streams.")
    @Nullable
    String retention;

    @Option(
            names = "--retention-max",
            paramLabel = "TIME|SIZE|none",
            description = "Data beyond this age or size is deleted even if a reader group has not read it."
                    + " With none (the default for new streams), unread data is retained until an"
                    + " inactive group is deleted.")
    @Nullable
    String retentionMax;

    @Option(
            names = "--timestamp-aggregation-timeout",
            paramLabel = "TIME",
            description = "How long a writer that has stopped reporting timestamps holds back watermarks; 0s disables"
                    + " the wait.")
    @Nullable
    String timestampTimeout;

    @Option(names = "--tag", paramLabel = "TAG", description = "Tag for finding the stream. May be repeated.")
    String @Nullable [] tags;

    @Option(
            names = "--format",
            paramLabel = "values|records",
            description =
                    "With records, the stream stores a key, timestamp and headers with each event. Cannot be changed after the stream is created. Default: records. Plain Pravega readers and byte streams need values.")
    @Nullable
    StreamFormat format;

    boolean isEmpty() {
        return format == null
                && segments == null
                && rateEvents == null
                && rateBytes == null
                && scaleFactor == null
                && minSegments == null
                && retention == null
                && retentionMax == null
                && timestampTimeout == null
                && tags == null;
    }

    /**
     * Returns the given configuration with these options applied.
     *
     * @throws IllegalArgumentException if the options conflict or are out of range
     */
    StreamConfiguration applyTo(StreamConfiguration current) {
        StreamConfiguration next = current.withScaling(scaling(current.scaling()));
        if (retention != null) {
            next = next.withRetention(retention(retention, retentionMax, current.retention()));
        } else if (retentionMax != null) {
            throw new IllegalArgumentException("--retention-max requires --retention");
        }
        if (timestampTimeout != null) {
            next = next.withTimestampTimeout(Units.parseDuration(timestampTimeout));
        }
        if (format != null) {
            next = next.withFormat(format);
        }
        return tags == null ? next : next.withTags(tags);
    }

    private ScalingPolicy scaling(ScalingPolicy current) {
        int policyCount = (segments == null ? 0 : 1) + (rateEvents == null ? 0 : 1) + (rateBytes == null ? 0 : 1);
        if (policyCount > 1) {
            throw new IllegalArgumentException("--segments, --rate-events and --rate-bytes are mutually exclusive");
        }
        if (segments != null) {
            if (scaleFactor != null || minSegments != null) {
                throw new IllegalArgumentException(
                        "--scale-factor and --min-segments require --rate-events or --rate-bytes");
            }
            return new ScalingPolicy.Fixed(segments);
        }
        int factor = scaleFactor != null ? scaleFactor : factorOf(current);
        int min = minSegments != null ? minSegments : current.minSegments();
        if (rateEvents != null) {
            return new ScalingPolicy.ByEventRate(rateEvents, factor, min);
        }
        if (rateBytes != null) {
            long rate = Units.bytes(rateBytes) / KIB;
            if (rate < 1 || rate > Integer.MAX_VALUE) {
                throw new IllegalArgumentException(
                        "--rate-bytes must be at least 1KiB and less than 2TiB, got " + rateBytes);
            }
            return new ScalingPolicy.ByDataRate((int) rate, factor, min);
        }
        if (current instanceof ScalingPolicy.ByEventRate rate) {
            return new ScalingPolicy.ByEventRate(rate.eventsPerSecond(), factor, min);
        }
        if (current instanceof ScalingPolicy.ByDataRate rate) {
            return new ScalingPolicy.ByDataRate(rate.kibibytesPerSecond(), factor, min);
        }
        if (scaleFactor != null || minSegments != null) {
            throw new IllegalArgumentException(
                    "--scale-factor and --min-segments require --rate-events or --rate-bytes");
        }
        return current;
    }

    private static int factorOf(ScalingPolicy current) {
        if (current instanceof ScalingPolicy.ByEventRate rate) {
            return rate.splitInto();
        }
        return current instanceof ScalingPolicy.ByDataRate rate ? rate.splitInto() : 2;
    }

    /** Builds the retention policy. Keeps the existing maximum if {@code maxText} is null. */
    private static RetentionPolicy retention(String minText, @Nullable String maxText, RetentionPolicy current) {
        if (isNone(minText)) {
            return new RetentionPolicy.Unlimited();
        }
        long bytes = current instanceof RetentionPolicy.BySize size ? size.atMostBytes() : 0;
        Duration age = current instanceof RetentionPolicy.ByTime time ? time.atMost() : Duration.ZERO;
        if (isSize(minText)) {
            long min = Units.bytes(minText);
            if (maxText == null) {
                checkMaximum(age.isZero() && (bytes == 0 || min <= bytes), current);
                return new RetentionPolicy.BySize(min, bytes);
            }
            return new RetentionPolicy.BySize(min, isNone(maxText) ? 0 : Units.bytes(maxText));
        }
        Duration min = parseAge(minText);
        if (maxText == null) {
            checkMaximum(bytes == 0 && (age.isZero() || min.compareTo(age) <= 0), current);
            return new RetentionPolicy.ByTime(min, age);
        }
        return new RetentionPolicy.ByTime(min, isNone(maxText) ? Duration.ZERO : parseAge(maxText));
    }

    private static void checkMaximum(boolean compatible, RetentionPolicy current) {
        if (!compatible) {
            throw new IllegalArgumentException("--retention conflicts with the maximum of the current policy ("
                    + format(current) + "); also set --retention-max to a new value or none");
        }
    }

    /**
     * Parses a retention age. Rejects values such as 6M, which may mean megabytes or months but would delete all data
     * older than six minutes.
     */
    private static Duration parseAge(String text) {
        if (text.strip().toLowerCase(Locale.ROOT).matches("\\d+\\s*m")) {
            throw new IllegalArgumentException(
                    "\"" + text + "\" is ambiguous; use min for minutes, MB for megabytes, or d for days");
        }
        return Units.parseDuration(text);
    }

    private static boolean isNone(String text) {
        return text.toLowerCase(Locale.ROOT).equals("none");
    }

    private static boolean isSize(String text) {
        return text.toLowerCase(Locale.ROOT).endsWith("b");
    }

    static String format(ScalingPolicy policy) {
        if (policy instanceof ScalingPolicy.ByEventRate rate) {
            return rate.eventsPerSecond() + " events/s per segment, scale factor " + rate.splitInto() + ", at least "
                    + rate.minSegments() + " segments";
        }
        if (policy instanceof ScalingPolicy.ByDataRate rate) {
            return rate.kibibytesPerSecond() + " KiB/s per segment, scale factor " + rate.splitInto() + ", at least "
                    + rate.minSegments() + " segments";
        }
        return "manual";
    }

    static String format(RetentionPolicy policy) {
        if (policy instanceof RetentionPolicy.ByTime time) {
            return Units.formatDuration(time.atLeast())
                    + (time.atMost().isZero() ? "" : ", at most " + Units.formatDuration(time.atMost()));
        }
        if (policy instanceof RetentionPolicy.BySize size) {
            return Units.bytes(size.atLeastBytes())
                    + (size.atMostBytes() == 0 ? "" : ", at most " + Units.bytes(size.atMostBytes()));
        }
        return "everything";
    }
}
