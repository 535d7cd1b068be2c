/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.name;

import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;

/**
 * A stream segment name, with utilities for parsing qualified names of all segment types.
 *
 * <pre>
 * stream segment       scope/stream/number.#epoch.epoch       (older form, epoch 0: scope/stream/number)
 * transaction segment  parent#transaction.32 hex digits       (the transaction's UUID)
 * transient segment    parent#transient.32 hex digits.32 hex digits    (the writer ID and a random UUID)
 * table segment        scope/table_kvtable/number.#epoch.epoch
 * </pre>
 *
 * @param scope the scope name; if empty, the qualified name starts with the stream name
 * @param number the non-negative segment number; number and epoch together are unique within the stream
 * @param epoch the non-negative stream epoch in which the segment was created
 */
public record SegmentName(String scope, String stream, int number, int epoch) {
    private static final String EPOCH = ".#epoch.";
    private static final String TRANSACTION = "#transaction.";
    private static final String TRANSIENT = "#transient.";
    private static final int UUID_DIGITS = 32;

    public SegmentName {
        if (number < 0 || epoch < 0) {
            throw new IllegalArgumentException(
                    "segment number and epoch must not be negative, got " + number + " and " + epoch);
        }
    }

    /** Creates a name from a segment ID, as found in controller responses. */
    public static SegmentName of(String scope, String stream, long segmentId) {
        return new SegmentName(scope, stream, numberOf(segmentId), epochOf(segmentId));
    }

    /**
     * Parses a qualified name. A transaction or transient segment resolves to its parent stream segment. Returns empty
     * for any other kind of name, such as a controller table.
     */
    public static Optional<SegmentName> parse(String qualified) {
        String name = primary(qualified);
        int epoch = 0;
        int index = name.lastIndexOf(EPOCH);
        if (index >= 0) {
            epoch = parseNonNegativeInt(name, index + EPOCH.length(), name.length());
            name = name.substring(0, index);
        }
        int lastSlash = name.lastIndexOf('/');
        int number = parseNonNegativeInt(name, lastSlash + 1, name.length());
        if (lastSlash <= 0 || number < 0 || epoch < 0) {
            return Optional.empty();
        }
        int scopeEnd = name.lastIndexOf('/', lastSlash - 1);
        String scope = scopeEnd < 0 ? "" : name.substring(0, scopeEnd);
        String stream = name.substring(scopeEnd + 1, lastSlash);
        if (stream.isEmpty() || scopeEnd == 0 || scope.indexOf('/') >= 0) {
            return Optional.empty();
        }
        return Optional.of(new SegmentName(scope, stream, number, epoch));
    }

    /** Returns whether the qualified name refers to a segment of a reader group stream. */
    public static boolean isReaderGroupSegment(String qualified) {
        return parse(qualified)
                .filter(name -> Names.isReaderGroupStream(name.stream))
                .isPresent();
    }

    /** Returns the segment ID: the epoch in the upper 32 bits and the number in the lower 32 bits. */
    public long id() {
        return id(epoch, number);
    }

    public static long id(int epoch, int number) {
        return (long) epoch << 32 | (number & 0xffffffffL);
    }

    public static int epochOf(long segmentId) {
        return (int) (segmentId >> 32);
    }

    public static int numberOf(long segmentId) {
        return (int) segmentId;
    }

    /** Returns {@code number.#epoch.epoch}, which identifies a segment within its stream. */
    public static String shortName(long segmentId) {
        return numberOf(segmentId) + EPOCH + epochOf(segmentId);
    }

    /** Returns {@code scope/stream}, or only the stream name if the scope is empty. */
    public String scopedStream() {
        return scope.isEmpty() ? stream : scope + '/' + stream;
    }

    public String qualified() {
        return scopedStream() + '/' + shortName(id());
    }

    @Override
    public String toString() {
        return qualified();
    }

    /** Returns the name of the segment that stages the writes of {@code transaction} to {@code parent}. */
    public static String transactionSegment(String parent, UUID transaction) {
        return parent + TRANSACTION + toHex(transaction);
    }

    /**
     * Returns the name of a segment in which {@code writer} stages one large event; {@code random} makes the name
     * unique.
     */
    public static String transientSegment(String parent, UUID writer, UUID random) {
        return parent + TRANSIENT + toHex(writer) + '.' + toHex(random);
    }

    public static boolean isTransactionSegment(String name) {
        return indexOfDelimiter(name, TRANSACTION) >= 0;
    }

    /** Returns whether the name refers to a transient segment, in which a writer stages a large event. */
    public static boolean isTransientSegment(String name) {
        return indexOfDelimiter(name, TRANSIENT) >= 0;
    }

    /** Returns the merge target of a transaction or transient segment, or empty for any other segment. */
    public static Optional<String> parent(String name) {
        int index = suffixStart(name);
        return index < 0 ? Optional.empty() : Optional.of(name.substring(0, index));
    }

    /** Returns the name without transaction and transient suffixes. */
    public static String primary(String name) {
        String rest = name;
        for (int index = suffixStart(rest); index >= 0; index = suffixStart(rest)) {
            rest = rest.substring(0, index);
        }
        return rest;
    }

    /**
     * Returns the part of a name that determines its slot: the primary name without the epoch. Segments that can be
     * merged have the same slot name.
     */
    public static String slotName(String name) {
        String primary = primary(name);
        int index = primary.lastIndexOf(EPOCH);
        return index < 0 ? primary : primary.substring(0, index);
    }

    private static int suffixStart(String name) {
        return Math.max(indexOfDelimiter(name, TRANSACTION), indexOfDelimiter(name, TRANSIENT));
    }

    /**
     * Returns the index of the last {@code delimiter} if it is followed by enough characters for a UUID, otherwise -1.
     */
    private static int indexOfDelimiter(String name, String delimiter) {
        int index = name.lastIndexOf(delimiter);
        return index >= 0 && name.length() - index - delimiter.length() >= UUID_DIGITS ? index : -1;
    }

    private static String toHex(UUID id) {
        HexFormat hex = HexFormat.of();
        return hex.toHexDigits(id.getMostSignificantBits()) + hex.toHexDigits(id.getLeastSignificantBits());
    }

    /** Parses a range of {@code text} as a non-negative decimal integer. Returns -1 if it is invalid. */
    private static int parseNonNegativeInt(String text, int from, int to) {
        if (from >= to || to - from > 10) {
            return -1;
        }
        long value = 0;
        for (int i = from; i < to; i++) {
            char c = text.charAt(i);
            if (c < '0' || c > '9') {
                return -1;
            }
            value = value * 10 + (c - '0');
        }
        return value > Integer.MAX_VALUE ? -1 : (int) value;
    }
}
