/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.headrace.codecs.control.CreateTxnRequest;
import io.headrace.codecs.control.DelegationToken;
import io.headrace.codecs.control.GetEpochSegmentsRequest;
import io.headrace.codecs.control.GetSegmentsRequest;
import io.headrace.codecs.control.KeyValueTableInfo;
import io.headrace.codecs.control.OpenStreamRequest;
import io.headrace.codecs.control.StreamCutRange;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.StreamInfo.AccessOperation;
import io.headrace.security.AccessService;
import io.headrace.security.Authorizer;
import io.headrace.security.Level;
import io.headrace.security.Principal;
import org.jspecify.annotations.Nullable;

/** Issues the delegation tokens that segment stores require. */
final class DelegationTokenIssuer {
    private final Authorizer authorizer;

    DelegationTokenIssuer(Authorizer authorizer) {
        this.authorizer = authorizer;
    }

    /**
     * Handles a delegation token request. The name may denote a stream or a table and need not exist; the token
     * reflects the caller's permissions. A read-only caller that requests write access receives a read token, because a
     * denial by the segment store reaches the application immediately, whereas a denial by the controller takes 90
     * seconds.
     */
    void issueToken(StreamInfo request, Principal caller, CallResponder<DelegationToken> responder) {
        String token = token(request, caller);
        responder.succeed(
                () -> DelegationToken.newBuilder().setDelegationToken(token).build());
    }

    private String token(StreamInfo info, Principal caller) {
        AccessOperation operation = info.getAccessOperation();
        Level requested =
                operation == AccessOperation.READ || operation == AccessOperation.NONE ? Level.READ : Level.READ_UPDATE;
        return authorizer.issueStoreToken(caller, info.getScope(), info.getStream(), requested);
    }

    /** Adds a token to any response that has a token field, because older clients do not request tokens separately. */
    @SuppressWarnings({"unchecked", "ReferenceEquality"}) // toBuilder() preserves the message type.
    <A extends Message> A withToken(A response, Message request, Principal caller) {
        FieldDescriptor field = response.getDescriptorForType().findFieldByName("delegationToken");
        StreamInfo stream = field == null ? null : streamOf(request);
        if (field == null || stream == null || caller == AccessService.UNRESTRICTED) {
            return response;
        }
        String token = token(stream, caller);
        return (A) response.toBuilder().setField(field, token).build();
    }

    private static @Nullable StreamInfo streamOf(Message request) {
        if (request instanceof StreamInfo info) {
            return info;
        } else if (request instanceof OpenStreamRequest open) {
            return open.getStreamInfo();
        } else if (request instanceof CreateTxnRequest transaction) {
            return transaction.getStreamInfo();
        } else if (request instanceof GetSegmentsRequest head) {
            return head.getStreamInfo();
        } else if (request instanceof GetEpochSegmentsRequest epoch) {
            return epoch.getStreamInfo();
        } else if (request instanceof StreamCutRange range) {
            return range.getStreamInfo();
        } else if (request instanceof KeyValueTableInfo table) {
            return StreamInfo.newBuilder()
                    .setScope(table.getScope())
                    .setStream(table.getKvtName())
                    .build();
        }
        return null;
    }
}
