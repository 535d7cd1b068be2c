/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamName;

/** Receives progress and failure notifications from a mirror. Called on the mirror's event loop and must not block. */
public interface MirrorListener {
    /** Called as stream data and table entries are copied to the target. */
    default void onCopied(long bytes) {}

    /** Called when data was truncated on the source before it could be copied. */
    default void onDataLost(StreamName stream, long bytes) {}

    /** Called when the copy will lack something. The same warning may be repeated. */
    default void onWarning(String message) {}

    /** Called repeatedly while a server or storage is unavailable. The mirror keeps retrying. */
    default void onTransientFailure(String resource, String reason) {}
}
