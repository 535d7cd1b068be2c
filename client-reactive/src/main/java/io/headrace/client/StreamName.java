/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.ClientErrors;
import io.headrace.codecs.name.Names;

/**
 * The qualified name of a stream.
 *
 * @param scope the scope (namespace) that contains the stream
 * @param name the stream name, unique within the scope: up to {@value Names#MAX_USER_NAME} letters, digits, dots,
 *     hyphens and underscores. A leading underscore and the suffix {@code _kvtable} are reserved.
 */
public record StreamName(String scope, String name) {

    /** @throws IllegalArgumentException if the scope or stream name is invalid */
    public StreamName {
        if (!Names.isScopeName(scope)) {
            throw new IllegalArgumentException(ClientErrors.invalidNameMessage(scope, "scope"));
        }
        if (!Names.isStreamName(name)) {
            throw new IllegalArgumentException(ClientErrors.invalidNameMessage(name, "stream"));
        }
    }

    /**
     * Parses {@code scope/stream}.
     *
     * @throws IllegalArgumentException if the name is malformed
     */
    public static StreamName of(String scopedName) {
        int slash = scopedName.indexOf('/');
        if (slash < 0) {
            throw new IllegalArgumentException(
                    "stream name must have the form scope/stream, got \"" + scopedName + "\"");
        }
        return new StreamName(scopedName.substring(0, slash), scopedName.substring(slash + 1));
    }

    /** Returns {@code scope/stream}. */
    @Override
    public String toString() {
        return scope + '/' + name;
    }
}
