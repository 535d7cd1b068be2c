/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.Position;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Parses and formats start positions: {@code earliest}, {@code latest}, {@code time:} followed by an inclusive instant
 * such as {@code 2026-01-31T12:00:00Z}, {@code cut:} followed by a stream cut in the format of other clients, or
 * {@code position:} followed by an event's position, as a {@link StreamCursor} or in Pravega's format.
 */
public final class ReadPositionFormat {
    private static final String POSITION = "position:";
    static final String CUT = "cut:";
    private static final String TIME = "time:";

    private ReadPositionFormat() {}

    /**
     * Parses a start position.
     *
     * @throws IllegalArgumentException if the text is invalid; the message is suitable for the user
     */
    public static ReadFrom parse(StreamName stream, String text) {
        return switch (text) {
            case "earliest" -> ReadFrom.earliest();
            case "latest" -> ReadFrom.latest();
            default -> {
                if (text.startsWith(POSITION)) {
                    yield ReadFrom.position(parsePosition(stream, text));
                } else if (text.startsWith(CUT)) {
                    yield ReadFrom.cut(parseCut(stream, text.substring(CUT.length())));
                } else if (text.startsWith(TIME)) {
                    yield ReadFrom.time(parseTime(text.substring(TIME.length())));
                }
                throw new IllegalArgumentException("invalid position \"" + text
                        + "\": expected earliest, latest, time:INSTANT, cut:CUT or position:POSITION");
            }
        };
    }

    /** Parses a position or stream cut, but none of the forms that the server would have to resolve. */
    static StreamCut parseExact(StreamName stream, String text) {
        if (text.startsWith(POSITION)) {
            return parsePosition(stream, text).toStreamCut(stream);
        } else if (text.startsWith(CUT)) {
            return parseCut(stream, text.substring(CUT.length()));
        }
        throw new IllegalArgumentException("\"" + text + "\" does not start with " + POSITION + " or " + CUT);
    }

    /** Returns the offsets of a position or stream cut, or null for a start that the server has to resolve. */
    public static @Nullable StreamCut cutOf(StreamName stream, ReadFrom from) {
        if (from instanceof ReadFrom.At at) {
            return at.position().toStreamCut(stream);
        }
        return from instanceof ReadFrom.Cut cut ? cut.cut() : null;
    }

    /** Creates the error for a well-formed position that does not match the stream's events. */
    public static IllegalArgumentException invalidPosition(String problem) {
        return new IllegalArgumentException(
                "the position " + problem + "; use a position that the server has returned");
    }

    /** Formats a stream cut for {@link #parse}. */
    public static String format(StreamCut cut) {
        return CUT + cut.toText();
    }

    /** Parses a position in Pravega's format, which applications may have saved from version 0.3.0. */
    private static Position parsePosition(String text) {
        return Position.fromBytes(Base64.getUrlDecoder().decode(text.substring(POSITION.length())));
    }

    private static Position parsePosition(StreamName stream, String text) {
        Position position;
        try {
            position = text.startsWith(StreamCursor.PREFIX)
                    ? StreamCursor.parse(stream, text).toPosition()
                    : parsePosition(text);
            // Throws if the position belongs to another stream.
            position.toStreamCut(stream);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "position is not valid for stream " + stream + "; use the position of an event from that stream");
        }
        return position;
    }

    private static StreamCut parseCut(StreamName stream, String text) {
        StreamCut cut = StreamCut.parse(text);
        if (!cut.stream().equals(stream)) {
            throw new IllegalArgumentException("stream cut belongs to " + cut.stream() + ", expected " + stream);
        }
        return cut;
    }

    private static Instant parseTime(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(
                    "invalid timestamp \"" + text + "\": expected an instant such as 2026-01-31T12:00:00Z");
        }
    }
}
