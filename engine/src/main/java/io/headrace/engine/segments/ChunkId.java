/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.tiering.ChunkName;
import java.util.Optional;

/** The components of a chunk's file name. Owners can use the same number if the earlier one did not log it. */
public record ChunkId(long number, long epoch) {
    /** Parses a file name. Returns empty if it does not follow the scheme; such files belong to someone else. */
    public static Optional<ChunkId> parse(String fileName) {
        int hyphen = fileName.indexOf('-');
        int end = fileName.length()
                - (fileName.endsWith(ChunkName.CHECKSUM_SUFFIX) ? ChunkName.CHECKSUM_SUFFIX.length() : 0);
        try {
            return hyphen < 0
                    ? Optional.empty()
                    : Optional.of(new ChunkId(
                            Long.parseLong(fileName.substring(0, hyphen)),
                            Long.parseLong(fileName.substring(hyphen + 1, end))));
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    /** Returns the file name, relative to the partition's directory. */
    public String fileName() {
        return number + "-" + epoch + ChunkName.CHECKSUM_SUFFIX;
    }
}
