/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What happens if events were deleted before they were read.
 *
 * @param fails whether the job ends with an error; else it goes on with what is left, and logs it
 */
record DataLoss(boolean fails) implements Serializable {
    private static final Logger LOG = LoggerFactory.getLogger(DataLoss.class);

    static DataLoss of(Options options) {
        return new DataLoss(options.flag(Options.FAIL_ON_DATA_LOSS, true));
    }

    /** A segment is gone, and nobody knows how long it was. */
    void segmentDeleted(String stream, long segment) {
        found("the segment " + segment + " of " + stream + " was deleted, with all in it that was not read");
    }

    /** Fails, or logs what is missing. */
    void found(String what) {
        if (fails) {
            throw new UncheckedIOException(new IOException(
                    what + ". To go on with what is left, set \"" + Options.FAIL_ON_DATA_LOSS + "\" to false"));
        }
        LOG.warn("{}", what);
    }
}
