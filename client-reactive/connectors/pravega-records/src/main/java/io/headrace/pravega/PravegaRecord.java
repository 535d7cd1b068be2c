/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.pravega;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A value with its metadata; see {@link RecordSerializers#records}. The buffers are not copied, so do not modify or
 * consume them.
 *
 * @param value null for a tombstone
 * @param key the stored key, or null. It does not select the segment, so also pass it to {@code writeEvent}.
 * @param timestamp null if a bare value was read, or to write the current time; stored with millisecond precision
 * @param headers up to 1,024 headers, in order
 */
public record PravegaRecord<T>(
        @Nullable T value,
        @Nullable ByteBuffer key,
        @Nullable Instant timestamp,
        List<Header> headers) {

    /** A name, which may repeat, and a value, which may be null. */
    public record Header(String name, @Nullable ByteBuffer value) {}

    public PravegaRecord {
        headers = List.copyOf(headers);
    }

    /** Creates a record without a key, timestamp or headers. */
    public static <T> PravegaRecord<T> of(T value) {
        return new PravegaRecord<>(value, null, null, List.of());
    }

    /** Returns a copy with the given key, stored as UTF-8. */
    public PravegaRecord<T> withKey(String newKey) {
        return new PravegaRecord<>(value, StandardCharsets.UTF_8.encode(newKey), timestamp, headers);
    }

    /** Returns a copy with a UTF-8 header after the current ones. */
    public PravegaRecord<T> withHeader(String name, String text) {
        List<Header> all = new ArrayList<>(headers);
        all.add(new Header(name, StandardCharsets.UTF_8.encode(text)));
        return new PravegaRecord<>(value, key, timestamp, all);
    }
}
