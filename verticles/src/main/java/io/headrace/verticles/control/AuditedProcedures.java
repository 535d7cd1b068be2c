/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.engine.streams.api.ReaderGroupConfiguration.NO_ID;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.headrace.codecs.control.CreateReaderGroupResponse;
import io.headrace.codecs.control.KeyValueTableConfig;
import io.headrace.codecs.control.KeyValueTableInfo;
import io.headrace.codecs.control.MirrorState;
import io.headrace.codecs.control.MirrorStep;
import io.headrace.codecs.control.ReaderGroupConfiguration;
import io.headrace.codecs.control.ReaderGroupInfo;
import io.headrace.codecs.control.ScaleRequest;
import io.headrace.codecs.control.ScopeInfo;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.StreamCut;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.security.Resource;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/**
 * Identifies the procedures that modify resources and are therefore audited. Routine calls by writers and readers are
 * excluded.
 */
final class AuditedProcedures {
    private static final Set<String> PROCEDURES = Set.of(
            "createScope",
            "deleteScope",
            "deleteScopeRecursive",
            "createStream",
            "updateStream",
            "truncateStream",
            "sealStream",
            "deleteStream",
            "scale",
            "createReaderGroup",
            "updateReaderGroup",
            "deleteReaderGroup",
            "mirrorStream",
            "mirrorReaderGroup",
            "createKeyValueTable",
            "deleteKeyValueTable");

    /** Extracts the target resource from a request, by request type. */
    private static final Map<Class<?>, Function<Message, Resource>> RESOURCE_EXTRACTORS = Map.ofEntries(
            entry(ScopeInfo.class, scope -> Resource.scope(scope.getScope())),
            entry(StreamInfo.class, AuditedProcedures::stream),
            entry(StreamConfig.class, config -> stream(config.getStreamInfo())),
            entry(StreamCut.class, cut -> stream(cut.getStreamInfo())),
            entry(MirrorStep.class, step -> stream(step.getStreamInfo())),
            entry(ScaleRequest.class, scaling -> stream(scaling.getStreamInfo())),
            entry(
                    ReaderGroupConfiguration.class,
                    group -> Resource.readerGroup(group.getScope(), group.getReaderGroupName())),
            entry(ReaderGroupInfo.class, group -> Resource.readerGroup(group.getScope(), group.getReaderGroup())),
            entry(KeyValueTableConfig.class, table -> Resource.table(table.getScope(), table.getKvtName())),
            entry(KeyValueTableInfo.class, table -> Resource.table(table.getScope(), table.getKvtName())));

    private AuditedProcedures() {}

    /** Returns whether a procedure can modify resources rather than only their data. */
    static boolean isAudited(String procedure) {
        return PROCEDURES.contains(procedure);
    }

    /** Returns whether an audited call made a change. The first value of every status enum means success. */
    static boolean wasApplied(Message request, Message response) {
        if (request instanceof ReaderGroupConfiguration requested
                && response instanceof CreateReaderGroupResponse created
                && isExistingGroup(created.getConfig(), requested)) {
            return false;
        }
        if (response instanceof MirrorState) {
            return true;
        }
        FieldDescriptor status = response.getDescriptorForType().findFieldByName("status");
        return status != null && ((EnumValueDescriptor) response.getField(status)).getNumber() == 0;
    }

    /**
     * Detects a reader group that already existed: the call still succeeds, but returns a different ID than the client
     * chose.
     */
    private static boolean isExistingGroup(ReaderGroupConfiguration actual, ReaderGroupConfiguration requested) {
        UUID requestedId = FromProto.readerGroup(requested).id();
        return !requestedId.equals(NO_ID) && !requestedId.toString().equals(actual.getReaderGroupId());
    }

    /** Returns the target resource of an audited call. */
    static Resource resourceOf(Message request) {
        Function<Message, Resource> extractor = RESOURCE_EXTRACTORS.get(request.getClass());
        if (extractor == null) {
            throw new IllegalStateException("no audit resource is defined for " + request.getClass());
        }
        return extractor.apply(request);
    }

    private static <M extends Message> Map.Entry<Class<?>, Function<Message, Resource>> entry(
            Class<M> type, Function<M, Resource> extractor) {
        return Map.entry(type, request -> extractor.apply(type.cast(request)));
    }

    private static Resource stream(StreamInfo info) {
        return Resource.stream(info.getScope(), info.getStream());
    }
}
