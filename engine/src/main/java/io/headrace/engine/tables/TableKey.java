/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.tables;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;

/**
 * A key with a version condition.
 *
 * @param version the expected version, {@link #ANY_VERSION} or {@link #ABSENT}
 */
public record TableKey(ByteBuf key, long version) {
    /** Matches any version. */
    public static final long ANY_VERSION = Long.MIN_VALUE;

    /** The version of a key that does not exist. */
    public static final long ABSENT = -1;

    @Override
    public String toString() {
        return ByteBufUtil.hexDump(key) + "@" + version;
    }
}
