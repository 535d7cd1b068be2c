/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.Header;
import io.headrace.client.StreamRecord;
import io.headrace.codecs.record.RecordTrailer;

/** Finds the record headers that Headrace acts on, which only callers with update permission may write. */
public final class ReservedHeaders {
    /** The rule and the remedy, for error messages. */
    public static final String RULE = "a header that starts with \"" + RecordTrailer.RESERVED_PREFIX
            + "\" requires an account with READ_UPDATE on the stream; remove the header";

    private ReservedHeaders() {}

    /** Returns whether a record has a reserved header. */
    public static boolean anyIn(StreamRecord<?> record) {
        if (record.headers().isEmpty()) {
            return false;
        }
        for (Header header : record.headers()) {
            if (header.name().startsWith(RecordTrailer.RESERVED_PREFIX)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Runs a permission check if the record has a reserved header.
     *
     * @throws ProblemException the check's denial, with a message that states the rule
     */
    public static void authorize(StreamRecord<?> record, Runnable requireUpdate) {
        if (anyIn(record)) {
            try {
                requireUpdate.run();
            } catch (ProblemException denied) {
                throw new ProblemException(denied.status(), RULE);
            }
        }
    }
}
