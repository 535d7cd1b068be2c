/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.testkit.sim.ForwardingMachine;
import io.headrace.testkit.state.RowSnapshots;
import io.netty.buffer.ByteBuf;
import java.util.function.Function;

/**
 * Wraps a {@code streams} state machine, keeps a shadow copy of its state, and validates each row against that copy.
 */
public final class RowCheckingMachine extends ForwardingMachine<StreamCommand, StreamReply> {
    private final RowInvariants rules;
    private StreamsState state = new StreamsState();

    private RowCheckingMachine(
            StateMachine<StreamCommand, StreamReply> machine, Function<String, AssertionError> violation) {
        super(machine);
        this.rules = new RowInvariants(violation);
    }

    public static RowCheckingMachine wrap(
            StateMachine<StreamCommand, StreamReply> machine, Function<String, AssertionError> violation) {
        return new RowCheckingMachine(machine, violation);
    }

    @Override
    public void apply(int type, ByteBuf body, long frame, int offset) {
        Row row = RowCodec.read(body.duplicate());
        // The record is applied again after its stream is loaded, so the copy must not change before that.
        super.apply(type, body, frame, offset);
        StreamName stream = row instanceof Row.CompletedRow outcome
                ? outcome.name()
                : row instanceof Row.RetiredRow retired ? retired.name() : Row.streamOf(row);
        if (stream != null) {
            state.cache.load(stream);
        }
        if (type == RowCodec.PUT) {
            rules.checkPut(row, state);
            state.put(row);
        } else {
            state.remove(row);
        }
    }

    @Override
    public void restore(ByteBuf in) {
        StreamsState restored = new StreamsState();
        restored.keyed.attach(RowSnapshots.base(RowSnapshots.of(rows())));
        ByteBuf rows = in.duplicate();
        rows.skipBytes(1);
        while (rows.isReadable()) {
            restored.put(RowCodec.read(rows));
        }
        state = restored;
        super.restore(in);
    }

    /** Returns a view of the current state. */
    public StreamsView view() {
        return new StreamsView(state);
    }
}
