/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.verticles.cluster.FeatureLevel;
import java.util.Optional;
import java.util.function.Supplier;

/** Keeps newer stream commands off the bus during a rolling upgrade. An older node would drop them, and clients would retry. */
public final class StreamCommandGate {
    private StreamCommandGate() {}

    /** Returns the reply to a command that the cluster's level does not support, or empty if the command can be sent. */
    public static Optional<StreamReply> check(StreamCommand command, Supplier<FeatureLevel> level) {
        boolean usesScopeSettings = command instanceof StreamCommand.ConfigureScope
                || command instanceof StreamCommand.DescribeScope
                || command instanceof StreamCommand.CreateStreamOnAppend;
        return usesScopeSettings && !level.get().supports(FeatureLevel.MANY_STREAMS)
                ? Optional.of(new StreamReply.Failed(
                        StreamReply.Code.FAILED_PRECONDITION,
                        "scope settings are not available while the cluster uses older formats; complete its upgrade"))
                : Optional.empty();
    }
}
