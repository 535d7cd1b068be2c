/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import com.google.protobuf.Message;
import io.headrace.codecs.name.NameRange;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Authorizer;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.vertx.grpc.common.GrpcStatus;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A gRPC procedure.
 *
 * @param name the method name in the service definition
 * @param request the default instance of the request type
 * @param response the default instance of the response type
 */
record Procedure<Q extends Message, A extends Message>(String name, Q request, A response, Body<Q, A> body) {
    /** The message sent to clients on a server error. Details are only logged. */
    static final String INTERNAL_ERROR = "internal error";

    private static final Logger LOG = LoggerFactory.getLogger(Procedure.class);

    /** Implements a procedure. Called on an event loop; an {@link IllegalArgumentException} indicates a bad request. */
    interface Body<Q, A> {
        void call(Q request, Principal caller, CallResponder<A> responder);
    }

    /** The destination for commands. The reply may arrive on any thread. */
    interface Target {
        void submit(StreamCommand command, ReplyTo<StreamReply> replyTo);
    }

    /** Creates a procedure that responds without involving a partition. */
    static <Q extends Message, A extends Message> Procedure<Q, A> local(
            String name, Q request, A response, Function<Q, A> body) {
        return new Procedure<>(
                name, request, response, (message, caller, responder) -> responder.succeed(() -> body.apply(message)));
    }

    /** Creates a procedure that submits one command to a partition and expects a reply of type {@code reply}. */
    static <Q extends Message, A extends Message, R extends StreamReply> Procedure<Q, A> command(
            Target target,
            String name,
            Q request,
            A response,
            Function<Q, StreamCommand> toCommand,
            Class<R> reply,
            BiFunction<Q, R, A> toResponse) {
        return new Procedure<>(
                name,
                request,
                response,
                (message, caller, responder) -> target.submit(
                        toCommand.apply(message),
                        replyTo(reply, responder, value -> responder.succeed(() -> toResponse.apply(message, value)))));
    }

    /**
     * Creates a paginated procedure that lists the names visible to the caller. Clients stop at an empty page, so pages
     * with no visible names are skipped.
     *
     * @param toCommand creates the command for the page after a continuation token
     * @param token extracts the continuation token from the request
     * @param selection extracts the names to list from the request
     * @param resources maps a name to the resources that it reveals
     */
    static <Q extends Message, A extends Message> Procedure<Q, A> listing(
            Target target,
            String name,
            Q request,
            A response,
            Function<Q, String> token,
            Function<Q, NameRange> selection,
            BiFunction<Q, String, StreamCommand> toCommand,
            BiFunction<Q, String, List<Resource>> resources,
            BiFunction<Q, StreamReply.NamePage, A> toResponse) {
        return new Procedure<>(name, request, response, new Body<>() {
            @Override
            public void call(Q message, Principal caller, CallResponder<A> responder) {
                list(message, token.apply(message), caller, responder);
            }

            private void list(Q message, String pageToken, Principal caller, CallResponder<A> responder) {
                NameRange range = selection.apply(message);
                target.submit(
                        toCommand.apply(message, range.seek(pageToken)),
                        replyTo(StreamReply.NamePage.class, responder, page -> {
                            StreamReply.NamePage visible = filter(
                                    page,
                                    token.apply(message),
                                    item -> range.contains(item)
                                            && resources.apply(message, item).stream()
                                                    .allMatch(resource -> Authorizer.isVisible(caller, resource)));
                            if (visible.names().isEmpty()
                                    && !page.names().isEmpty()
                                    && !range.endsBefore(page.token())) {
                                list(message, page.token(), caller, responder);
                            } else {
                                responder.succeed(() -> toResponse.apply(message, visible));
                            }
                        }));
            }
        });
    }

    /**
     * Returns a copy of the page with only the visible names. A continuation token is a name, so it is replaced by the
     * last visible one, or by {@code requestToken} if there is none.
     */
    static StreamReply.NamePage filter(StreamReply.NamePage page, String requestToken, Predicate<String> isVisible) {
        List<String> names = page.names().stream().filter(isVisible).toList();
        return new StreamReply.NamePage(
                page.status(), names, names.isEmpty() ? requestToken : names.get(names.size() - 1));
    }

    /** Passes a reply of the expected type to {@code onReply}, and otherwise responds with an error status. */
    static <A, R extends StreamReply> ReplyTo<StreamReply> replyTo(
            Class<R> expected, CallResponder<A> responder, Consumer<R> onReply) {
        return new ReplyTo<>() {
            @Override
            public void reply(StreamReply reply) {
                try {
                    dispatch(reply);
                } catch (RuntimeException e) {
                    // Do not propagate the exception to the partition, which has other replies to deliver.
                    LOG.error("Failed to dispatch reply {}", reply, e);
                    responder.fail(GrpcStatus.INTERNAL, INTERNAL_ERROR);
                }
            }

            private void dispatch(StreamReply reply) {
                if (expected.isInstance(reply)) {
                    onReply.accept(expected.cast(reply));
                } else if (reply instanceof StreamReply.Failed failed) {
                    responder.fail(GrpcStatus.valueOf(failed.code().name()), failed.message());
                } else {
                    responder.fail(GrpcStatus.INTERNAL, "unexpected reply " + reply);
                }
            }

            @Override
            public void lost(String reason) {
                responder.fail(GrpcStatus.UNAVAILABLE, reason);
            }
        };
    }
}
