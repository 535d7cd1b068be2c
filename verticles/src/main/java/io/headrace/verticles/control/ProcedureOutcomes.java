/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.engine.streams.api.ReaderGroupConfiguration.NO_ID;

import com.google.protobuf.Message;
import io.headrace.codecs.control.CreateKeyValueTableStatus;
import io.headrace.codecs.control.CreateReaderGroupResponse;
import io.headrace.codecs.control.CreateScopeStatus;
import io.headrace.codecs.control.CreateStreamStatus;
import io.headrace.codecs.control.DeleteKVTableStatus;
import io.headrace.codecs.control.DeleteReaderGroupStatus;
import io.headrace.codecs.control.DeleteScopeStatus;
import io.headrace.codecs.control.DeleteStreamStatus;
import io.headrace.codecs.control.MirrorSegmentResponse;
import io.headrace.codecs.control.MirrorState;
import io.headrace.codecs.control.MirroredTableResponse;
import io.headrace.codecs.control.ReaderGroupConfiguration;
import io.headrace.codecs.control.ScaleResponse;
import io.headrace.codecs.control.ScopeConfigured;
import io.headrace.codecs.control.UpdateReaderGroupResponse;
import io.headrace.codecs.control.UpdateStreamStatus;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;

/** Determines from the response whether an audited call made a change. */
final class ProcedureOutcomes {
    private static final Map<Class<?>, Predicate<Message>> SUCCESS = Map.ofEntries(
            entry(CreateScopeStatus.class, response -> response.getStatus() == CreateScopeStatus.Status.SUCCESS),
            entry(DeleteScopeStatus.class, response -> response.getStatus() == DeleteScopeStatus.Status.SUCCESS),
            entry(CreateStreamStatus.class, response -> response.getStatus() == CreateStreamStatus.Status.SUCCESS),
            entry(UpdateStreamStatus.class, response -> response.getStatus() == UpdateStreamStatus.Status.SUCCESS),
            entry(DeleteStreamStatus.class, response -> response.getStatus() == DeleteStreamStatus.Status.SUCCESS),
            entry(
                    CreateReaderGroupResponse.class,
                    response -> response.getStatus() == CreateReaderGroupResponse.Status.SUCCESS),
            entry(
                    UpdateReaderGroupResponse.class,
                    response -> response.getStatus() == UpdateReaderGroupResponse.Status.SUCCESS),
            entry(
                    DeleteReaderGroupStatus.class,
                    response -> response.getStatus() == DeleteReaderGroupStatus.Status.SUCCESS),
            entry(
                    CreateKeyValueTableStatus.class,
                    response -> response.getStatus() == CreateKeyValueTableStatus.Status.SUCCESS),
            entry(DeleteKVTableStatus.class, response -> response.getStatus() == DeleteKVTableStatus.Status.SUCCESS),
            entry(ScaleResponse.class, response -> response.getStatus() == ScaleResponse.ScaleStreamStatus.STARTED),
            entry(MirrorSegmentResponse.class, MirrorSegmentResponse::getApplied),
            entry(MirroredTableResponse.class, response -> true),
            entry(ScopeConfigured.class, response -> true),
            entry(MirrorState.class, response -> true));

    private ProcedureOutcomes() {}

    /** @throws IllegalStateException if success is not defined for the type of the response */
    static boolean wasApplied(Message request, Message response) {
        if (request instanceof ReaderGroupConfiguration requested
                && response instanceof CreateReaderGroupResponse created
                && isExistingGroup(created.getConfig(), requested)) {
            return false;
        }
        Predicate<Message> isSuccess = SUCCESS.get(response.getClass());
        if (isSuccess == null) {
            throw new IllegalStateException("success is not defined for " + response.getClass());
        }
        return isSuccess.test(response);
    }

    /**
     * Detects a reader group that already existed: the call still succeeds, but returns a different ID than the client
     * chose.
     */
    private static boolean isExistingGroup(ReaderGroupConfiguration actual, ReaderGroupConfiguration requested) {
        UUID requestedId = FromProto.readerGroup(requested).id();
        return !requestedId.equals(NO_ID) && !requestedId.toString().equals(actual.getReaderGroupId());
    }

    private static <A extends Message> Map.Entry<Class<?>, Predicate<Message>> entry(
            Class<A> type, Predicate<A> isSuccess) {
        return Map.entry(type, response -> isSuccess.test(type.cast(response)));
    }
}
