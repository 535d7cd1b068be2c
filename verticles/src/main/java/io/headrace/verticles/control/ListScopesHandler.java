/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.control.ScopesRequest;
import io.headrace.codecs.control.ScopesResponse;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Authorizer;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.headrace.verticles.host.PartitionRouter;

/**
 * Lists the scopes of all {@code streams} partitions in sequence. Continuation tokens have the form
 * {@code partition/partitionToken}. Clients stop at the first empty page, so exhausted partitions and pages with no
 * visible scopes are skipped.
 */
final class ListScopesHandler implements Procedure.Body<ScopesRequest, ScopesResponse> {
    private final PartitionRouter<StreamCommand, StreamReply> streams;

    ListScopesHandler(PartitionRouter<StreamCommand, StreamReply> streams) {
        this.streams = streams;
    }

    @Override
    public void call(ScopesRequest request, Principal caller, CallResponder<ScopesResponse> responder) {
        String token = FromProto.token(request.getContinuationToken());
        if (token.isEmpty()) {
            list(0, "", caller, responder);
            return;
        }
        int slash = token.indexOf('/');
        int partition = -1;
        try {
            partition = slash < 1 ? -1 : Integer.parseInt(token.substring(0, slash));
        } catch (NumberFormatException e) {
            // Rejected below, like any other invalid token.
        }
        if (partition < 0) {
            throw new IllegalArgumentException("invalid continuation token \"" + token + "\"");
        }
        list(partition, token.substring(slash + 1), caller, responder);
    }

    private void list(int partition, String token, Principal caller, CallResponder<ScopesResponse> responder) {
        if (partition >= streams.count()) {
            responder.succeed(() -> ScopesResponse.newBuilder()
                    .setContinuationToken(ToProto.token(partition + "/"))
                    .build());
            return;
        }
        streams.submit(
                partition,
                new StreamCommand.ListScopes(token, StreamCommand.MAX_PAGE_SIZE),
                Procedure.replyTo(StreamReply.NamePage.class, responder, page -> {
                    if (page.names().isEmpty()) {
                        list(partition + 1, "", caller, responder);
                        return;
                    }
                    StreamReply.NamePage visible =
                            Procedure.filter(page, token, scope -> Authorizer.isVisible(caller, Resource.scope(scope)));
                    if (visible.names().isEmpty()) {
                        list(partition, page.token(), caller, responder);
                    } else {
                        responder.succeed(() -> ScopesResponse.newBuilder()
                                .addAllScopes(visible.names())
                                .setContinuationToken(ToProto.token(partition + "/" + visible.token()))
                                .build());
                    }
                }));
    }
}
