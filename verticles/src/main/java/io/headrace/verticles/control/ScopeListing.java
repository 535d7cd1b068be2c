/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.control.ScopesRequest;
import io.headrace.codecs.control.ScopesResponse;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Level;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.headrace.verticles.host.Partitions;
import java.util.List;

/**
 * Lists the scopes of all {@code streams} partitions in sequence. Continuation tokens have the form
 * {@code partition/partitionToken}. Clients stop at the first empty page, so exhausted partitions and pages with no
 * visible scopes are skipped.
 */
final class ScopeListing implements Procedure.Body<ScopesRequest, ScopesResponse> {
    private final Partitions<StreamCommand, StreamReply> streams;

    ScopeListing(Partitions<StreamCommand, StreamReply> streams) {
        this.streams = streams;
    }

    @Override
    public void call(ScopesRequest request, Principal by, Answer<ScopesResponse> answer) {
        String token = FromProto.token(request.getContinuationToken());
        if (token.isEmpty()) {
            list(0, "", by, answer);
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
        list(partition, token.substring(slash + 1), by, answer);
    }

    private void list(int partition, String token, Principal by, Answer<ScopesResponse> answer) {
        if (partition >= streams.count()) {
            answer.ok(() -> ScopesResponse.newBuilder()
                    .setContinuationToken(ToProto.token(partition + "/"))
                    .build());
            return;
        }
        streams.submit(
                partition,
                new StreamCommand.ListScopes(token, StreamCommand.MAX_PAGE),
                Procedure.replyTo(StreamReply.NamePage.class, answer, page -> {
                    if (page.names().isEmpty()) {
                        list(partition + 1, "", by, answer);
                        return;
                    }
                    List<String> seen = Procedure.only(page, scope -> by.levelOf(Resource.scope(scope))
                                    .allows(Level.READ))
                            .names();
                    if (seen.isEmpty()) {
                        list(partition, page.token(), by, answer);
                    } else {
                        answer.ok(() -> ScopesResponse.newBuilder()
                                .addAllScopes(seen)
                                .setContinuationToken(ToProto.token(partition + "/" + page.token()))
                                .build());
                    }
                }));
    }
}
