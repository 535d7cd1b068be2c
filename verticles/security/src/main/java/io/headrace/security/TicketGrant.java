/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.record.KeySelection;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a ticket allows on one stream or table.
 *
 * @param mayWrite whether the holder may append events, or put and remove entries
 */
public record TicketGrant(TicketTarget target, KeySelection keys, boolean mayRead, boolean mayWrite) {
    /** Returns a grant to read a whole stream. */
    public static TicketGrant readStream(String scope, String stream) {
        return new TicketGrant(new TicketTarget(false, scope, stream, ""), KeySelection.ALL, true, false);
    }

    /** Returns this grant for only the stream or table with the given ID. */
    public TicketGrant boundTo(String id) {
        return new TicketGrant(target.withId(id), keys, mayRead, mayWrite);
    }

    /** Returns whether the holder may read only some keys of a stream. */
    public boolean readsStreamByKey() {
        return allows(Operation.READ_STREAM) && !keys.equals(KeySelection.ALL);
    }

    /** Returns the actions that the issuer must be allowed to perform. */
    public List<Action> actions() {
        return Stream.of(Operation.values())
                .filter(this::allows)
                .map(operation -> operation.on(target.scope(), target.name()))
                .toList();
    }

    boolean covers(Action action) {
        return allows(action.operation())
                && action.scope().equals(target.scope())
                && (action.name().equals(target.name()) || coversWatermarks(action))
                && (target.isTable() ? keys.containsPadded(action.keys()) : keys.contains(action.keys()));
    }

    private boolean coversWatermarks(Action action) {
        return action.operation() == Operation.READ_STREAM
                && keys.equals(KeySelection.ALL)
                && action.name().equals(Names.markStream(target.name()));
    }

    private boolean allows(Operation operation) {
        return switch (operation) {
            case READ_STREAM -> mayRead && !target.isTable();
            case APPEND_STREAM -> mayWrite && !target.isTable();
            case READ_TABLE -> mayRead && target.isTable();
            case WRITE_TABLE -> mayWrite && target.isTable();
            default -> false;
        };
    }
}
