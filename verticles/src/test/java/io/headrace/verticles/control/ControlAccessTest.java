/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.access.TestAccess.ADMIN;
import static io.headrace.verticles.access.TestAccess.credentials;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.headrace.codecs.control.CreateReaderGroupResponse;
import io.headrace.codecs.control.CreateScopeStatus;
import io.headrace.codecs.control.CreateStreamStatus;
import io.headrace.codecs.control.DelegationToken;
import io.headrace.codecs.control.GetSegmentsRequest;
import io.headrace.codecs.control.ReaderGroupConfiguration;
import io.headrace.codecs.control.ReaderGroupInfo;
import io.headrace.codecs.control.ScopeInfo;
import io.headrace.codecs.control.ScopesRequest;
import io.headrace.codecs.control.ScopesResponse;
import io.headrace.codecs.control.SegmentRanges;
import io.headrace.codecs.control.SegmentsAtTime;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.StreamCut;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.StreamsInScopeRequest;
import io.headrace.codecs.control.StreamsInScopeResponse;
import io.headrace.security.AuditEvent;
import io.headrace.security.Level;
import io.headrace.security.StoreToken.Verdict;
import io.headrace.verticles.access.TestAccess;
import io.headrace.verticles.control.TestController.CallResult;
import io.vertx.core.Vertx;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.junit5.VertxExtension;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(VertxExtension.class)
final class ControlAccessTest {
    private static final List<MethodDescriptor> PROCEDURES =
            ScopeInfo.getDescriptor().getFile().getServices().get(0).getMethods();

    @TempDir
    Path directory;

    private TestAccess access;
    private TestController controller;

    @BeforeEach
    void open(Vertx vertx) {
        access = new TestAccess(directory);
        controller = new TestController(vertx, access.control);
    }

    @AfterEach
    void close() {
        controller.close();
        access.close();
    }

    private <Q extends Message, A extends Message> CallResult<A> call(
            @Nullable String authorization, String procedure, Q request, A response) {
        return controller.call(procedure, request, response, call -> {
            if (authorization != null) {
                call.headers().set("authorization", authorization);
            }
            return call;
        });
    }

    private <Q extends Message, A extends Message> A callOk(String user, String procedure, Q request, A response) {
        CallResult<A> result = call(credentials(user), procedure, request, response);
        assertThat(result.status()).as(result.text()).isEqualTo(GrpcStatus.OK);
        return Objects.requireNonNull(result.message());
    }

    @Test
    void allowsOnlyDiscoveryForUnauthorizedCallers() {
        access.add("guest");
        String expired = "Node " + access.expiredToken("node", "controller");
        String foreign = "Node " + TestAccess.foreignToken("node", "controller");
        for (MethodDescriptor procedure : PROCEDURES) {
            Message request = DynamicMessage.getDefaultInstance(procedure.getInputType());
            Message response = DynamicMessage.getDefaultInstance(procedure.getOutputType());
            boolean isOpen = procedure.getName().equals("getControllerServerList");
            for (String invalidCredentials :
                    new String[] {null, "", "Basic", "Basic x", credentials("nobody"), "Bearer x.y.z", foreign}) {
                assertThat(call(invalidCredentials, procedure.getName(), request, response)
                                .status())
                        .as("%s with %s", procedure.getName(), invalidCredentials)
                        .isEqualTo(isOpen ? GrpcStatus.OK : GrpcStatus.UNAUTHENTICATED);
            }
            assertThat(call(expired, procedure.getName(), request, response).status())
                    .as("%s is rejected, and the node may retry with a new token", procedure.getName())
                    .isEqualTo(isOpen ? GrpcStatus.OK : GrpcStatus.UNAVAILABLE);
            CallResult<?> result = call(credentials("guest"), procedure.getName(), request, response);
            assertThat(result.status())
                    .as(procedure.getName())
                    .isEqualTo(isOpen ? GrpcStatus.OK : GrpcStatus.PERMISSION_DENIED);
            assertThat(result.text()).doesNotContain("guest", "prn::");
        }
    }

