/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.wire.AppendCommand;
import io.headrace.codecs.wire.AppendStream;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.Request;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireFormatException;
import io.headrace.engine.dispatch.TypeTable;

/** Dispatches wire commands to their handlers by type. All connections share the handler table. */
final class Commands {

    /** Executes commands of one type. Throws {@link WireFormatException} if the connection must be closed. */
    @FunctionalInterface
    interface Handler<C> {
        void execute(WireConnection connection, C command);
    }

    private static final Commands ALL = new Commands();

    private final TypeTable<WireCommand, Handler<WireCommand>> handlers = new TypeTable<>(WireCommand.class);

    private Commands() {
        put(
                AppendCommand.AppendBlock.class,
                (connection, block) -> connection.writers().begin(block));
        put(
                AppendCommand.AppendBlockEnd.class,
                (connection, end) -> connection.writers().accept(end));
        put(
                AppendCommand.ConditionalAppend.class,
                (connection, append) -> connection.writers().accept(append));
        put(
                AppendCommand.ConditionalBlockEnd.class,
                (connection, end) -> connection.writers().accept(end));
        putRequest(
                AppendCommand.SetupAppend.class,
                (connection, setup) -> connection.writers().setUp(setup));
        Requests.addTo(this);
        TableRequests.addTo(this);
        put(WireCommand.KeepAlive.class, (connection, keepAlive) -> connection.send(keepAlive));
        put(WireCommand.Hello.class, Commands::greet);
        put(WireCommand.Padding.class, (connection, padding) -> {});
        putUnexpected(WireCommand.PartialEvent.class);
        putUnexpected(Reply.class);
        handlers.check();
    }

    /** @throws WireFormatException if the connection must be closed */
    static void execute(WireConnection connection, WireCommand command) {
        ALL.handlers.get(command).execute(connection, command);
    }

    private <C extends WireCommand> void put(Class<C> type, Handler<? super C> handler) {
        handlers.put(type, (connection, command) -> handler.execute(connection, type.cast(command)));
    }

    /** Registers a request handler that runs only if the request's token authorizes it. */
    <C extends Request> void putRequest(Class<C> type, Handler<? super C> handler) {
        put(type, (connection, request) -> {
            if (connection.guard().admits(request)) {
                int nameLength = request.segment().length();
                if (nameLength > AppendStream.MAX_SEGMENT_NAME) {
                    throw new WireFormatException("segment name must be at most " + AppendStream.MAX_SEGMENT_NAME
                            + " characters, got " + nameLength);
                }
                handler.execute(connection, request);
            }
        });
    }

    /**
     * Registers a failing handler for commands that only servers send, or that are valid only inside other commands.
     */
    private void putUnexpected(Class<?> type) {
        if (type.isSealed()) {
            for (Class<?> permitted : type.getPermittedSubclasses()) {
                putUnexpected(permitted);
            }
        } else {
            put(type.asSubclass(WireCommand.class), (connection, command) -> {
                throw new WireFormatException("unexpected command " + type.getSimpleName());
            });
        }
    }

    private static void greet(WireConnection connection, WireCommand.Hello hello) {
        connection.send(WireCommand.Hello.CURRENT);
        if (!hello.isCompatible()) {
            throw new WireFormatException(
                    "unsupported protocol versions " + hello.lowVersion() + " to " + hello.highVersion());
        }
    }
}
