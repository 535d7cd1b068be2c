/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.DeleteScopeStatus;
import io.headrace.engine.streams.api.StreamReply.Exists;
import io.headrace.engine.streams.api.TableConfiguration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Repeatedly populates a scope and then deletes it, either recursively or one resource at a time. */
final class ScopeLifecycleActor extends Actor {
    private static final String GROUP = "group";
    private static final String TABLE = "table";

    private final String scope;
    private final StreamName first;
    private final StreamName second;
    private final StreamName externalStream;
    private final Deque<StreamCommand> script = new ArrayDeque<>();

    /** @param externalStream a stream in another scope, which need not exist */
    ScopeLifecycleActor(StreamsEnvironment world, String scope, StreamName externalStream) {
        super(world, 60_000);
        this.scope = scope;
        this.first = new StreamName(scope, "first");
        this.second = new StreamName(scope, "second");
        this.externalStream = externalStream;
    }

    @Override
    boolean isIdle() {
        return script.isEmpty();
    }

    @Override
    void proceed() {
        StreamCommand next = script.poll();
        if (next == null) {
            if (!world.isFinishing()) {
                generateScript();
            }
            return;
        }
        if (next instanceof StreamCommand.CreateStream create) {
            world.streamsHistory.reset(create.stream());
        }
        request(next, reply -> check(next, reply));
    }

    private void generateScript() {
        script.add(new StreamCommand.CreateScope(scope));
        script.add(new StreamCommand.CreateStream(first, StreamConfiguration.of(ScalingPolicy.fixed(1))));
        UUID group = new UUID(world.random.nextLong(), world.random.nextLong());
        boolean deleteIndividually = world.random.nextBoolean();
        boolean withGroup = world.random.nextBoolean();
        boolean withTable = world.random.nextBoolean();
        if (withGroup) {
            script.add(new StreamCommand.CreateReaderGroup(
                    scope, GROUP, ReaderGroupConfiguration.forStreams(group, 2, first, externalStream)));
        }
        if (withTable) {
            script.add(new StreamCommand.CreateTable(scope, TABLE, new TableConfiguration(2, 4, 0, 0)));
        }
        if (world.random.nextBoolean()) {
            script.add(new StreamCommand.Scale(
                    first, Set.of(0L), List.of(new SegmentRange(-1, 0, 0.3), new SegmentRange(-1, 0.3, 1))));
        } else if (world.random.nextBoolean()) {
            script.add(new StreamCommand.UpdateStream(first, StreamConfiguration.of(ScalingPolicy.fixed(2))));
        }
        if (!deleteIndividually) {
            script.add(new StreamCommand.CreateStream(second, StreamConfiguration.of(ScalingPolicy.fixed(2))));
            if (world.random.nextBoolean()) {
                script.add(new StreamCommand.CreateTransaction(second, 10_000));
            }
            script.add(new StreamCommand.DeleteScopeRecursive(scope));
            script.add(new StreamCommand.CheckScopeExists(scope));
            return;
        }
        if (withGroup) {
            script.add(new StreamCommand.DeleteReaderGroup(scope, GROUP, group));
        }
        if (withTable) {
            script.add(new StreamCommand.DeleteTable(scope, TABLE));
        }
        script.add(new StreamCommand.SealStream(first));
        script.add(new StreamCommand.DeleteStream(first));
        script.add(new StreamCommand.DeleteScope(scope));
        script.add(new StreamCommand.CheckScopeExists(scope));
    }

    private void check(StreamCommand command, StreamReply reply) {
        boolean valid = true;
        if (command instanceof StreamCommand.DeleteScope || command instanceof StreamCommand.DeleteScopeRecursive) {
            valid = reply == DeleteScopeStatus.SUCCESS || reply == DeleteScopeStatus.SCOPE_NOT_FOUND;
        } else if (command instanceof StreamCommand.CheckScopeExists) {
            valid = reply.equals(new Exists(false));
        }
        if (!valid) {
            throw world.simulation.violation("unexpected reply to " + command + ": " + reply);
        }
    }
}
