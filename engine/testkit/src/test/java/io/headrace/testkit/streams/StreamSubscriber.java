/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply.CreateReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupCreated;
import io.headrace.engine.streams.api.StreamReply.UpdateSubscriberStatus;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Reports consumed positions as a subscriber, using a new reader group for each incarnation of the stream. */
final class StreamSubscriber extends TailActor {
    private static final int MANUAL = 1;

    private final String group;
    private @Nullable StreamIncarnation subscribed;
    private int groupCount;
    private UUID id = ReaderGroupConfiguration.NO_ID;

    StreamSubscriber(StreamsEnvironment world, SimulatedStreamHandle handle, int maxIntervalMicros) {
        super(world, handle, maxIntervalMicros);
        this.group = "subscriber" + world.nextWriter();
    }

    @Override
    void onTailCut(StreamIncarnation current, StreamCut end) {
        if (current != subscribed) {
            subscribe(current);
        } else {
            report(current, end);
        }
    }

    private void subscribe(StreamIncarnation current) {
        groupCount++;
        ReaderGroupConfiguration configuration = ReaderGroupConfiguration.forStreams(
                new UUID(world.random.nextLong(), world.random.nextLong()), MANUAL, handle.name);
        request(
                new StreamCommand.CreateReaderGroup(handle.name.scope(), group + "-" + groupCount, configuration),
                reply -> {
                    ReaderGroupCreated created = (ReaderGroupCreated) reply;
                    expect(
                            created.status() == CreateReaderGroupStatus.SUCCESS,
                            "failed to create group " + group + ": " + reply);
                    id = configuration.id();
                    subscribed = current;
                });
    }

    private void report(StreamIncarnation current, StreamCut end) {
        String subscriber = handle.name.scope() + "/" + group + "-" + groupCount;
        request(new StreamCommand.UpdateSubscriberCut(handle.name, subscriber, id, 0, end), reply -> {
            if (current.open) {
                expect(
                        reply == UpdateSubscriberStatus.SUCCESS,
                        "failed to advance " + subscriber + " to " + end + ": " + reply);
            }
        });
    }
}
