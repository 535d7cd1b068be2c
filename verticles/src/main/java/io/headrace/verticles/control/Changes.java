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
final class Changes {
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
    private static final Map<Class<?>, Function<Message, Resource>> SUBJECTS = Map.ofEntries(
            about(ScopeInfo.class, scope -> Resource.scope(scope.getScope())),
            about(StreamInfo.class, Changes::stream),
            about(StreamConfig.class, config -> stream(config.getStreamInfo())),
            about(StreamCut.class, cut -> stream(cut.getStreamInfo())),
            about(MirrorStep.class, step -> stream(step.getStreamInfo())),
            about(ScaleRequest.class, scaling -> stream(scaling.getStreamInfo())),
            about(
                    ReaderGroupConfiguration.class,
                    group -> Resource.readerGroup(group.getScope(), group.getReaderGroupName())),
            about(ReaderGroupInfo.class, group -> Resource.readerGroup(group.getScope(), group.getReaderGroup())),
            about(KeyValueTableConfig.class, table -> Resource.table(table.getScope(), table.getKvtName())),
            about(KeyValueTableInfo.class, table -> Resource.table(table.getScope(), table.getKvtName())));

    private Changes() {}

    /** Returns whether a procedure can modify resources rather than only their data. */
    static boolean isMadeBy(String procedure) {
        return PROCEDURES.contains(procedure);
    }

    /** Returns whether an audited call made a change. The first value of every status enum means success. */
    static boolean isDone(Message request, Message response) {
        if (request instanceof ReaderGroupConfiguration wanted
                && response instanceof CreateReaderGroupResponse created
                && isAnother(created.getConfig(), wanted)) {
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
    private static boolean isAnother(ReaderGroupConfiguration found, ReaderGroupConfiguration wanted) {
        UUID chosen = FromProto.readerGroup(wanted).id();
        return !chosen.equals(NO_ID) && !chosen.toString().equals(found.getReaderGroupId());
    }

    /** Returns the target resource of an audited call. */
    static Resource subject(Message request) {
        Function<Message, Resource> subject = SUBJECTS.get(request.getClass());
        if (subject == null) {
            throw new IllegalStateException("no audit resource is defined for " + request.getClass());
        }
        return subject.apply(request);
    }

    private static <M extends Message> Map.Entry<Class<?>, Function<Message, Resource>> about(
            Class<M> type, Function<M, Resource> subject) {
        return Map.entry(type, request -> subject.apply(type.cast(request)));
    }

    private static Resource stream(StreamInfo info) {
        return Resource.stream(info.getScope(), info.getStream());
    }
}
