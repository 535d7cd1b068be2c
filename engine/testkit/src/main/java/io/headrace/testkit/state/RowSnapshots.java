/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.state;

import io.headrace.engine.state.HeapBase;
import io.headrace.engine.state.LayeredState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/** Serializes all rows of a state into a byte array, bypassing the state's own read path. */
public final class RowSnapshots {
    private RowSnapshots() {}

    /** Serializes all rows of a base. */
    public static byte[] of(HeapBase rows) {
        ByteBuf image = Unpooled.buffer();
        rows.serialize(image);
        return ByteBufUtil.getBytes(image);
    }

    /** Deserializes the output of {@link #of(HeapBase)}. */
    public static HeapBase base(byte[] image) {
        HeapBase rows = new HeapBase();
        HeapBase.read(Unpooled.wrappedBuffer(image), rows::put);
        return rows;
    }

    /**
     * Serializes all rows of a state, including its layers. The base must be a {@link RandomMissStateBase} or empty.
     *
     * @param state the state, or null if there are no rows
     */
    public static byte[] of(@Nullable LayeredState state) {
        if (state == null) {
            return new byte[0];
        }
        HeapBase all = state.base() instanceof RandomMissStateBase base ? base(of(base.rows())) : new HeapBase();
        state.layers().forEach(all::write);
        return of(all);
    }
}
