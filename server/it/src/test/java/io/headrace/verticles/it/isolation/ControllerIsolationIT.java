/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it.isolation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.headrace.codecs.control.ScaleRequest;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.testkit.runner.TestTier;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.vertx.core.buffer.Buffer;
import io.vertx.grpc.common.GrpcStatus;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * One account overloads the controller listener. It is the administrator, so that no procedure is denied. Requests are derived
 * from the service definition, which includes new procedures.
 */
@Tag("long")
@Tag("scaled")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ControllerIsolationIT {
    private static final String ADMIN = IsolationFixture.authorization("admin");
    private static final int CONNECTIONS = TestTier.size(1, 50);
    private static final int MAX_CALLS = 100;
    private static final int CALLS = TestTier.size(30, MAX_CALLS);
    private static final int MAX_FRAME_BYTES = 16 << 10;
    private static final int WINDOW_BYTES = 1 << 30;

    /** The name of the scope, stream, table and reader group under load. */
    private static final String TARGET = "load";

    private enum Behavior {
        REPEATS,
        STALLS,
        STOPS_READING
    }

    private IsolationFixture fixture;
    private ControllerCaller controller;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        fixture = new IsolationFixture(directory);
        controller = new ControllerCaller(fixture);
        create(TARGET);
    }

    @AfterAll
    void stop() {
        controller.close();
        fixture.close();
    }

    @TestFactory
    Stream<DynamicTest> servesOthersBesideEveryProcedure() {
        return ScriptedConnections.cases(
                fixture,
                fixture.addresses().controller(),
                ControllerCaller.SERVICE.getMethods(),
                MethodDescriptor::getName,
                (load, method) -> {
                    String name = method.getName();
                    boolean isDestructive = name.matches("(delete|seal).*");
                    if (isDestructive) {
                        create(name);
                    }
                    Message request = example(method.getInputType(), isDestructive ? name : TARGET);
                    assertThat(GrpcStatus.valueOf(
                                    controller.call("admin", name, request).status()))
                            .isNotIn(
                                    GrpcStatus.UNIMPLEMENTED, GrpcStatus.UNAUTHENTICATED, GrpcStatus.PERMISSION_DENIED);
                    open(load, CONNECTIONS, CALLS, name, request, Behavior.values());
                });
    }

    @Test
    void servesOthersBesideManyIncompleteCalls() throws Exception {
        overload(TestTier.size(200, 500), MAX_CALLS, "checkStreamExists", stream("s".repeat(2_000)), Behavior.STALLS);
    }

    /** The total size is the same in each tier. Larger requests take longer to decode, which a busy machine turns into timeouts. */
    @Test
    void servesOthersBesideRequestsThatGrowWhenDecoded() throws Exception {
        Message request = ScaleRequest.newBuilder()
                .setStreamInfo(stream(TARGET))
                .addAllNewKeyRanges(Collections.nCopies(
                        TestTier.size(40_000, 200_000), ScaleRequest.KeyRangeEntry.getDefaultInstance()))
                .build();
        overload(TestTier.size(400, 80), 1, "scale", request, Behavior.STOPS_READING);
    }

    @Test
    void servesOthersBesideLargeUnreadResponses() throws Exception {
        String name = "w".repeat(200);
        fixture.call(
                ADMIN,
                "POST",
                "/v1/scopes/" + TARGET + "/streams",
                "{'streamName':'" + name + "','scalingPolicy':{'type':'FIXED_NUM_SEGMENTS','minSegments':1000}}");
        overload(TestTier.size(100, 1_000), 6, "getCurrentSegments", stream(name), Behavior.STOPS_READING);
    }

    private void overload(int connections, int calls, String procedure, Message request, Behavior... behaviors)
            throws Exception {
        try (ScriptedConnections load =
                new ScriptedConnections(fixture.addresses().controller())) {
            open(load, connections, calls, procedure, request, behaviors);
            load.assertOthersProgress(fixture);
        }
    }

    private void open(
            ScriptedConnections load,
            int connections,
            int calls,
            String procedure,
            Message request,
            Behavior... behaviors)
            throws Exception {
        for (Behavior behavior : behaviors) {
            List<byte[]> script = List.of(script(behavior, calls, procedure, request));
            load.open(connections, behavior != Behavior.STOPS_READING, index -> script);
        }
        // The Java client would hide a refusal by retrying.
        Message own = StreamInfo.newBuilder()
                .setScope("other")
                .setStream(IsolationFixture.STREAM)
                .build();
        load.setExtraCheck(() -> assertThat(
                        controller.call("other", "getCurrentSegments", own).status())
                .isZero());
    }

    private void create(String name) throws Exception {
        for (String procedure : List.of("createScope", "createStream", "createKeyValueTable", "createReaderGroup")) {
            Message request =
                    example(ControllerCaller.SERVICE.findMethodByName(procedure).getInputType(), name);
            assertThat(controller.call("admin", procedure, request).status())
                    .as(procedure)
                    .isZero();
        }
    }

    private static StreamInfo stream(String name) {
        return StreamInfo.newBuilder().setScope(TARGET).setStream(name).build();
    }

    /** Builds a request in which every resource has the given name. */
    private static Message example(Descriptor type, String name) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            Object value = switch (field.getName()) {
                case "minNumSegments", "partitionCount", "primaryKeyLength" -> 1;
                case "lease" -> 600_000L;
                case "mirror", "readerGroupId" -> new UUID(1, 2).toString();
                case "retentionPolicy", "continuationToken", "from", "after" -> null;
                default ->
                    switch (field.getJavaType()) {
                        case STRING ->
                            field.getName().matches("segment|name") ? name + "/" + name + "/0.#epoch.0" : name;
                        case MESSAGE -> example(field.getMessageType(), name);
                        default -> null;
                    };
            };
            if (value != null) {
                message.setField(field, field.isRepeated() ? List.of(value) : value);
            }
        }
        return message.build();
    }

    private static byte[] script(Behavior behavior, int calls, String procedure, Message request) {
        Buffer out = Buffer.buffer("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
        int window = behavior == Behavior.STOPS_READING ? 0 : WINDOW_BYTES;
        frame(
                out,
                Http2FrameTypes.SETTINGS,
                0,
                0,
                Buffer.buffer()
                        .appendUnsignedShort(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE)
                        .appendInt(window));
        frame(out, Http2FrameTypes.WINDOW_UPDATE, 0, 0, Buffer.buffer().appendInt(WINDOW_BYTES));
        Buffer message = Buffer.buffer(ControllerCaller.encode(request));
        int length = behavior == Behavior.STALLS ? message.length() / 2 : message.length();
        for (int stream = 1; stream < 2 * calls; stream += 2) {
            frame(out, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, stream, headers(procedure));
            for (int start = 0; start < length; start += MAX_FRAME_BYTES) {
                int end = Math.min(length, start + MAX_FRAME_BYTES);
                frame(
                        out,
                        Http2FrameTypes.DATA,
                        end == message.length() ? Http2Flags.END_STREAM : 0,
                        stream,
                        message.slice(start, end));
            }
        }
        return out.getBytes();
    }

    /** Encodes literal fields without indexing. */
    private static Buffer headers(String procedure) {
        Buffer out = Buffer.buffer();
        for (String field : List.of(
                ":method POST",
                ":scheme http",
                ":authority test",
                ":path " + ControllerCaller.pathOf(procedure),
                "content-type application/grpc",
                "authorization " + ADMIN)) {
            out.appendByte((byte) 0);
            for (String text : field.split(" ", 2)) {
                out.appendByte((byte) text.length()).appendString(text);
            }
        }
        return out;
    }

    private static void frame(Buffer out, byte type, int flags, int stream, Buffer payload) {
        out.appendMedium(payload.length())
                .appendByte(type)
                .appendByte((byte) flags)
                .appendInt(stream)
                .appendBuffer(payload);
    }
}
