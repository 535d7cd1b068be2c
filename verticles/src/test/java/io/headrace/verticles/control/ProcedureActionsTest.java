/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.headrace.codecs.control.ScopeInfo;
import io.headrace.security.AccessService;
import io.headrace.security.Action;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Authorizer;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Duplicates the permission table to catch accidental changes to {@link ProcedureActions}. */
final class ProcedureActionsTest {
    /** The procedures by required permission, for scope {@code s} and stream or table {@code t}. */
    private static final Map<String, String> PROCEDURES = Map.of(
            "nothing",
            "getControllerServerList",
            "READ on prn::/",
            "listScopes",
            "READ_UPDATE on prn::/",
            """
            createScope deleteScope deleteScopeRecursive mirrorStream getMirror noteMirrorLags mirrorReaderGroup listProblems
            mirrorScope mirrorSegment createMirroredTable configureScope
            """,
            "READ on prn::/scope:s",
            """
            checkScopeExists listStreamsInScope listStreamsInScopeForTag listKeyValueTablesInScope
            createReaderGroup updateReaderGroup deleteReaderGroup listTableSegments describeScope
            """,
            "READ on prn::/scope:s/reader-group:t",
            "getReaderGroupConfig updateSubscriberStreamCut",
            "READ_UPDATE on prn::/scope:s",
            "createStream createKeyValueTable",
            "READ on prn::/scope:s/stream:t",
            """
            getDelegationToken getURI checkScale checkStreamExists getStreamConfiguration getSegmentsImmediatelyFollowing
            getSegmentsImmediatlyFollowing getSegmentsBetween isSegmentValid isStreamCutValid getTimesOfCut getEventsFrom
            checkTransactionState listCompletedTransactions listOpenTransactions getStreamIdentity getFinalCut getRetainedEpoch
            listProducerAttributes openStream getCurrentSegments getSegments
            """,
            "READ_UPDATE on prn::/scope:s/stream:t",
            """
            updateStream truncateStream sealStream deleteStream scale getEpochSegments
            createTransaction commitTransaction abortTransaction pingTransaction prepareTransaction commitTransactions
            abortTransactions noteTimestampFromWriter removeWriter listSubscribers
            """,
            "READ on prn::/scope:s/key-value-table:t",
            "getCurrentSegmentsKeyValueTable getKeyValueTableConfiguration getKeyValueTableIdentity",
            "READ_UPDATE on prn::/scope:s/key-value-table:t",
            "deleteKeyValueTable");

    @Test
    void requiresExpectedPermissionForEachProcedure() throws ReflectiveOperationException {
        Map<String, String> expected = new TreeMap<>();
        PROCEDURES.forEach((required, names) -> {
            for (String name : names.strip().split("\\s+", -1)) {
                expected.put(name, required);
            }
        });

        expected.put("createStreamOnAppend", "APPEND on prn::/scope:s/stream:t");
        Map<String, String> actual = new TreeMap<>();
        for (MethodDescriptor procedure :
                ScopeInfo.getDescriptor().getFile().getServices().get(0).getMethods()) {
            String name = procedure.getName();
            Authorizer authorizer = new Authorizer(
                    AccessService.OPEN, denial -> actual.put(name, denial.replaceAll(".*requires |, has NONE", "")));
            Action action = ProcedureActions.of(name, request(procedure));
            if (authorizer.authorize(new Origin(Origin.CONTROLLER, ""), AccessService.ANONYMOUS, name, action)) {
                actual.put(name, "nothing");
            }
        }
        assertThat(actual).isEqualTo(expected);
    }

    private static Message request(MethodDescriptor procedure) throws ReflectiveOperationException {
        Class<?> type = Class.forName(ScopeInfo.class.getPackageName() + "."
                + procedure.getInputType().getName());
        return withNames((Message.Builder) type.getMethod("newBuilder").invoke(null));
    }

    /** Recursively sets the scope, stream and table names. */
    private static Message withNames(Message.Builder message) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (field.isRepeated()) {
                continue;
            }
            if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                message.setField(field, withNames(message.newBuilderForField(field)));
            } else if (field.getJavaType() == FieldDescriptor.JavaType.STRING) {
                message.setField(
                        field, Map.of("scope", "s", "subscriber", "s/t").getOrDefault(field.getName(), "t"));
            }
        }
        return message.build();
    }
}
