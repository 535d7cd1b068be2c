/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;

/** The cause of a conflict in which the target has data that the source lacks, for example after a restore. */
final class SourceDivergedException extends Exception {
    private static final long serialVersionUID = 1L;

    private SourceDivergedException() {}

    static ConflictException conflict(String difference) {
        return new ConflictException(
                difference + ": the target was copied from a different source, or the source has lost data",
                new SourceDivergedException());
    }
}
