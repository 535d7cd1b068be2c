/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import org.jspecify.annotations.Nullable;

/**
 * The text with which a server rejects a change to a mirrored resource. The protocols have no code for this, and the
 * Pravega client must see a failure that it retries, so Headrace clients recognize the text.
 */
public final class MirroredNotice {
    private static final String REASON = " is mirrored; only its mirror can change it until it is released";

    private MirroredNotice() {}

    /** Returns the notice for a resource, such as {@code "stream shop/orders"}. */
    public static String of(String resource) {
        return resource + REASON;
    }

    /** Returns whether an error message contains a notice. */
    public static boolean isIn(@Nullable String message) {
        return message != null && message.contains(REASON);
    }
}
