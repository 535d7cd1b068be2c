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
        if (command instanceof StreamCommand.ListDeletions) {
            return require(FeatureLevel.ISOLATION, level, "recent deletions");
        }
        boolean usesScopeSettings = command instanceof StreamCommand.ConfigureScope
                || command instanceof StreamCommand.DescribeScope
                || command instanceof StreamCommand.CreateStreamOnAppend;
        return usesScopeSettings ? require(FeatureLevel.MANY_STREAMS, level, "scope settings") : Optional.empty();
    }

    private static Optional<StreamReply> require(FeatureLevel required, Supplier<FeatureLevel> level, String feature) {
        return level.get().supports(required)
                ? Optional.empty()
                : Optional.of(new StreamReply.Failed(
                        StreamReply.Code.FAILED_PRECONDITION,
                        feature + " are not available while the cluster uses older formats; complete its upgrade"));
    }
}
