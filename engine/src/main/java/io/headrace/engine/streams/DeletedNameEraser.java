/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;

/** Executes {@link InternalCommand.EraseDeletedNames}: removes the rows that outlive a stream or table and name it. */
final class DeletedNameEraser {
    private static final int ROWS_PER_TURN = 1_000;

    private DeletedNameEraser() {}

    static void erase(
            InternalCommand.EraseDeletedNames command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamsState state = c.state();
        Set<StreamName> deleted = state.streamRows.missing(state.completed.streams());
        List<Row.CompletedRow> outcomes = state.completed.ofStreams(deleted::contains, ROWS_PER_TURN);
        outcomes.forEach(c::remove);
        int erased = outcomes.size()
                + moveToBuckets(state.retired, Row.RetiredRow::new, c)
                + moveToBuckets(
                        state.retiredTables,
                        (name, next) -> new Row.RetiredTableRow(name.scope(), name.stream(), next),
                        c);
        if (erased < ROWS_PER_TURN) {
            c.reply(replyTo, StreamReply.Accepted.INSTANCE);
        } else {
            c.turn().executeLater(command, replyTo);
        }
    }

    private static int moveToBuckets(
            RetiredSegmentNumbers retired, BiFunction<StreamName, Integer, Row> row, StreamsContext c) {
        List<StreamName> names = retired.names(ROWS_PER_TURN);
        for (StreamName name : names) {
            c.put(row.apply(RetiredSegmentNumbers.bucketOf(name), retired.nextForBucketOf(name)));
            c.remove(row.apply(name, 0));
        }
        return names.size();
    }
}
