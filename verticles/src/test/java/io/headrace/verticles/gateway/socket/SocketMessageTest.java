/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.protocol.SocketOp;
import io.headrace.formats.ProblemException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Verifies that arbitrary WebSocket input is either parsed or rejected with an error message. */
public final class SocketMessageTest {
    private static final List<String> MESSAGES = List.of(
            "{\"op\": \"publish\", \"id\": \"p\", \"stream\": \"a/b\", \"key\": \"k\", \"text\": \"t\"}",
            "{\"op\": \"publish\", \"id\": \"p\", \"stream\": \"a/b\", \"base64\": \"AA==\"}",
            "{\"op\": \"subscribe\", \"id\": \"s\", \"stream\": \"a/b\", \"from\": \"position:AAAC\", \"permits\": 10}",
            "{\"op\": \"subscribe\", \"id\": \"s\", \"stream\": \"a/b\", \"from\": \"cut:H4sI\", \"permits\": 10}",
            "{\"op\": \"subscribe\", \"id\": \"s\", \"stream\": \"a/b\", \"from\": \"time:2026-01-31T12:00:00Z\"}",
            "{\"op\": \"permit\", \"id\": \"s\", \"permits\": 10}",
            "{\"op\": \"unsubscribe\", \"id\": \"s\"}",
            "{\"op\": \"publish\", \"id\": \"p\", \"stream\": \"a/b\", \"text\": \"\", \"producer\": \"p\", \"sequence\": 7}",
            "{\"op\": \"producer\", \"id\": \"o\", \"stream\": \"a/b\", \"producer\": \"p\"}",
            "{\"op\": \"begin\", \"id\": \"b\", \"stream\": \"a/b\", \"lease\": 60}",
            "{\"op\": \"publish\", \"transaction\": \"00000001-0000-0000-0000-000000000007\", \"text\": \"\"}",
            "{\"op\": \"commit\", \"id\": \"c\", \"transaction\": \"00000001-0000-0000-0000-000000000007\"}",
            "{\"op\": \"abort\", \"id\": \"c\", \"transaction\": \"00000001-0000-0000-0000-000000000007\"}",
            "{\"op\": \"resume\", \"stream\": \"a/b\", \"transaction\": \"00000001-0000-0000-0000-000000000007\"}",
            "{\"op\": \"status\", \"stream\": \"a/b\", \"transaction\": \"00000001-0000-0000-0000-000000000007\"}",
            "{\"op\": \"join\", \"id\": \"g\", \"group\": \"a/g\", \"reader\": \"r\", \"streams\": [\"a/b\"], \"permits\": 3}",
            "{\"op\": \"join\", \"group\": \"a/g\", \"sessionTimeout\": 30, \"maxAttempts\": 3, \"onFailure\": \"deadLetter\", \"deadLetterStream\": \"a/d\"}",
            "{\"op\": \"ack\", \"id\": \"g\", \"delivery\": \"a-1\"}",
            "{\"op\": \"nack\", \"id\": \"g\", \"delivery\": \"a-1\", \"error\": \"e\"}",
            "{\"op\": \"ping\", \"id\": \"h\"}",
            "{\"op\": \"ack\", \"delivery\": \"a-1\", \"cumulative\": true}");

    private static final String MUTATION_CHARACTERS = "{}[]\":,\\0123456789eE+-.abnrtu\u00e4\ud83d\u0000 ";

    @Test
    void parsesOrRejectsMutatedJsonMessages() {
        Random random = new Random(11);
        int parsed = 0;
        for (int i = 0; i < 10_000; i++) {
            String text = mutate(MESSAGES.get(i % MESSAGES.size()), random);
            try {
                readAllFields(PeerMessage.parse(text));
                parsed++;
            } catch (ProblemException problem) {
                assertThat(problem.status()).as(text).isEqualTo(400);
                assertThat(problem.getMessage()).as(text).isNotEmpty();
            }
        }
        assertThat(parsed).isPositive();
    }