    @Test
    void filtersListingsByPermission() {
        for (String scope : List.of("a", "b", "c")) {
            assertThat(callOk(
                                    ADMIN,
                                    "createScope",
                                    ScopeInfo.newBuilder().setScope(scope).build(),
                                    CreateScopeStatus.getDefaultInstance())
                            .getStatus())
                    .isEqualTo(CreateScopeStatus.Status.SUCCESS);
            createStream(scope, "s");
            createStream(scope, "t");
        }
        access.add("anna", "prn::/,READ", "prn::/scope:b,READ", "prn::/scope:b/stream:t,READ");
        assertThat(callOk("anna", "listScopes", ScopesRequest.getDefaultInstance(), ScopesResponse.getDefaultInstance())
                        .getScopesList())
                .containsExactly("b");
        assertThat(streams("anna", "b").getStreamsList())
                .extracting(StreamInfo::getStream)
                .containsExactly("t");
        access.revoke("anna", "prn::/scope:b/stream:t");
        assertThat(streams("anna", "b").getStreamsList()).isEmpty();
        assertThat(streams(ADMIN, "b").getStreamsList())
                .extracting(StreamInfo::getStream)
                .contains("s", "t");
    }

    @Test
    void revealsNoHiddenNamesInListings() {
        status(ADMIN, "createScope", ScopeInfo.newBuilder().setScope("s").build());
        List.of("a", "secret", "_RGsecret").forEach(stream -> createStream("s", stream));
        access.add("anna", "prn::/scope:s,READ", "prn::/scope:s/stream:a,READ", "prn::/scope:s/stream:_*,READ");

        StreamsInScopeResponse first = streams("anna", "s");
        StreamsInScopeResponse last = callOk(
                "anna",
                "listStreamsInScope",
                StreamsInScopeRequest.newBuilder()
                        .setScope(ScopeInfo.newBuilder().setScope("s"))
                        .setContinuationToken(first.getContinuationToken())
                        .build(),
                StreamsInScopeResponse.getDefaultInstance());

        assertThat(first.getStreamsList()).extracting(StreamInfo::getStream).containsExactly("_MARKa", "a");
        assertThat(first.getContinuationToken()).isEqualTo(ToProto.token("a"));
        assertThat(last.getStreamsList()).isEmpty();
        assertThat(last.getContinuationToken()).isEqualTo(ToProto.token("a"));
    }

    @Test
    void deniesDroppingUnreadableStreamFromGroup() {
        status(ADMIN, "createScope", ScopeInfo.newBuilder().setScope("s").build());
        createStream("s", "t");
        ReaderGroupConfiguration empty = ReaderGroupConfiguration.newBuilder()
                .setScope("s")
                .setReaderGroupName("g")
                .build();
        status(
                ADMIN,
                "createReaderGroup",
                empty.toBuilder()
                        .addStartingStreamCuts(ControlFixtures.cut(info("s", "t"), Map.of()))
                        .build());
        access.add("anna", "prn::/scope:s,READ", "prn::/scope:s/reader-group:*,READ");

        assertThat(status("anna", "updateReaderGroup", empty)).isEqualTo(GrpcStatus.PERMISSION_DENIED);
    }

    private void createStream(String scope, String stream) {
        assertThat(callOk(
                                ADMIN,
                                "createStream",
                                ControlFixtures.fixed(info(scope, stream), 1),
                                CreateStreamStatus.getDefaultInstance())
                        .getStatus())
                .isEqualTo(CreateStreamStatus.Status.SUCCESS);
    }

    private StreamsInScopeResponse streams(String user, String scope) {
        return callOk(
                user,
                "listStreamsInScope",
                StreamsInScopeRequest.newBuilder()
                        .setScope(ScopeInfo.newBuilder().setScope(scope))
                        .build(),
                StreamsInScopeResponse.getDefaultInstance());
    }

    private static StreamInfo info(String scope, String stream) {
        return StreamInfo.newBuilder().setScope(scope).setStream(stream).build();
    }

