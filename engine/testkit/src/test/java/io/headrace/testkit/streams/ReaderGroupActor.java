/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.StreamsView;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.CreateReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.Cut;
import io.headrace.engine.streams.api.StreamReply.DeleteReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.ReaderGroup;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupCreated;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupUpdated;
import io.headrace.engine.streams.api.StreamReply.UpdateReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.UpdateSubscriberStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Repeatedly creates a reader group, changes its streams, reports positions and deletes it. */
final class ReaderGroupActor extends Actor {
    private final String scope;
    private final String group;

    /** Two actions in this range change the group. A large range lets a configuration outlive its streams. */
    private final int actionRange;

    private final List<SimulatedStreamHandle> handles;

    /** The last known configuration, or null if the group does not exist. */
    private @Nullable ReaderGroupConfiguration stored;

    /** The configuration to apply next. */
    private @Nullable ReaderGroupConfiguration desired;

    private boolean deleting;

    ReaderGroupActor(StreamsEnvironment world, String scope, String group, List<SimulatedStreamHandle> handles) {
        super(world, 100_000);
        this.scope = scope;
        this.group = group;
        this.actionRange = world.random.nextBoolean() ? 6 : 60;
        this.handles = handles;
    }

    @Override
    boolean isIdle() {
        return desired == null && !deleting;
    }

    @Override
    void proceed() {
        ReaderGroupConfiguration current = stored;
        if (desired != null) {
            apply(desired, current);
        } else if (deleting && current != null) {
            delete(current);
        } else if (world.isFinishing()) {
            return;
        } else if (current == null) {
            desired = randomConfiguration(new UUID(world.random.nextLong(), world.random.nextLong()), 0);
        } else {
            switch (world.random.nextInt(actionRange)) {
                case 0 -> desired = randomConfiguration(current.id(), current.generation());
                case 1 -> deleting = true;
                default -> report(current);
            }
        }
    }

    private ReaderGroupConfiguration randomConfiguration(UUID id, long generation) {
        List<StreamName> names = new ArrayList<>();
        for (SimulatedStreamHandle handle : handles) {
            if (world.random.nextInt(3) > 0) {
                names.add(handle.name);
            }
        }
        ReaderGroupConfiguration defaults =
                ReaderGroupConfiguration.forStreams(id, world.random.nextInt(3), names.toArray(new StreamName[0]));
        return new ReaderGroupConfiguration(
                defaults.groupRefreshMillis(),
                defaults.automaticCheckpointMillis(),
                defaults.maxOutstandingCheckpoints(),
                defaults.retentionType(),
                generation,
                defaults.id(),
                defaults.startCuts(),
                defaults.endCuts(),
                0);
    }

    private void apply(ReaderGroupConfiguration requested, @Nullable ReaderGroupConfiguration current) {
        if (current == null) {
            create(requested);
        } else {
            update(requested);
        }
    }

    private void create(ReaderGroupConfiguration requested) {
        request(new StreamCommand.CreateReaderGroup(scope, group, requested), reply -> {
            ReaderGroupCreated created = (ReaderGroupCreated) reply;
            if (created.status() == CreateReaderGroupStatus.SCOPE_NOT_FOUND) {
                request(new StreamCommand.CreateScope(scope), ignored -> {});
                return;
            }
            expect(
                    created.status() == CreateReaderGroupStatus.SUCCESS && requested.equals(created.configuration()),
                    reply);
            stored = requested;
            desired = null;
        });
    }

    private void update(ReaderGroupConfiguration requested) {
        ReaderGroupConfiguration next = withNextGeneration(requested);
        request(new StreamCommand.UpdateReaderGroup(scope, group, requested), reply -> {
            ReaderGroupUpdated updated = (ReaderGroupUpdated) reply;
            if (updated.status() == UpdateReaderGroupStatus.SUCCESS) {
                expect(updated.generation() == next.generation(), reply);
                stored = next;
                desired = null;
            } else {
                // An earlier attempt of a retried command may already have succeeded.
                expect(updated.status() == UpdateReaderGroupStatus.INVALID_CONFIG, reply);
                request(new StreamCommand.GetReaderGroup(scope, group), found -> {
                    ReaderGroup known = (ReaderGroup) found;
                    expect(known.status() == ReaderGroupStatus.SUCCESS && next.equals(known.configuration()), found);
                    stored = next;
                    desired = null;
                });
            }
        });
    }

    private static ReaderGroupConfiguration withNextGeneration(ReaderGroupConfiguration requested) {
        return new ReaderGroupConfiguration(
                requested.groupRefreshMillis(),
                requested.automaticCheckpointMillis(),
                requested.maxOutstandingCheckpoints(),
                requested.retentionType(),
                requested.generation() + 1,
                requested.id(),
                requested.startCuts(),
                requested.endCuts(),
                requested.rolloverBytes());
    }

    private void delete(ReaderGroupConfiguration current) {
        request(new StreamCommand.DeleteReaderGroup(scope, group, current.id()), reply -> {
            expect(reply == DeleteReaderGroupStatus.SUCCESS || reply == DeleteReaderGroupStatus.RG_NOT_FOUND, reply);
            stored = null;
            deleting = false;
        });
    }

    /**
     * Reports the head of a random stream as the group's position. The subscription must exist even if the stream was
     * created after the group. The final check cannot verify this, because each recovery renews all subscriptions.
     */
    private void report(ReaderGroupConfiguration current) {
        List<SimulatedStreamHandle> subscribed = handles.stream()
                .filter(handle -> handle.active() != null && current.startCuts().containsKey(handle.name))
                .toList();
        if (!current.isSubscriber() || subscribed.isEmpty()) {
            return;
        }
        SimulatedStreamHandle handle = subscribed.get(world.random.nextInt(subscribed.size()));
        StreamName stream = handle.name;
        StreamIncarnation incarnation = Objects.requireNonNull(handle.active());
        request(new StreamCommand.GetHead(stream), head -> {
            if (head instanceof Cut cut) {
                request(
                        new StreamCommand.UpdateSubscriberCut(
                                stream, scope + "/" + group, current.id(), current.generation(), cut.cut()),
                        reply -> expect(reply == UpdateSubscriberStatus.SUCCESS || incarnation.sealRequested, reply));
            }
        });
    }

    /** Verifies that the final subscriptions match the group's configuration. */
    void check(List<StreamsView> views) {
        for (StreamsView view : views) {
            for (StreamsView.Stream stream : view.streams()) {
                check(stream.name(), stream.subscribers().get(scope + "/" + group));
            }
        }
    }

    private void check(StreamName stream, StreamsView.@Nullable Subscription found) {
        ReaderGroupConfiguration current = stored;
        if (current == null || !current.isSubscriber() || !current.startCuts().containsKey(stream)) {
            require(found == null, stream + " has unexpected subscription " + found + " for group " + current);
            return;
        }
        boolean matches =
                found != null && found.groupId().equals(current.id()) && found.generation() == current.generation();
        require(matches, stream + " has subscription " + found + ", which does not match group " + current);
    }

    private void expect(boolean condition, StreamReply reply) {
        require(
                condition,
                "unexpected reply for group " + scope + "/" + group + ": " + reply + "; requested configuration: "
                        + desired);
    }

    private void require(boolean condition, String message) {
        if (!condition) {
            throw world.simulation.violation(message);
        }
    }
}
