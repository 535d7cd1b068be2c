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
final class WireCommandDispatcher {

    /** Executes commands of one type. Throws {@link WireFormatException} if the connection must be closed. */
    @FunctionalInterface
    interface Handler<C> {
        void execute(WireConnection connection, C command);
    }

    private static final WireCommandDispatcher INSTANCE = new WireCommandDispatcher();

    private final TypeTable<WireCommand, Handler<WireCommand>> handlers = new TypeTable<>(WireCommand.class);

    private WireCommandDispatcher() {
        register(
                AppendCommand.AppendBlock.class,
                (connection, block) -> connection.writers().beginBlock(block));
        register(
                AppendCommand.AppendBlockEnd.class,
                (connection, end) -> connection.writers().accept(end));
        register(
                AppendCommand.ConditionalAppend.class,
                (connection, append) -> connection.writers().accept(append));
        register(
                AppendCommand.ConditionalBlockEnd.class,
                (connection, end) -> connection.writers().accept(end));
        registerRequest(
                AppendCommand.SetupAppend.class,
                (connection, setup) -> connection.writers().setUp(setup));
        SegmentRequestHandlers.registerAll(this);
        TableRequestHandlers.registerAll(this);
        register(WireCommand.KeepAlive.class, (connection, keepAlive) -> connection.send(keepAlive));
        register(WireCommand.Hello.class, WireCommandDispatcher::handleHello);
        register(WireCommand.Padding.class, (connection, padding) -> {});
        registerUnexpected(WireCommand.PartialEvent.class);
        registerUnexpected(Reply.class);
        handlers.check();
    }

    /** @throws WireFormatException if the connection must be closed */
    static void execute(WireConnection connection, WireCommand command) {
        INSTANCE.handlers.get(command).execute(connection, command);
    }

    private <C extends WireCommand> void register(Class<C> type, Handler<? super C> handler) {
        handlers.put(type, (connection, command) -> handler.execute(connection, type.cast(command)));
    }

    /** Registers a request handler that runs only if the request's token authorizes it. */
    <C extends Request> void registerRequest(Class<C> type, Handler<? super C> handler) {
        var unused = WireAccessFilter.operationOfType(type);
        register(type, (connection, request) -> {
            if (connection.accessFilter().authorize(request)) {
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
    private void registerUnexpected(Class<?> type) {
        if (type.isSealed()) {
            for (Class<?> permitted : type.getPermittedSubclasses()) {
                registerUnexpected(permitted);
            }
        } else {
            register(type.asSubclass(WireCommand.class), (connection, command) -> {
                throw new WireFormatException("unexpected command " + type.getSimpleName());
            });
        }
    }

    private static void handleHello(WireConnection connection, WireCommand.Hello hello) {
        connection.send(WireCommand.Hello.CURRENT);
        if (!hello.isCompatible()) {
            throw new WireFormatException(
                    "unsupported protocol versions " + hello.lowVersion() + " to " + hello.highVersion());
        }
    }
}
