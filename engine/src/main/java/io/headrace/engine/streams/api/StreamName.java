/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.codecs.name.Names;

/** A scoped stream name. Ordered by scope, then by stream. */
public record StreamName(String scope, String stream) implements Comparable<StreamName> {

    /** Returns the name of the mark stream, which holds this stream's watermarks. */
    public StreamName mark() {
        return new StreamName(scope, Names.markStream(stream));
    }

    public boolean isMark() {
        return Names.isMarkStream(stream);
    }

    /** Returns the stream that this mark stream belongs to, or this name if it is not that of a mark stream. */
    public StreamName withoutMark() {
        return isMark()
                ? new StreamName(scope, stream.substring(Names.markStream("").length()))
                : this;
    }

    /** Returns the name of a reader group's state stream. */
    public static StreamName ofReaderGroup(String scope, String group) {
        return new StreamName(scope, Names.readerGroupStream(group));
    }

    /** Returns whether this is a user stream rather than an internal one. Only user streams are indexed by tag. */
    public boolean isUserStream() {
        return !stream.startsWith("_");
    }

    @Override
    public int compareTo(StreamName other) {
        int byScope = scope.compareTo(other.scope);
        return byScope != 0 ? byScope : stream.compareTo(other.stream);
    }

    @Override
    public String toString() {
        return scope + "/" + stream;
    }
}