    @Test
    void limitsTokenToCallerPermissions() {
        access.add("reader", "prn::/scope:s/stream:t,READ", "prn::/scope:s/reader-group:g,READ");
        access.add("writer", "prn::/scope:s/key-value-table:k,READ_UPDATE");
        // A read-only user still receives a token. The segment store denies writes, so that applications fail fast.
        String token = token("reader", info("s", "t"));
        assertThat(check(token, "s/t/0.#epoch.0", Level.READ)).isEqualTo(Verdict.ALLOWED);
        assertThat(check(token, "s/t/0.#epoch.0", Level.READ_UPDATE)).isEqualTo(Verdict.DENIED);
        assertThat(check(token("reader", info("s", "_RGg")), "s/_RGg/0.#epoch.0", Level.READ_UPDATE))
                .isEqualTo(Verdict.ALLOWED);
        assertThat(check(token("reader", info("s", "_MARKt")), "s/_MARKt/0.#epoch.0", Level.READ_UPDATE))
                .isEqualTo(Verdict.DENIED);
        String tableToken = token("writer", info("s", "k"));
        assertThat(check(tableToken, "s/k_kvtable/0.#epoch.0", Level.READ_UPDATE))
                .isEqualTo(Verdict.ALLOWED);
        assertThat(check(tableToken, "s/k/0.#epoch.0", Level.READ)).isEqualTo(Verdict.DENIED);
        assertThat(call(
                                credentials("writer"),
                                "getDelegationToken",
                                info("s", "t"),
                                DelegationToken.getDefaultInstance())
                        .status())
                .isEqualTo(GrpcStatus.PERMISSION_DENIED);
    }

    private Verdict check(String token, String segment, Level level) {
        return access.control.parseStoreToken(token).check(segment, level, System.currentTimeMillis());
    }

    private String token(String user, StreamInfo stream) {
        return callOk(user, "getDelegationToken", stream, DelegationToken.getDefaultInstance())
                .getDelegationToken();
    }

    /** Clients up to version 0.8 read the token from this response. */
    @Test
    void includesTokenWithCurrentSegments() {
        callOk(
                ADMIN,
                "createScope",
                ScopeInfo.newBuilder().setScope("s").build(),
                CreateScopeStatus.getDefaultInstance());
        createStream("s", "t");
        access.add("anna", "prn::/scope:s/stream:t,READ_UPDATE");
        SegmentRanges ranges = callOk("anna", "getCurrentSegments", info("s", "t"), SegmentRanges.getDefaultInstance());
        assertThat(check(ranges.getDelegationToken(), "s/t/0.#epoch.0", Level.READ_UPDATE))
                .isEqualTo(Verdict.ALLOWED);
    }

    /** Pravega's Rust client names no access operation. */
    @Test
    void givesReaderSegmentsWithTokenThatOnlyReads() {
        callOk(
                ADMIN,
                "createScope",
                ScopeInfo.newBuilder().setScope("s").build(),
                CreateScopeStatus.getDefaultInstance());
        createStream("s", "t");
        access.add("anna", "prn::/scope:s/stream:t,READ");
        GetSegmentsRequest head =
                GetSegmentsRequest.newBuilder().setStreamInfo(info("s", "t")).build();
        for (String token : List.of(
                callOk("anna", "getSegments", head, SegmentsAtTime.getDefaultInstance())
                        .getDelegationToken(),
                callOk("anna", "getCurrentSegments", info("s", "t"), SegmentRanges.getDefaultInstance())
                        .getDelegationToken())) {
            assertThat(check(token, "s/t/0.#epoch.0", Level.READ)).isEqualTo(Verdict.ALLOWED);
            assertThat(check(token, "s/t/0.#epoch.0", Level.APPEND)).isEqualTo(Verdict.DENIED);
        }
    }

