/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamName;

/** Receives progress and failure notifications from a mirror. Called on the mirror's event loop and must not block. */
public interface MirrorListener {
    /** Called when stream data has been copied to the target. */
    void onCopied(long bytes);

    /** Called when data was truncated on the source before it could be copied. */
    void onDataLost(StreamName stream, long bytes);

    /** Called when a transient failure prevents progress. The mirror retries periodically. */
    void onTransientFailure(String resource, String reason);

    /**
     * Called when a non-transient failure prevents progress. A single call is not conclusive, because the mirror's view
     * of the target may have been stale.
     */
    void onPersistentFailure(String resource, String reason);
}
