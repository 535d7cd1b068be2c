/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.spi.admin.GroupReset;
import java.util.Optional;

/**
 * The target of a reader group reset, as text.
 *
 * @param text a position in {@link ReadPositionFormat} syntax, or {@link #CURRENT}; a stream cut moves only its own stream
 */
public record ResetPosition(String text) implements GroupReset.Target {
    /** The text that keeps each stream at its current position. */
    public static final String CURRENT = "current";

    @Override
    public Optional<String> onlyStream() {
        if (!text.startsWith(ReadPositionFormat.CUT)) {
            return Optional.empty();
        }
        StreamCut cut = StreamCut.parse(text.substring(ReadPositionFormat.CUT.length()));
        return Optional.of(cut.stream().toString());
    }

    @Override
    public Optional<ReadFrom> position(StreamName stream) {
        return text.equals(CURRENT) ? Optional.empty() : Optional.of(ReadPositionFormat.parse(stream, text));
    }
}
