/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.read.PackedHeaders;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A value with an optional key, timestamp and headers. Immutable, apart from the value.
 *
 * <pre>{@code
 * Single<WriteResult> written = writer.write(
 *         StreamRecord.of(order).withKey("customer-7").withHeader(Header.of("source", "web")));
 * }</pre>
 *
 * <p>A stream with the format {@link StreamFormat#RECORDS} stores all of these. A record can have up to 1,024 headers,
 * and its key and headers can take up to 1 MiB. On any other stream the key only selects the segment, and writing a
 * timestamp, headers or a tombstone fails with {@link IllegalArgumentException}.
 */
public final class StreamRecord<T> {
    private final @Nullable T value;
    private final byte @Nullable [] key;
    private final @Nullable Instant timestamp;
    private final List<Header> headers;

    private StreamRecord(@Nullable T value, byte @Nullable [] key, @Nullable Instant timestamp, List<Header> headers) {
        this.value = value;
        this.key = key;
        this.timestamp = timestamp;
        this.headers = headers;
    }

    /** Creates a record without a key, timestamp or headers. */
    public static <T> StreamRecord<T> of(T value) {
        return new StreamRecord<>(Objects.requireNonNull(value, "value"), null, null, List.of());
    }

    /** Creates a record whose value is null, which by convention marks its key as deleted. */
    public static <T> StreamRecord<T> tombstone() {
        return new StreamRecord<>(null, null, null, List.of());
    }

    /**
     * Copies the value, key, timestamp and headers of an event.
     *
     * @throws IllegalStateException if the event's value was not fetched
     */
    public static <T> StreamRecord<T> from(Event<T> event) {
        StreamRecord<?> metadata = event.metadata();
        return new StreamRecord<>(
                event.isTombstone() ? null : event.value(), metadata.key, metadata.timestamp, metadata.headers);
    }

    /** Returns a copy with the given value, which may have a different type. */
    public <R> StreamRecord<R> withValue(R newValue) {
        return new StreamRecord<>(Objects.requireNonNull(newValue, "value"), key, timestamp, headers);
    }

    /** Returns a copy with a converted value. A tombstone remains a tombstone. */
    public <R> StreamRecord<R> map(Function<? super T, ? extends R> mapper) {
        return value == null ? new StreamRecord<>(null, key, timestamp, headers) : withValue(mapper.apply(value));
    }

    /** Returns a copy with the given key, stored as UTF-8. Records with the same key are read in write order. */
    public StreamRecord<T> withKey(String newKey) {
        return new StreamRecord<>(value, newKey.getBytes(StandardCharsets.UTF_8), timestamp, headers);
    }

    /** Returns a copy with the given binary key. A key that is valid UTF-8 is the same key as its text. */
    public StreamRecord<T> withKey(byte[] newKey) {
        return new StreamRecord<>(value, newKey.clone(), timestamp, headers);
    }

    /**
     * Returns a copy with the given timestamp, rounded down to a millisecond. Without one, the writer stores its current
     * time.
     *
     * @throws IllegalArgumentException if the time does not fit in 64 bits of epoch milliseconds
     */
    public StreamRecord<T> withTimestamp(Instant time) {
        try {
            return new StreamRecord<>(value, key, Instant.ofEpochMilli(time.toEpochMilli()), headers);
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("timestamp must fit in 64 bits of epoch milliseconds, got " + time, e);
        }
    }

    /** Returns a copy with the given header after the current ones. */
    public StreamRecord<T> withHeader(Header header) {
        List<Header> all = new ArrayList<>(headers);
        all.add(header);
        return withHeaders(all);
    }

    /** Returns a copy with the given headers instead of the current ones. */
    public StreamRecord<T> withHeaders(List<Header> newHeaders) {
        return new StreamRecord<>(
                value, key, timestamp, newHeaders instanceof PackedHeaders ? newHeaders : List.copyOf(newHeaders));
    }

    /**
     * Returns the value.
     *
     * @throws IllegalStateException if the record {@link #isTombstone}
     */
    public T value() {
        if (value == null) {
            throw new IllegalStateException("a tombstone has no value; check isTombstone() first");
        }
        return value;
    }

    /** Returns whether the value is null. An empty value is not a tombstone. */
    public boolean isTombstone() {
        return value == null;
    }

    /** Returns the key decoded as UTF-8. Malformed input is decoded to replacement characters. */
    public Optional<String> key() {
        return key == null ? Optional.empty() : Optional.of(new String(key, StandardCharsets.UTF_8));
    }

    /** Returns a new read-only view of the key. */
    public Optional<ByteBuffer> keyBytes() {
        return key == null ? Optional.empty() : Optional.of(ByteBuffer.wrap(key).asReadOnlyBuffer());
    }

    public Optional<Instant> timestamp() {
        return Optional.ofNullable(timestamp);
    }

    /** Returns the headers in order, as an unmodifiable list. */
    public List<Header> headers() {
        return headers;
    }

    /** Returns the last header with the given name. */
    public Optional<Header> header(String name) {
        for (int i = headers.size() - 1; i >= 0; i--) {
            if (headers.get(i).name().equals(name)) {
                return Optional.of(headers.get(i));
            }
        }
        return Optional.empty();
    }

    /** Returns the key, timestamp and headers without retaining the value. */
    StreamRecord<?> withoutValue() {
        return new StreamRecord<>(null, key, timestamp, headers);
    }

    /** Compares all parts. Values that are arrays are compared by content. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof StreamRecord<?> that
                && Objects.deepEquals(value, that.value)
                && Arrays.equals(key, that.key)
                && Objects.equals(timestamp, that.timestamp)
                && headers.equals(that.headers);
    }

    @Override
    public int hashCode() {
        return Arrays.deepHashCode(new @Nullable Object[] {value, key, timestamp, headers});
    }

    @Override
    public String toString() {
        return "StreamRecord[key=" + key().orElse(null) + ", value=" + value + ", timestamp=" + timestamp + ", headers="
                + headers + "]";
    }
}
