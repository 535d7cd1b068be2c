/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

/** An event as it is stored. The stream keeps neither its routing key nor a time. */
public interface RawEvent {

    /** What was written. The array is the receiver's to keep and to change. */
    byte[] value();

    /** {@code scope/stream}. */
    String stream();

    /** Id of the segment: the epoch in which it was made (upper 32 bits) and its number (lower 32 bits). */
    long segment();

    /** Where the event begins in its segment, in bytes. */
    long offset();

    /** The permanent address of the event, in the binary form that all clients share. Made anew by each call. */
    byte[] pointer();
}
