/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.tables;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;

/**
 * A versioned key-value pair.
 *
 * @param version in a command, the version condition (see {@link TableKey}); in a reply, the entry's non-negative
 *     version or {@link TableKey#ABSENT}
 * @param value in a reply, a view of the table's immutable memory, which must not be modified or released
 */
public record TableEntry(ByteBuf key, long version, ByteBuf value) {

    @Override
    public String toString() {
        int shown = Math.min(value.readableBytes(), 16);
        return ByteBufUtil.hexDump(key) + "@" + version + "=" + ByteBufUtil.hexDump(value, value.readerIndex(), shown)
                + " (" + value.readableBytes() + " bytes)";
    }
}
