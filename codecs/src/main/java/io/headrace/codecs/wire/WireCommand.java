/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.netty.buffer.ByteBuf;

/**
 * A segment store protocol command. Commands are immutable. Byte fields are unretained slices of the buffer from which
 * the command was decoded.
 */
public sealed interface WireCommand
        permits WireCommand.Hello,
                WireCommand.KeepAlive,
                WireCommand.Padding,
                WireCommand.PartialEvent,
                AppendCommand,
                Request,
                Reply {

    /**
     * Sent by both peers to announce their supported protocol versions. The encoding does not depend on the version.
     *
     * @param highVersion the highest supported version
     * @param lowVersion the lowest supported version
     */
    record Hello(int highVersion, int lowVersion) implements WireCommand {
        /** The versions that this package implements. */
        public static final Hello CURRENT = new Hello(16, 5);

        /** Returns whether this version range overlaps {@link #CURRENT}. */
        public boolean isCompatible() {
            return lowVersion <= CURRENT.highVersion && highVersion >= CURRENT.lowVersion;
        }
    }

    /** Prevents an idle connection from timing out. The receiver responds with another keep-alive. */
    record KeepAlive() implements WireCommand {
        public static final KeepAlive INSTANCE = new KeepAlive();
    }

    /** Padding of {@code length} bytes, which the receiver ignores. */
    record Padding(int length) implements WireCommand {}

    /** The incomplete event at the end of an append block. Valid only inside a block. */
    record PartialEvent(ByteBuf data) implements WireCommand {}
}
