/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static io.headrace.verticles.control.ControlFixtures.SCOPE;
import static io.headrace.verticles.control.ControlFixtures.createScope;
import static io.headrace.verticles.control.ControlFixtures.withStream;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.headrace.codecs.control.Controller;
import io.headrace.codecs.control.CreateScopeStatus;
import io.headrace.codecs.control.ScopeInfo;
import io.headrace.codecs.control.StreamConfig;
import io.vertx.core.Vertx;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.junit5.VertxExtension;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the transport and the behavior common to all procedures. Individual procedures have separate tests. */
@ExtendWith(VertxExtension.class)
final class ControlVerticleTest {
    private static final List<MethodDescriptor> PROCEDURES =
            Controller.getDescriptor().findServiceByName("ControllerService").getMethods();

    /** Statuses that a client can act on. Any other status indicates a server bug. */
    private static final Set<GrpcStatus> EXPECTED_STATUSES = EnumSet.of(
            GrpcStatus.OK,
            GrpcStatus.NOT_FOUND,
            GrpcStatus.ALREADY_EXISTS,
            GrpcStatus.FAILED_PRECONDITION,
            GrpcStatus.INVALID_ARGUMENT);

    private static final List<String> NAMES = List.of(
            "s",
            "a",
            "g",
            "",
            "_system",
            "_RGg",
            "a b",
            "é\n",
            "s/a",
            "x".repeat(300),
            "none",
            new UUID(0, 7).toString());
    private static final long[] NUMBERS = {0, 1, -1, 2, 3, 10_000, Integer.MAX_VALUE, Long.MAX_VALUE, Long.MIN_VALUE};
    private static final double[] FRACTIONS = {0, 0.5, 1, -1, 2, Double.NaN, Double.NEGATIVE_INFINITY};

    private TestController controller;
    private Vertx vertx;

    @BeforeEach
    void setUp(Vertx vertx) {
        this.vertx = vertx;
        controller = withStream(vertx, 2);
    }

    @AfterEach
    void close() {
        controller.close();
    }

    @Test
    void handlesEmptyRequestForEveryProcedure() {
        assertThat(PROCEDURES).hasSize(70);
        for (MethodDescriptor procedure : PROCEDURES) {
            callAndCheck(procedure, DynamicMessage.getDefaultInstance(procedure.getInputType()));
        }
    }

    @Test
    void handlesRandomRequestsForEveryProcedure() {
        Random random = new Random(20_261);
        for (int round = 0; round < 20; round++) {
            for (MethodDescriptor procedure : PROCEDURES) {
                callAndCheck(procedure, randomMessage(DynamicMessage.newBuilder(procedure.getInputType()), random));
            }
        }
        assertThat(createScope(controller, SCOPE)).isNotEqualTo(CreateScopeStatus.Status.FAILURE);
    }

    @Test
    void returnsUnimplementedForUnknownProcedure() {
        TestController.CallResult<ScopeInfo> result =
                controller.call("noSuchProcedure", ScopeInfo.getDefaultInstance(), ScopeInfo.getDefaultInstance());
        assertThat(result.status()).isEqualTo(GrpcStatus.UNIMPLEMENTED);
    }

    @Test
    void ignoresUnknownFields() {
        ScopeInfo withUnknownField = ScopeInfo.newBuilder()
                .setScope("new")
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(
                                77,
                                UnknownFieldSet.Field.newBuilder()
                                        .addLengthDelimited(ByteString.copyFromUtf8("x"))
                                        .build())
                        .build())
                .build();
        assertThat(createScope(controller, withUnknownField)).isEqualTo(CreateScopeStatus.Status.SUCCESS);
    }

    @Test
    void cancelsOnlyCallWithMalformedRequest() {
        // Field 1 declares a 255-byte string but contains only one byte.
        StreamConfig broken = StreamConfig.newBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(
                                1,
                                UnknownFieldSet.Field.newBuilder()
                                        .addLengthDelimited(ByteString.copyFrom(new byte[] {10, -1, 1, 0}))
                                        .build())
                        .build())
                .build();
        assertThat(controller
                        .call("createStream", broken, CreateScopeStatus.getDefaultInstance())
                        .status())
                .isEqualTo(GrpcStatus.CANCELLED);
        assertStillServes();
    }

    @Test
    void returnsResourceExhaustedAtHeapLimit() {
        try (TestController full = new TestController(vertx, new ControlOptions("127.0.0.1", 0, 1), 1)) {
            full.assertRejected(
                    GrpcStatus.RESOURCE_EXHAUSTED, "createScope", SCOPE, CreateScopeStatus.getDefaultInstance());
        }
    }

    @Test
    void acceptsHostListInAuthorityHeader() throws IOException {
        try (Socket socket = connect()) {
            socket.getOutputStream().write(Http2TestFrames.request("127.0.0.1:1,127.0.0.1:" + controller.port));
            assertThat(Http2TestFrames.firstFrameOfStream(socket, 1)).isEqualTo(Http2TestFrames.HEADERS);
        }
        try (Socket socket = connect()) {
            socket.getOutputStream().write(Http2TestFrames.request("no authority, at all/"));
            assertThat(Http2TestFrames.firstFrameOfStream(socket, 1)).isEqualTo(Http2TestFrames.RST_STREAM);
        }
    }

    private void assertStillServes() {
        assertThat(createScope(controller, SCOPE)).isEqualTo(CreateScopeStatus.Status.SCOPE_EXISTS);
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), controller.port);
        socket.setSoTimeout(HANG_MILLIS);
        return socket;
    }

    private void callAndCheck(MethodDescriptor procedure, Message request) {
        TestController.CallResult<? extends Message> result = controller.call(
                procedure.getName(), request, DynamicMessage.getDefaultInstance(procedure.getOutputType()));
        assertThat(result.status())
                .as("%s(%s): %s", procedure.getName(), request, result.text())
                .isIn(EXPECTED_STATUSES);
        if (result.status() == GrpcStatus.OK) {
            assertThat(result.message()).isNotNull();
        } else {
            assertThat(result.text()).isNotBlank().doesNotContain("Exception", "java.", "io.headrace");
        }
    }

    private static Message randomMessage(Message.Builder message, Random random) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            int count = field.isRepeated() ? random.nextInt(4) : random.nextInt(5) == 0 ? 0 : 1;
            for (int i = 0; i < count; i++) {
                if (field.isRepeated()) {
                    message.addRepeatedField(field, randomValue(message, field, random));
                } else {
                    message.setField(field, randomValue(message, field, random));
                }
            }
        }
        return message.build();
    }

    private static Object randomValue(Message.Builder message, FieldDescriptor field, Random random) {
        long number = NUMBERS[random.nextInt(NUMBERS.length)];
        return switch (field.getJavaType()) {
            case INT -> (int) number;
            case LONG -> number;
            case DOUBLE -> FRACTIONS[random.nextInt(FRACTIONS.length)];
            case BOOLEAN -> random.nextBoolean();
            case STRING -> NAMES.get(random.nextInt(NAMES.size()));
            case ENUM -> field.getEnumType().findValueByNumberCreatingIfUnknown(random.nextInt(5));
            case MESSAGE -> randomMessage(message.newBuilderForField(field), random);
            default -> throw new AssertionError("unsupported field type " + field.getJavaType());
        };
    }
}
