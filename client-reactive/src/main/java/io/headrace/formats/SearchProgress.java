/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.util.Map;

/**
 * The state of a search for the last events that has reached its scan limit. The peer returns it to continue the search,
 * so it may be forged. Offsets are keyed by segment ID.
 *
 * @param tail where the search began
 * @param searched the offset from which each segment has been searched, if it has
 * @param selected the offset of the oldest event found in each segment, if there is one
 */
public record SearchProgress(StreamCut tail, Map<Long, Long> searched, Map<Long, Long> selected) {
    static final String SEPARATOR = "~";

    /** @throws IllegalArgumentException unless the text is the output of {@link #toText} for this stream */
    static SearchProgress parse(StreamName stream, String text) {
        String[] parts = text.split(SEPARATOR, -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException("cannot continue this search; use the \"next\" value of a page");
        }
        return new SearchProgress(
                StreamCursor.parse(stream, parts[0]).toCut(),
                parseOffsets(stream, parts[1]),
                parseOffsets(stream, parts[2]));
    }

    private static Map<Long, Long> parseOffsets(StreamName stream, String text) {
        return text.isEmpty()
                ? Map.of()
                : StreamCursor.parse(stream, text).toCut().offsets();
    }

    String toText() {
        return String.join(SEPARATOR, StreamCursor.of(tail).toString(), format(searched), format(selected));
    }

    private String format(Map<Long, Long> offsets) {
        return offsets.isEmpty()
                ? ""
                : StreamCursor.of(new StreamCut(tail.stream(), offsets)).toString();
    }
}
