/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.OwnCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.tiering.Callback;
import io.headrace.tiering.StorageException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Queues storage responses until the partition processes them in a turn. If the partition is lost first, their
 * resources are released.
 */
public final class Completions {
    /** A queued storage response. */
    private record Arrived(Consumer<Turn<SegmentCommand, SegmentReply>> goOn, Runnable discard) {}

    private final Consumer<SegmentCommand> self;
    private final Deque<Arrived> arrived = new ArrayDeque<>();
    private boolean announced;
    private boolean lost;

    public Completions(Consumer<SegmentCommand> self) {
        this.self = self;
    }

    /**
     * Creates a callback whose result is handled in a turn.
     *
     * @param discard releases the value if the partition is lost before that turn
     */
    <T> Callback<T> callback(
            BiConsumer<T, Turn<SegmentCommand, SegmentReply>> done,
            BiConsumer<StorageException, Turn<SegmentCommand, SegmentReply>> failed,
            Consumer<T> discard) {
        return Callback.of(
                value -> arrive(new Arrived(turn -> done.accept(value, turn), () -> discard.accept(value))),
                failure -> arrive(new Arrived(turn -> failed.accept(failure, turn), () -> {})));
    }

    private void arrive(Arrived answer) {
        if (lost) {
            answer.discard.run();
            return;
        }
        arrived.add(answer);
        if (!announced) {
            announced = true;
            self.accept(new OwnCommand.StorageAnswered());
        }
    }

    public void run(Turn<SegmentCommand, SegmentReply> turn) {
        announced = false;
        for (int left = arrived.size(); left > 0; left--) {
            arrived.remove().goOn.accept(turn);
        }
    }

    void lost() {
        lost = true;
        arrived.forEach(answer -> answer.discard.run());
        arrived.clear();
    }
}
