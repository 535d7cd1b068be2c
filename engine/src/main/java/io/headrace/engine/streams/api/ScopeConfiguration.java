/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import org.jspecify.annotations.Nullable;

/**
 * The settings of a scope.
 *
 * @param createOnAppend the configuration of streams that an append creates, or null if appends do not create streams
 * @param deleteEmptyMillis how long a stream that an append created may stay empty before it is deleted, or 0 to keep it.
 *     Applies to streams that were created while it was positive, and that have one segment
 * @param maxStreams the maximum number of user streams, or 0 for no limit
 */
public record ScopeConfiguration(
        @Nullable StreamConfiguration createOnAppend, long deleteEmptyMillis, long maxStreams) {

    public static final ScopeConfiguration DEFAULT = new ScopeConfiguration(null, 0, 0);

    /** Returns why the settings are invalid, or null if they are valid. */
    public @Nullable String findProblem() {
        if (maxStreams < 0) {
            return "the stream limit must not be negative, got " + maxStreams;
        } else if (deleteEmptyMillis < 0) {
            return "the time until empty streams are deleted must not be negative, got " + deleteEmptyMillis + " ms";
        } else if (createOnAppend != null && !createOnAppend.isValid()) {
            return "a setting of the default stream configuration is out of range: " + createOnAppend;
        } else if (deleteEmptyMillis > 0
                && (createOnAppend == null || createOnAppend.scaling().minSegments() != 1)) {
            return "only one-segment streams that an append has created can be deleted when empty;"
                    + " enable creation on append with one segment";
        }
        return null;
    }
}
