/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

/** The eight-byte header of each command: i32 type and i32 payload length, both big-endian. */
public final class FrameHeader {
    /** Size of the header, in bytes. */
    public static final int BYTES = 8;

    /** Byte offset of the payload length within the header. */
    public static final int LENGTH_OFFSET = 4;

    /** Maximum frame size in bytes, including the header. */
    public static final int MAX_FRAME = 0xFFFFFF;

    /** Maximum payload size in bytes. */
    public static final int MAX_PAYLOAD = MAX_FRAME - BYTES;

    private FrameHeader() {}

    /**
     * Validates the length field of a received header.
     *
     * @throws WireFormatException if the length is negative or exceeds {@link #MAX_PAYLOAD}
     */
    public static int checkPayloadLength(int length) {
        if (length < 0 || length > MAX_PAYLOAD) {
            throw new WireFormatException(
                    "frame payload length must be between 0 and " + MAX_PAYLOAD + ", got " + length);
        }
        return length;
    }
}
