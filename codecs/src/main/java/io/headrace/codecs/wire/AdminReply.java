/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import java.util.List;

/** A reply to an {@link AdminRequest}. */
public sealed interface AdminReply extends Reply {

    record StorageFlushed(long requestId) implements AdminReply {}

    record StorageChunksListed(long requestId, List<ChunkInfo> chunks) implements AdminReply {
        public StorageChunksListed {
            chunks = List.copyOf(chunks);
        }
    }

    /** Describes a segment chunk in long-term storage. Lengths and the offset are in bytes. */
    record ChunkInfo(
            long lengthInMetadata, long lengthInStorage, long startOffset, String chunkName, boolean existsInStorage) {}
}
