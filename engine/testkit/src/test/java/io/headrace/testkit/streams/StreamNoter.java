/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply.NoteTimestampStatus;

/** Reports writer timestamps and positions for watermarking, without writing events itself. */
final class StreamNoter extends TailActor {
    private final String writer;

    StreamNoter(StreamsWorld world, StreamCast cast, int paceMicros) {
        super(world, cast, paceMicros);
        this.writer = "noter" + world.nextWriter();
    }

    @Override
    void found(StreamLife now, StreamCut end) {
        ask(new StreamCommand.NoteTimestamp(cast.name, writer, world.simulation.micros(), end), reply -> {
            if (now.open) {
                expect(
                        reply == NoteTimestampStatus.SUCCESS,
                        "unexpected reply to a newer timestamp from " + writer + ": " + reply);
            }
            world.told.notes++;
        });
    }
}