    @Test
    void createsReaderGroupStreamWithReadPermission() {
        callOk(
                ADMIN,
                "createScope",
                ScopeInfo.newBuilder().setScope("s").build(),
                CreateScopeStatus.getDefaultInstance());
        access.add("anna", "prn::/scope:s,READ", "prn::/scope:s/reader-group:g,READ");
        assertThat(create("anna", "_RGbilling")).isEqualTo(GrpcStatus.PERMISSION_DENIED);
        assertThat(status("anna", "createStream", ControlFixtures.fixed(info("s", "_RGg"), 50)))
                .isEqualTo(GrpcStatus.INVALID_ARGUMENT);
        assertThat(create("anna", "_RGg")).isEqualTo(GrpcStatus.OK);
        assertThat(create("anna", "g")).isEqualTo(GrpcStatus.PERMISSION_DENIED);
    }

    @Test
    void deniesStreamCreationOverQuota() {
        callOk(
                ADMIN,
                "createScope",
                ScopeInfo.newBuilder().setScope("s").build(),
                CreateScopeStatus.getDefaultInstance());
        access.add("anna", "prn::/scope:s,READ_UPDATE", "prn::/scope:s/reader-group:g,READ");
        access.setQuotas("anna: streams=1\n");
        assertThat(create("anna", "a")).isEqualTo(GrpcStatus.OK);
        assertThat(create("anna", "_RGg")).as("reader group stream").isEqualTo(GrpcStatus.OK);
        assertThat(create("anna", "a")).as("existing stream").isEqualTo(GrpcStatus.OK);
        CallResult<?> denied = call(
                credentials("anna"),
                "createStream",
                ControlFixtures.fixed(info("s", "b"), 1),
                CreateStreamStatus.getDefaultInstance());
        assertThat(denied.status()).isEqualTo(GrpcStatus.PERMISSION_DENIED);
        assertThat(denied.text()).contains("stream quota exceeded for user:anna in scope s (limit: 1)");
        assertThat(create(ADMIN, "b")).isEqualTo(GrpcStatus.OK);
    }

    private GrpcStatus create(String user, String stream) {
        StreamConfig config = ControlFixtures.fixed(info("s", stream), 1);
        return call(credentials(user), "createStream", config, CreateStreamStatus.getDefaultInstance())
                .status();
    }

    /** Wildcard patterns also match invalid names. */
    @Test
    void deniesTokenForInvalidName() {
        access.add("anna", "prn::/scope:s/stream:*,READ_UPDATE");
        for (StreamInfo invalid : List.of(info("s", ""), info("s", "t/0"), info("s", "t:u"), info("s/stream:t", "u"))) {
            assertThat(call(credentials("anna"), "getDelegationToken", invalid, DelegationToken.getDefaultInstance())
                            .status())
                    .as("%s", invalid)
                    .isEqualTo(GrpcStatus.PERMISSION_DENIED);
        }
    }

