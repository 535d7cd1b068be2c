/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.netty.buffer.ByteBuf;

/** Decodes frame payloads into commands. */
public final class WireDecoder {
    private WireDecoder() {}

    /**
     * Decodes a command. To allow protocol evolution, unknown trailing bytes are ignored and optional trailing fields
     * may be missing.
     *
     * @param type the type code from the frame header
     * @param payload the complete payload; its reader index is advanced. The command may hold unretained slices, so it
     *     is valid only as long as the payload
     * @throws WireFormatException if the type is unknown or the payload is malformed
     */
    public static WireCommand decode(int type, ByteBuf payload) {
        return WireCodecRegistry.byCode(type).read(new FieldReader(payload));
    }

    /**
     * Returns the command class for a type code.
     *
     * @throws WireFormatException if the type is unknown
     */
    public static Class<? extends WireCommand> typeOf(int type) {
        return WireCodecRegistry.byCode(type).type();
    }
}
