/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.CreateScopeStatus;
import io.headrace.engine.streams.api.StreamReply.CreateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteStreamStatus;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;

/** Creates a stream and occasionally seals, deletes and recreates it. */
final class StreamLifecycleActor extends Actor {
    private enum Step {
        CREATE_SCOPE,
        CREATE,
        LIVE,
        SEAL,
        DELETE
    }

    /** A target rate in events per second, low enough for some writers to reach. */
    static final int TARGET_RATE = 40;

    private final SimulatedStreamHandle handle;
    private final double sealProbability;
    private final boolean allowsTruncation;
    private boolean alwaysRecreates;
    private Step step = Step.CREATE_SCOPE;

    /** @param sealProbability probability that the stream is sealed at any given step */
    StreamLifecycleActor(
            StreamsEnvironment world, SimulatedStreamHandle handle, double sealProbability, boolean allowsTruncation) {
        super(world, 50_000);
        this.handle = handle;
        this.sealProbability = sealProbability;
        this.allowsTruncation = allowsTruncation;
    }

    /** Returns an actor that recreates its stream about twice per second. */
    static StreamLifecycleActor recreating(StreamsEnvironment world, SimulatedStreamHandle handle) {
        StreamLifecycleActor actor = new StreamLifecycleActor(world, handle, 0.05, false);
        actor.alwaysRecreates = true;
        return actor;
    }

    @Override
    boolean isIdle() {
        return step == Step.LIVE;
    }

    @Override
    void proceed() {
        StreamIncarnation incarnation = handle.incarnation;
        switch (step) {
            case CREATE_SCOPE ->
                request(new StreamCommand.CreateScope(handle.name.scope()), reply -> {
                    boolean exists = reply == CreateScopeStatus.SUCCESS || reply == CreateScopeStatus.SCOPE_EXISTS;
                    step = exists ? Step.CREATE : step;
                });
            case CREATE -> create();
            case LIVE -> {
                if (incarnation != null && !incarnation.sealRequested && world.simulation.chance(sealProbability)) {
                    seal(incarnation);
                }
            }
            case SEAL -> {
                if (incarnation != null) {
                    seal(incarnation);
                }
            }
            case DELETE -> {
                if (incarnation != null) {
                    delete(incarnation);
                }
            }
        }
    }

    private void create() {
        world.streamsHistory.reset(handle.name);
        StreamIncarnation incarnation = new StreamIncarnation(handle.name, allowsTruncation);
        handle.incarnation = incarnation;
        handle.incarnations.add(incarnation);
        int segments = 1 + world.random.nextInt(3);
        ScalingPolicy scaling = world.random.nextInt(3) == 0
                ? new ScalingPolicy(ScalingPolicy.Type.BY_RATE_IN_EVENTS_PER_SEC, TARGET_RATE, 2, segments)
                : ScalingPolicy.fixed(segments);
        request(new StreamCommand.CreateStream(handle.name, handle.configuration(scaling)), reply -> {
            // STREAM_EXISTS means that an earlier attempt of a retried command succeeded.
            expect(reply == CreateStreamStatus.SUCCESS || reply == CreateStreamStatus.STREAM_EXISTS, reply);
            incarnation.open = true;
            step = Step.LIVE;
        });
    }

    private void seal(StreamIncarnation incarnation) {
        incarnation.sealRequested = true;
        incarnation.open = false;
        request(new StreamCommand.SealStream(handle.name), reply -> {
            if (reply instanceof Failed failed && failed.message().contains("prepared")) {
                step = Step.SEAL;
                return;
            }
            expect(reply == UpdateStreamStatus.SUCCESS, reply);
            step = alwaysRecreates || world.random.nextBoolean() ? Step.DELETE : Step.LIVE;
        });
    }

    private void delete(StreamIncarnation incarnation) {
        incarnation.deleted = true;
        request(new StreamCommand.DeleteStream(handle.name), reply -> {
            expect(reply == DeleteStreamStatus.SUCCESS || reply == DeleteStreamStatus.STREAM_NOT_FOUND, reply);
            step = Step.CREATE;
        });
    }

    private void expect(boolean condition, StreamReply reply) {
        if (!condition) {
            throw world.simulation.violation(handle.name + ": unexpected reply in step " + step + ": " + reply);
        }
    }
}