    @Test
    void auditsChangeWhenCallerCancels() throws IOException {
        // A call that is cancelled during its password check never runs, so the password must already be cached.
        callOk(ADMIN, "listScopes", ScopesRequest.getDefaultInstance(), ScopesResponse.getDefaultInstance());
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(Http2TestFrames.preface());
        Http2TestFrames.frame(
                out, Http2TestFrames.HEADERS, 4, 1, Http2TestFrames.headers("a", "createScope", credentials(ADMIN)));
        Http2TestFrames.frame(
                out,
                0,
                0,
                1,
                Http2TestFrames.message(ScopeInfo.newBuilder().setScope("s").build()));
        byte[] cancel = {0, 0, 0, 8};
        Http2TestFrames.frame(out, Http2TestFrames.RST_STREAM, 0, 1, cancel);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), controller.port)) {
            socket.getOutputStream().write(out.toByteArray());
            eventually("the audit event", access::changedResources, changed -> changed.contains("prn::/scope:s"));
        }
    }

    @Test
    void auditsChangeWithoutReplyAsInDoubt() {
        controller.streams().setLocal(controller.streams().indexOf("s"), null);
        ScopeInfo scope = ScopeInfo.newBuilder().setScope("s").build();
        CallResult<?> result = call(credentials(ADMIN), "createScope", scope, CreateScopeStatus.getDefaultInstance());
        assertThat(result.status()).isEqualTo(GrpcStatus.UNAVAILABLE);
        assertThat(access.changedResources()).isEmpty();
        assertThat(access.inDoubtResources()).containsExactly("prn::/scope:s");
    }

    @Test
    void doesNotAuditCreationOfExistingGroup() {
        callOk(
                ADMIN,
                "createScope",
                ScopeInfo.newBuilder().setScope("s").build(),
                CreateScopeStatus.getDefaultInstance());
        for (int client = 1; client <= 2; client++) {
            ReaderGroupConfiguration group = ReaderGroupConfiguration.newBuilder()
                    .setScope("s")
                    .setReaderGroupName("g")
                    .setReaderGroupId(new UUID(0, client).toString())
                    .build();
            assertThat(callOk(ADMIN, "createReaderGroup", group, CreateReaderGroupResponse.getDefaultInstance())
                            .getStatus())
                    .isEqualTo(CreateReaderGroupResponse.Status.SUCCESS);
        }
        assertThat(access.changedResources()).containsExactly("prn::/scope:s", "prn::/scope:s/reader-group:g");
    }

    @Test
    void auditsDeniedTokenRequest() {
        access.add("guest");
        var unused =
                call(credentials("guest"), "getDelegationToken", info("s", "t"), DelegationToken.getDefaultInstance());
        assertThat(access.auditEvents)
                .contains(new AuditEvent(
                        AuditEvent.Kind.REFUSED,
                        "user:guest",
                        "",
                        "controller",
                        "127.0.0.1",
                        "getDelegationToken",
                        "prn::/scope:s/stream:t",
                        "READ",
                        "NONE",
                        ""));
    }

    @Test
    void requiresReadPermissionOnGroupStreams() {
        access.add("anna", "prn::/scope:s,READ", "prn::/scope:s/stream:t,READ", "prn::/scope:s/reader-group:g,READ");
        ReaderGroupConfiguration own = ReaderGroupConfiguration.newBuilder()
                .setScope("s")
                .setReaderGroupName("g")
                .addStartingStreamCuts(ControlFixtures.cut(info("s", "t"), Map.of()))
                .build();
        StreamCut foreign = ControlFixtures.cut(info("other", "t"), Map.of());
        for (String procedure : List.of("createReaderGroup", "updateReaderGroup")) {
            assertThat(status("anna", procedure, own)).isNotEqualTo(GrpcStatus.PERMISSION_DENIED);
            for (ReaderGroupConfiguration.Builder extended : List.of(
                    own.toBuilder().addStartingStreamCuts(foreign),
                    own.toBuilder().addEndingStreamCuts(foreign))) {
                assertThat(status("anna", procedure, extended.build())).isEqualTo(GrpcStatus.PERMISSION_DENIED);
            }
        }
    }

    @Test
    void requiresGroupPermissionToModifyGroup() {
        access.add("anna", "prn::/scope:s,READ_UPDATE", "prn::/scope:s/stream:*,READ_UPDATE");
        ReaderGroupConfiguration group = ReaderGroupConfiguration.newBuilder()
                .setScope("s")
                .setReaderGroupName("g")
                .build();
        Map.of(
                        "updateReaderGroup", group,
                        "deleteReaderGroup",
                                ReaderGroupInfo.newBuilder()
                                        .setScope("s")
                                        .setReaderGroup("g")
                                        .build(),
                        "sealStream", info("s", "_RGg"),
                        "deleteStream", info("s", "_RGg"))
                .forEach((procedure, request) -> assertThat(status("anna", procedure, request))
                        .as(procedure)
                        .isEqualTo(GrpcStatus.PERMISSION_DENIED));
    }

    private GrpcStatus status(String user, String procedure, Message request) {
        return call(credentials(user), procedure, request, Empty.getDefaultInstance())
                .status();
    }
}
