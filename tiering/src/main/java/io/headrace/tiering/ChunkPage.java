/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of a chunk listing.
 *
 * @param chunks the chunks, in a stable, backend-specific order
 * @param next the cursor for the next page, or null if this is the last page
 */
public record ChunkPage(List<ChunkInfo> chunks, @Nullable String next) {
    public ChunkPage {
        chunks = List.copyOf(chunks);
    }
}
