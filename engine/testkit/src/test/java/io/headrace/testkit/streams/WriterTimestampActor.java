/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply.NoteTimestampStatus;

/** Reports writer timestamps and positions for watermarking, without writing events itself. */
final class WriterTimestampActor extends TailActor {
    private final String writer;

    WriterTimestampActor(StreamsEnvironment world, SimulatedStreamHandle handle, int maxIntervalMicros) {
        super(world, handle, maxIntervalMicros);
        this.writer = "noter" + world.nextWriter();
    }

    @Override
    void onTailCut(StreamIncarnation current, StreamCut end) {
        request(new StreamCommand.NoteTimestamp(handle.name, writer, world.simulation.micros(), end), reply -> {
            if (current.open) {
                expect(
                        reply == NoteTimestampStatus.SUCCESS,
                        "unexpected reply to a newer timestamp from " + writer + ": " + reply);
            }
            world.streamsHistory.timestamps++;
        });
    }
}