    @Test
    void parsesOrRejectsMutatedBinaryMessages() {
        Random random = new Random(12);
        int parsed = 0;
        for (int i = 0; i < 20_000; i++) {
            byte[] bytes = toBinary(MESSAGES.get(i % MESSAGES.size()));
            for (int remaining = random.nextInt(4); remaining > 0; remaining--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
            }
            Buffer message = Buffer.buffer(Arrays.copyOf(bytes, bytes.length - random.nextInt(3) * random.nextInt(9)));
            try {
                readAllFields(PeerMessage.parse(message));
                parsed++;
            } catch (ProblemException problem) {
                assertThat(problem.status()).isEqualTo(400);
                assertThat(problem.getMessage()).isNotEmpty();
            }
        }
        assertThat(parsed).isGreaterThan(MESSAGES.size());
    }

    /** Converts a JSON message to the binary protocol. */
    private static byte[] toBinary(String text) {
        JsonObject fields = new JsonObject(text);
        SocketOp op = Objects.requireNonNull(SocketOp.forName(fields.getString("op")));
        byte[] event = PeerMessage.parse(text).op() == SocketOp.PUBLISH ? new byte[] {1, 2, 3} : new byte[0];
        List.of("op", "text", "base64").forEach(fields::remove);
        byte[] header = fields.encode().getBytes(StandardCharsets.UTF_8);
        return Buffer.buffer()
                .appendByte((byte) 2)
                .appendByte((byte) op.code())
                .appendInt(header.length)
                .appendBytes(header)
                .appendBytes(event)
                .getBytes();
    }

    @Test
    void rejectsUnpairedSurrogate() {
        String publish = "{\"op\": \"publish\", \"stream\": \"a/b\", \"text\": \"%s\"}";
        assertThat(PeerMessage.parse(publish.formatted("\\ud83d\\ude00"))
                        .record()
                        .value())
                .containsExactly(0xf0, 0x9f, 0x98, 0x80);
        PeerMessage unpaired = PeerMessage.parse(publish.formatted("a\\ud83d"));
        assertThatThrownBy(unpaired::record).hasMessageContaining("unpaired surrogate");
    }

    /** Reads every field. */
    public static void readAllFields(PeerMessage message) {
        message.id();
        switch (message.op()) {
            case PUBLISH -> {
                if (message.isBatch()) {
                    message.records();
                } else {
                    message.record();
                }
                if (message.hasTransaction()) {
                    message.transaction();
                } else {
                    message.stream();
                    if (message.hasProducer()) {
                        message.producer();
                        message.sequence();
                    }
                }
            }
            case WATCH -> message.watchRequest();
            case SUBSCRIBE -> {
                message.readRequest().from();
                message.permits();
            }
            case PERMIT -> message.permits();
            case UNSUBSCRIBE, PING -> {}
            case AUTHENTICATE -> message.token();
            case PRODUCER -> {
                message.stream();
                message.producer();
            }
            case BEGIN -> {
                message.stream();
                message.lease();
            }
            case COMMIT, ABORT -> message.transaction();
            case RESUME, STATUS -> {
                message.stream();
                message.transaction();
            }
            case JOIN -> {
                message.group();
                message.reader();
                message.streams();
                message.consumerOptions();
                message.permits();
            }

            case ACK, RELEASE, EXTEND -> message.delivery();
            case NACK -> {
                message.delivery();
                message.rejection();
            }
        }
    }

    private static String mutate(String text, Random random) {
        StringBuilder out = new StringBuilder(text);
        for (int remaining = random.nextInt(4); remaining > 0 && out.length() > 0; remaining--) {
            int at = random.nextInt(out.length());
            char part = MUTATION_CHARACTERS.charAt(random.nextInt(MUTATION_CHARACTERS.length()));
            switch (random.nextInt(4)) {
                case 0 -> out.setCharAt(at, part);
                case 1 -> out.insert(at, part);
                case 2 -> out.deleteCharAt(at);
                default -> out.setLength(Math.max(1, at));
            }
        }
        return out.toString();
    }
}
