/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import java.util.function.Consumer;

/**
 * A client command that is retried after a timeout or a retriable error. The callback runs only when no attempt is
 * still in transit.
 */
final class RetryingStreamRequest {
    private static final int MAX_LATENCY_MICROS = 3_000;
    private static final int TIMEOUT_MICROS = 2_000_000;
    private static final int BACKOFF_MICROS = 200_000;

    private final StreamsEnvironment world;
    private final StreamCommand command;
    private final Consumer<StreamReply> onReply;
    private int attempts;
    private boolean done;

    RetryingStreamRequest(StreamsEnvironment world, StreamCommand command, Consumer<StreamReply> onReply) {
        this.world = world;
        this.command = command;
        this.onReply = onReply;
    }

    void attempt() {
        int attempt = ++attempts;
        long sent = world.simulation.micros();
        StreamsHistory.ObservedStream facts = world.streamsHistory.recordCommand(command);
        schedule(MAX_LATENCY_MICROS, () -> deliver(attempt, sent, facts));
        world.simulation.after(TIMEOUT_MICROS, () -> retry(attempt));
    }

    private void deliver(int attempt, long sent, StreamsHistory.ObservedStream facts) {
        var owner = world.ownerOf(world.streamsOf(command.scope()));
        if (owner == null) {
            schedule(BACKOFF_MICROS, () -> retry(attempt));
            return;
        }
        owner.submit(command, new ReplyTo<StreamReply>() {
            @Override
            public void reply(StreamReply reply) {
                facts.checkReply(command, reply, sent);
                if (!world.isFinishing() && world.random.nextInt(20) == 0) {
                    return;
                }
                schedule(MAX_LATENCY_MICROS, () -> handleReply(attempt, reply));
            }

            @Override
            public void lost(String reason) {
                schedule(BACKOFF_MICROS, () -> retry(attempt));
            }
        });
    }

    private void handleReply(int attempt, StreamReply reply) {
        if (done) {
            return;
        }
        if (reply instanceof StreamReply.Failed failed && isRetriable(failed.code())) {
            schedule(BACKOFF_MICROS, () -> retry(attempt));
        } else {
            done = true;
            // A later attempt may still be in transit.
            world.simulation.after(attempt == attempts ? 0 : MAX_LATENCY_MICROS, () -> onReply.accept(reply));
        }
    }

    private static boolean isRetriable(Code code) {
        return code == Code.INTERNAL || code == Code.DEADLINE_EXCEEDED || code == Code.RESOURCE_EXHAUSTED;
    }

    private void retry(int attempt) {
        if (!done && attempt == attempts) {
            attempt();
        }
    }

    private void schedule(int maxMicros, Runnable task) {
        world.simulation.after(world.random.nextInt(maxMicros), task);
    }
}
