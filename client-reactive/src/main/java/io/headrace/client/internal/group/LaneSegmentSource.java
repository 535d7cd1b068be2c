/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.DeadLetter;
import io.headrace.client.Event;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.internal.read.LaneScheduler;
import io.headrace.client.internal.read.PositionLog;
import java.util.function.Consumer;

/** Reads a member's segments from the server, with one lane for each. Confined to the event loop. */
record LaneSegmentSource<T>(LaneScheduler<T> lanes, PositionLog log, String group) implements SegmentSource<T> {

    @Override
    public void open(String segment, SegmentPosition position, long endOffset, Runnable onFinished) {
        lanes.open(segment, position, endOffset, lane -> {
            log.put(segment, lane.position());
            onFinished.run();
        });
    }

    @Override
    public long offset(String segment) {
        return lanes.lane(segment).offset();
    }

    @Override
    public void setPaused(String segment, boolean paused) {
        if (paused) {
            lanes.pause(segment);
        } else {
            lanes.resume(segment);
        }
    }

    @Override
    public void stop(String segment) {
        lanes.stop(segment);
    }

    @Override
    public void close(String segment) {
        lanes.remove(segment);
        log.remove(segment);
    }

    @Override
    public boolean hasNext() {
        return lanes.hasNext();
    }

    @Override
    public void emitNext(Consumer<Event<T>> emitter) {
        lanes.emitNext(event -> {
            if (DeadLetter.replayedFor(event).orElse(group).equals(group)) {
                emitter.accept(event);
            }
        });
    }
}
