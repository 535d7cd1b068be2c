/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.name.Names;

/**
 * What a permission is about, named as Pravega 0.13 names it.
 *
 * @param name such as {@code prn::/scope:plant/stream:raw}
 */
public record Resource(String name) {
    /** All scopes: who may change it may create and delete them. */
    public static final Resource ROOT = new Resource("prn::/");

    /** The accounts of all users. Who may change them can give himself any permission, so {@link #ROOT} is not enough. */
    public static final Resource ACCOUNTS = new Resource("prn::/accounts");

    /** A scope, and the lists of what is in it. */
    public static Resource scope(String scope) {
        return new Resource("prn::/scope:" + scope);
    }

    /** A stream with its segments, transactions and settings. */
    public static Resource stream(String scope, String stream) {
        return new Resource("prn::/scope:" + scope + "/stream:" + stream);
    }

    public static Resource readerGroup(String scope, String group) {
        return new Resource("prn::/scope:" + scope + "/reader-group:" + group);
    }

    public static Resource table(String scope, String table) {
        return new Resource("prn::/scope:" + scope + "/key-value-table:" + table);
    }

    /** A user's account. Nobody is granted anything on it: {@link #ACCOUNTS} stands for all of them. */
    public static Resource account(String user) {
        return new Resource(AccessControl.USER + user);
    }

    /**
     * What a stream serves. An internal stream stands for what it belongs to: that with the state of a reader group for the
     * group, that with the watermarks of a stream for this stream. Any other stands for itself.
     */
    public static Resource servedBy(String scope, String stream) {
        if (Names.isReaderGroupStream(stream)) {
            return readerGroup(
                    scope, stream.substring(Names.readerGroupStream("").length()));
        }
        if (Names.isMarkStream(stream)) {
            return stream(scope, stream.substring(Names.markStream("").length()));
        }
        return stream(scope, stream);
    }

    /**
     * What segments belong to: a table, or what their stream serves.
     *
     * @param stream as it stands in the names of the segments
     */
    public static Resource ofSegments(String scope, String stream) {
        String suffix = Names.tableStream("");
        return stream.endsWith(suffix)
                ? table(scope, stream.substring(0, stream.length() - suffix.length()))
                : servedBy(scope, stream);
    }

    @Override
    public String toString() {
        return name;
    }
}
