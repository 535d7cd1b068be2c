/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import java.util.ArrayList;
import java.util.List;

/**
 * A plan for merging objects with a multipart upload. S3 can copy object ranges server-side, but every part except the
 * last has a minimum size. Smaller objects and remainders are downloaded and combined into parts by this process.
 *
 * @param parts the parts, in upload order
 */
record MergePlan(List<Part> parts) {

    /** A byte range of a source object. */
    record Range(int source, long offset, long length) {}

    /**
     * A part of the merged object.
     *
     * @param ranges the source ranges, which are combined locally unless S3 copies the part
     */
    record Part(List<Range> ranges) {
        Part {
            ranges = List.copyOf(ranges);
        }

        /**
         * Returns whether S3 can copy this part. That requires a single range and, per the S3 API reference, a source
         * larger than the minimum part size.
         */
        boolean isCopied(long minimum) {
            return ranges.size() == 1 && ranges.get(0).offset() + ranges.get(0).length() > minimum;
        }

        long length() {
            return ranges.stream().mapToLong(Range::length).sum();
        }
    }

    MergePlan {
        parts = List.copyOf(parts);
    }

    /**
     * Plans a merge.
     *
     * @param lengths the source lengths, of which at least one is non-zero
     * @param minimum the minimum size of every part except the last, in bytes
     * @param maximum the maximum size of a copied part, at least twice the minimum
     */
    static MergePlan of(List<Long> lengths, long minimum, long maximum) {
        List<Part> parts = new ArrayList<>();
        List<Range> collected = new ArrayList<>();
        long bytes = 0;
        for (int source = 0; source < lengths.size(); source++) {
            long offset = 0;
            long remaining = lengths.get(source);
            while (remaining > 0) {
                long length = bytes == 0 && remaining >= minimum
                        ? nextCopyLength(remaining, minimum, maximum)
                        : Math.min(remaining, minimum - bytes);
                collected.add(new Range(source, offset, length));
                bytes += length;
                offset += length;
                remaining -= length;
                if (bytes >= minimum) {
                    parts.add(new Part(collected));
                    collected.clear();
                    bytes = 0;
                }
            }
        }
        if (bytes > 0) {
            parts.add(new Part(collected));
        }
        return new MergePlan(parts);
    }

    /**
     * Returns the size of the next copied part, chosen so that the remainder is empty or large enough for another part.
     */
    private static long nextCopyLength(long remaining, long minimum, long maximum) {
        if (remaining <= maximum) {
            return remaining;
        }
        return remaining - maximum >= minimum ? maximum : maximum - minimum;
    }
}
