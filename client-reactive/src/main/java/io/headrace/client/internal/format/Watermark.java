/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.client.StreamSegment;
import io.headrace.codecs.versioned.VersionedReader;
import io.netty.buffer.ByteBuf;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * An event in a mark stream. Layout: i64 lower bound, i64 upper bound, then a map from segment to i64 offset. Each
 * segment is a nested object: i64 ID, f64 low, f64 high.
 *
 * @param lowerMillis a lower bound on the timestamps of events after the offsets
 * @param upperMillis an upper bound on the timestamps of events before the offsets, as reported by writers
 */
public record Watermark(long lowerMillis, long upperMillis, Map<StreamSegment, Long> offsets) {
    private static final int VERSION = 0;

    /**
     * Parses a watermark.
     *
     * @throws io.headrace.codecs.wire.WireFormatException if the bytes are malformed
     */
    public static Watermark read(ByteBuf in) {
        VersionedReader fields = VersionedReader.read(in, VERSION).required(0);
        long lower = fields.i64();
        long upper = fields.i64();
        Map<StreamSegment, Long> offsets = new LinkedHashMap<>();
        for (int remaining = fields.count(Long.BYTES); remaining > 0; remaining--) {
            VersionedReader segment =
                    VersionedReader.read(fields.buffer(), VERSION).required(0);
            offsets.put(new StreamSegment(segment.i64(), segment.f64(), segment.f64()), fields.i64());
        }
        return new Watermark(lower, upper, offsets);
    }
}
