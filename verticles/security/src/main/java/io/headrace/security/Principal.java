/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.name.Names;

/** An authenticated identity. Permissions are looked up on every check, so changes take effect immediately. */
public interface Principal {
    /** The principal ID of cluster processes. */
    String NODE = "node";

    /** Returns the ID used in logs: {@code user:NAME}, {@code token:NAME}, {@code node} or {@code anybody}. */
    String id();

    /** Returns this principal's current access level on a resource. */
    Level levelOf(Resource resource);

    /**
     * Returns the expiry time of the credentials in epoch milliseconds, or {@link Long#MAX_VALUE} if they do not
     * expire.
     */
    default long expiresMillis() {
        return Long.MAX_VALUE;
    }

    /**
     * Returns the version of the password or claim rules used to authenticate, or an empty string if neither applies.
     * Delegation tokens become invalid when this version changes.
     */
    default String loginVersion() {
        return "";
    }

    /**
     * Returns this principal's current access level on the segments of a stream, table or internal stream. Readers
     * record their positions in the group's state stream, so permission to read with a group implies write access to
     * that stream. The Pravega client's readers also open a writer on the mark streams that they read.
     *
     * @param stream the stream name as it appears in segment names
     * @param requiredReaderLevel see {@link AccessService#requiredReaderLevel}
     * @return the level, or {@link Level#NONE} if either name is empty or contains a separator
     */
    default Level segmentAccessLevel(String scope, String stream, Level requiredReaderLevel) {
        if (!isSimpleName(scope) || !isSimpleName(stream)) {
            return Level.NONE;
        }
        boolean isGroupStream = Names.isReaderGroupStream(stream);
        if (isGroupStream || Names.isMarkStream(stream)) {
            Level required = isGroupStream ? requiredReaderLevel : Level.READ;
            return levelOf(Resource.resolveStream(scope, stream)).allows(required) ? Level.READ_UPDATE : Level.NONE;
        }
        return levelOf(Resource.ofSegments(scope, stream));
    }

    /**
     * Tokens match segments by name prefix, so an empty name or a separator could match another resource. The stream
     * naming rules would be too strict here, because the schema registry uses its own table names.
     */
    private static boolean isSimpleName(String text) {
        return !text.isEmpty() && text.indexOf('/') < 0 && text.indexOf(':') < 0;
    }
}
