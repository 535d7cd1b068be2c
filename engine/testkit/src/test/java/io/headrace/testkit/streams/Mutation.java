/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.SegmentCallSender;
import io.headrace.engine.streams.api.StreamCallSender;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;

/** Injects a deliberate bug to verify that the simulation detects it. The base class changes nothing. */
class Mutation {
    static final Mutation NONE = new Mutation();

    StateMachine<StreamCommand, StreamReply> streams(StateMachine<StreamCommand, StreamReply> original) {
        return original;
    }

    StateMachine<SegmentCommand, SegmentReply> segments(StateMachine<SegmentCommand, SegmentReply> original) {
        return original;
    }

    /** Wraps the calls from a {@code streams} partition owner to segments. */
    SegmentCallSender segmentCalls(SegmentCallSender original) {
        return original;
    }

    /** Wraps the calls from a {@code streams} partition owner to {@code streams} partitions. */
    StreamCallSender streamCalls(StreamCallSender original) {
        return original;
    }
}
