/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.name.Names;

/**
 * A protected resource, named as in Pravega 0.13.
 *
 * @param name the resource name, such as {@code prn::/scope:plant/stream:raw}
 */
public record Resource(String name) {
    /** The root resource. Update permission on it allows creating and deleting scopes. */
    public static final Resource ROOT = new Resource("prn::/");

    /** All user accounts. Separate from {@link #ROOT} because editing accounts allows granting any permission. */
    public static final Resource ACCOUNTS = new Resource("prn::/accounts");

    /** Returns the resource for a scope, which also covers listing its contents. */
    public static Resource scope(String scope) {
        return new Resource("prn::/scope:" + scope);
    }

    /** Returns the resource for a stream, including its segments, transactions and configuration. */
    public static Resource stream(String scope, String stream) {
        return new Resource("prn::/scope:" + scope + "/stream:" + stream);
    }

    public static Resource readerGroup(String scope, String group) {
        return new Resource("prn::/scope:" + scope + "/reader-group:" + group);
    }

    public static Resource table(String scope, String table) {
        return new Resource("prn::/scope:" + scope + "/key-value-table:" + table);
    }

    /**
     * Returns the resource for a single account. Permissions are granted on {@link #ACCOUNTS}, never on this resource.
     */
    public static Resource account(String user) {
        return new Resource(AccessControl.USER_PREFIX + user);
    }

    /**
     * Returns the resource that governs access to a stream: the reader group for a group's state stream, the parent
     * stream for a mark stream, and otherwise the stream itself.
     */
    public static Resource resolveStream(String scope, String stream) {
        // The state stream of a group also has a mark stream.
        String parent = Names.isMarkStream(stream)
                ? stream.substring(Names.markStream("").length())
                : stream;
        return Names.isReaderGroupStream(parent)
                ? readerGroup(
                        scope, parent.substring(Names.readerGroupStream("").length()))
                : stream(scope, parent);
    }

    /**
     * Returns the resource that governs access to the segments of a table or stream.
     *
     * @param stream the stream name as it appears in segment names
     */
    public static Resource ofSegments(String scope, String stream) {
        String suffix = Names.tableStream("");
        return stream.endsWith(suffix)
                ? table(scope, stream.substring(0, stream.length() - suffix.length()))
                : resolveStream(scope, stream);
    }

    @Override
    public String toString() {
        return name;
    }
}
