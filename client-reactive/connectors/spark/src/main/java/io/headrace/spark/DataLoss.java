/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The policy for events that were deleted before they were read.
 *
 * @param fails true to fail the job, false to log a warning and continue
 */
record DataLoss(boolean fails) implements Serializable {
    private static final Logger LOG = LoggerFactory.getLogger(DataLoss.class);

    static DataLoss of(Options options) {
        return new DataLoss(options.flag(Options.FAIL_ON_DATA_LOSS, true));
    }

    /** Reports a deleted segment of unknown length. */
    void segmentDeleted(String stream, long segment) {
        found("segment " + segment + " of " + stream + " was deleted, including any unread events");
    }

    /** Reports data loss by throwing or logging, depending on the policy. */
    void found(String what) {
        if (fails) {
            throw new UncheckedIOException(new IOException(
                    what + "; to skip missing data, set \"" + Options.FAIL_ON_DATA_LOSS + "\" to false"));
        }
        LOG.warn("{}", what);
    }
}
