/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

/** A reply to a {@link Request} or an append. */
public sealed interface Reply extends WireCommand
        permits AppendReply, SegmentReply, TableReply, FailureReply, AdminReply {

    /** Returns the request ID, or -1 if an older peer omitted it. */
    long requestId();
}
