/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import io.headrace.client.StreamSegment;
import java.util.List;

/** What a reader does after it has finished a segment; see {@link ReadFrontier#finish}. */
public sealed interface ReadProgress {
    /** These segments can now be read from offset 0, in parallel with each other and with those still being read. */
    record Ready(List<StreamSegment> segments) implements ReadProgress {
        public Ready {
            segments = List.copyOf(segments);
        }
    }

    /** No segment can start before another one is finished. */
    record Blocked() implements ReadProgress {}

    /** Everything up to the end cut, or up to the end of a sealed stream, has been read. */
    record End() implements ReadProgress {}
}
