/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.headrace.codecs.control.CreateTxnRequest;
import io.headrace.codecs.control.DelegationToken;
import io.headrace.codecs.control.GetEpochSegmentsRequest;
import io.headrace.codecs.control.KeyValueTableInfo;
import io.headrace.codecs.control.StreamCutRange;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.StreamInfo.AccessOperation;
import io.headrace.codecs.name.Names;
import io.headrace.security.AccessService;
import io.headrace.security.Level;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Issues the delegation tokens that segment stores require. */
final class DelegationTokenIssuer {
    private final AccessService access;

    DelegationTokenIssuer(AccessService access) {
        this.access = access;
    }

    /**
     * Handles a delegation token request. The name may denote a stream or a table and need not exist; the token
     * reflects the caller's permissions. A read-only caller that requests write access receives a read token, because a
     * denial by the segment store reaches the application immediately, whereas a denial by the controller takes 90
     * seconds.
     */
    void issueToken(StreamInfo request, Principal caller, CallResponder<DelegationToken> responder) {
        String token = access.issueStoreToken(caller, levels(request, caller));
        responder.succeed(
                () -> DelegationToken.newBuilder().setDelegationToken(token).build());
    }

    private Map<Resource, Level> levels(StreamInfo info, Principal caller) {
        AccessOperation operation = info.getAccessOperation();
        Level requested =
                operation == AccessOperation.READ || operation == AccessOperation.NONE ? Level.READ : Level.READ_UPDATE;
        Map<Resource, Level> levels = new HashMap<>();
        for (String stream : List.of(info.getStream(), Names.tableStream(info.getStream()))) {
            Level granted = caller.segmentAccessLevel(info.getScope(), stream, access.requiredReaderLevel());
            if (granted != Level.NONE) {
                levels.put(Resource.stream(info.getScope(), stream), granted.allows(requested) ? requested : granted);
            }
        }
        return levels;
    }

    /** Adds a token to any response that has a token field, because older clients do not request tokens separately. */
    @SuppressWarnings("unchecked") // toBuilder() preserves the message type.
    <A extends Message> A withToken(A response, Message request, Principal caller) {
        FieldDescriptor field = response.getDescriptorForType().findFieldByName("delegationToken");
        StreamInfo stream = field == null ? null : streamOf(request);
        if (field == null || stream == null || access == AccessService.OPEN) {
            return response;
        }
        String token = access.issueStoreToken(caller, levels(stream, caller));
        return (A) response.toBuilder().setField(field, token).build();
    }

    private static @Nullable StreamInfo streamOf(Message request) {
        if (request instanceof StreamInfo info) {
            return info;
        } else if (request instanceof CreateTxnRequest transaction) {
            return transaction.getStreamInfo();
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
