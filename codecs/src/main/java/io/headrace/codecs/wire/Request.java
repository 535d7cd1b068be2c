/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

/** A command that expects exactly one reply with the same {@link #requestId}. */
public sealed interface Request extends WireCommand
        permits AppendCommand.SetupAppend, SegmentRequest, TableRequest, AdminRequest {

    /** Returns the client-assigned request ID, which is opaque to the server. */
    long requestId();

    /** Returns the segment name (the target for a merge), or an empty string if the request has no segment. */
    String segment();

    /** Returns the token that authorizes the request, or an empty string if authorization is disabled. */
    String delegationToken();
}
