/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.name.Names;

/**
 * Somebody who has logged in. Permissions are looked up each time, so that changes count at once.
 */
public interface Principal {
    /** Who the processes of the cluster are to each other. */
    String NODE = "node";

    /** Who it is, for logs: {@code user:NAME}, {@code token:NAME}, {@code node}, or {@code anybody}. */
    String id();

    /** What he may do with a resource now. */
    Level levelOf(Resource resource);

    /** When his credentials expire, in milliseconds since 1970; {@link Long#MAX_VALUE} if they do not. */
    default long expiresMillis() {
        return Long.MAX_VALUE;
    }

    /**
     * The version of what he has logged in by: of his password, or of the rules for access tokens. Tokens for stores count for as long
     * as that stays the same. Empty if there is no such thing.
     */
    default String loginVersion() {
        return "";
    }

    /**
     * What he may do with the segments of a stream now, or of a table, or of an internal stream. Readers note in the stream of
     * their group where they are, so whoever may read with a group may write there. Those of the published client also set up a
     * writer of the watermarks that they read.
     *
     * @param stream as it stands in the names of the segments
     * @param readersNeed see {@link Access#readersNeed}
     * @return {@link Level#NONE} if one of the names is empty, or more than one name
     */
    default Level levelOfSegments(String scope, String stream, Level readersNeed) {
        if (!isOneName(scope) || !isOneName(stream)) {
            return Level.NONE;
        }
        boolean isOfGroup = Names.isReaderGroupStream(stream);
        if (isOfGroup || Names.isMarkStream(stream)) {
            Level needed = isOfGroup ? readersNeed : Level.READ;
            return levelOf(Resource.servedBy(scope, stream)).allows(needed) ? Level.READ_UPDATE : Level.NONE;
        }
        return levelOf(Resource.ofSegments(scope, stream));
    }

    /**
     * Tokens name segments by how their names begin, and any other text could begin those of something else. The rules for names of
     * streams would be too strict: the schema registry makes tables with names of its own.
     */
    private static boolean isOneName(String text) {
        return !text.isEmpty() && text.indexOf('/') < 0 && text.indexOf(':') < 0;
    }
}
