/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/** What a stream stores for each event. The format is chosen when the stream is created and cannot be changed. */
public enum StreamFormat {
    /** Only the serialized value. A routing key selects the segment, but is not stored. For byte streams and plain Pravega readers. */
    VALUES,

    /**
     * The value, followed by its key, timestamp and headers; see {@link StreamRecord}. The default, which requires a Headrace server.
     *
     * <p>An event that does not end in valid metadata, such as one from a Pravega writer, is read as a bare value: all
     * its bytes go to the serializer, and it has no key, timestamp or headers.
     */
    RECORDS
}
