/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.protocol;

import io.headrace.bridge.table.TableSelection;
import io.headrace.bridge.table.WatchRequest;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.FailurePolicy;
import io.headrace.client.NumberedWriter;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.PositionConflictException;
import io.headrace.client.RetryPolicy;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.TableName;
import io.headrace.codecs.name.Names;
import io.headrace.formats.EventJson;
import io.headrace.formats.ExpectedPosition;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReadRequest;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Parses the messages of WebSocket and event bus peers, and creates responses. */
public final class PeerMessage {
    /** The field that identifies one attempt to deliver an event to a group member. */
    public static final String DELIVERY = "delivery";

    private static final String DEAD_LETTER_STREAM = "deadLetterStream";
    private static final String DELAY = "delayMillis";
    private static final Duration MAX_WAIT = Duration.ofDays(1);
    private static final String EVENTS = "events";
    private static final Set<String> BATCH_FIELDS = Set.of(
            "op", "id", "stream", EVENTS, "producer", "sequence", "transaction", "locations", ExpectedPosition.FIELD);
    private static final int MAX_BATCH_EVENTS = 1_000;
    private static final int MAX_ID_LENGTH = 64;
    private static final int MIN_SESSION_SECONDS = 2;
    private static final int MAX_SESSION_SECONDS = 600;
    private static final int MAX_ERROR_LENGTH = 2_000;
    private static final int MIN_LEASE_SECONDS = 10;
    private static final int MAX_LEASE_SECONDS = 600;
    private static final int DEFAULT_LEASE_SECONDS = 30;

    private final JsonBody body;

    /** The operation and event of a binary message. Null for a JSON message, which carries both in its body. */
    private final @Nullable SocketOp binaryOp;

    private final byte @Nullable [] event;

    /** Validated on first use, because sequencing, authorization and handling all need them. */
    private @Nullable SocketOp validOp;

    private @Nullable StreamName validStream;

    // Authorization and publishing both need the events.
    private @Nullable StreamRecord<byte[]> parsedRecord;
    private @Nullable List<StreamRecord<byte[]>> parsedBatch;

    private PeerMessage(JsonBody body, @Nullable SocketOp binaryOp, byte @Nullable [] event) {
        this.body = body;
        this.binaryOp = binaryOp;
        this.event = event;
    }

    public static PeerMessage parse(String text) {
        return new PeerMessage(JsonBody.parse(text), null, null);
    }

    /** Wraps the fields of an event bus request, whose address takes the place of the operation. */
    public static PeerMessage of(JsonBody body) {
        return new PeerMessage(body, null, null);
    }

    /** Parses a message of the binary protocol; see {@link SocketFormat}. */
    public static PeerMessage parse(Buffer bytes) {
        if (bytes.length() < SocketFormat.HEADER_BYTES) {
            throw ProblemException.badRequest(
                    "message must be at least " + SocketFormat.HEADER_BYTES + " bytes, got " + bytes.length());
        }
        if (bytes.getUnsignedByte(0) != SocketFormat.VERSION) {
            throw ProblemException.badRequest(
                    "protocol version must be " + SocketFormat.VERSION + ", got " + bytes.getUnsignedByte(0));
        }
        SocketOp op = SocketOp.forCode(bytes.getUnsignedByte(1));
        if (op == null) {
            throw ProblemException.badField("op", "code " + bytes.getUnsignedByte(1) + " is unknown");
        }
        long fields = bytes.getUnsignedInt(2);
        if (fields > bytes.length() - SocketFormat.HEADER_BYTES) {
            throw ProblemException.badRequest(
                    "fields of " + fields + " bytes do not fit in a message of " + bytes.length() + " bytes");
        }
        int end = SocketFormat.HEADER_BYTES + (int) fields;
        JsonBody body = JsonBody.parse(bytes.getString(SocketFormat.HEADER_BYTES, end, StandardCharsets.UTF_8.name()));
        return new PeerMessage(body, op, bytes.getBytes(end, bytes.length()));
    }

    /** Returns the peer's correlation ID, or an empty string if it is absent. */
    public String id() {
        String id = body.textOr("id", "");
        if (id.length() > MAX_ID_LENGTH) {
            throw ProblemException.badField(
                    "id", "must be at most " + MAX_ID_LENGTH + " characters, got " + id.length());
        }
        return id;
    }

    public SocketOp op() {
        if (validOp == null) {
            validOp = parseOp();
        }
        return validOp;
    }

    private SocketOp parseOp() {
        SocketOp op = binaryOp;
        if (op != null) {
            if (body.has("op") || body.has(EventJson.TEXT) || body.has(EventJson.BASE64)) {
                throw ProblemException.badRequest("binary message must not contain the fields op, text or base64");
            }
            if (op != SocketOp.PUBLISH && event != null && event.length > 0) {
                throw ProblemException.badRequest(op.text() + " message must not contain an event");
            }
        } else {
            String name = body.text("op");
            if (name.equals("acknowledge")) {
                throw body.badField(
                        "op", "acknowledge belongs to protocol version 1; send ack with delivery and cumulative");
            }
            op = SocketOp.forName(name);
            if (op == null) {
                throw ProblemException.badField("op", "must be one of " + SocketOp.names() + ", got \"" + name + "\"");
            }
        }
        body.allowOnly(op.fields());
        return op;
    }

    public StreamName stream() {
        if (validStream == null) {
            validStream = stream("stream", body.text("stream"));
        }
        return validStream;
    }

    private static StreamName stream(String field, String name) {
        try {
            return StreamName.of(name);
        } catch (IllegalArgumentException e) {
            throw ProblemException.badField(field, "is invalid: " + e.getMessage());
        }
    }

    /** Returns the event to publish. */
    public StreamRecord<byte[]> record() {
        if (parsedRecord == null) {
            parsedRecord = EventJson.parse(body, event);
        }
        return parsedRecord;
    }

    public boolean isBatch() {
        return body.has(EVENTS);
    }

    /** Returns the events of a batch. */
    public List<StreamRecord<byte[]>> records() {
        if (parsedBatch == null) {
            parsedBatch = parseBatch();
        }
        return parsedBatch;
    }

    private List<StreamRecord<byte[]>> parseBatch() {
        List<JsonBody> envelopes = body.allowOnly(BATCH_FIELDS).objects(EVENTS);
        if (event != null && event.length > 0) {
            throw body.badField(EVENTS, "cannot be combined with a binary payload");
        }
        if (envelopes.isEmpty() || envelopes.size() > MAX_BATCH_EVENTS) {
            throw body.badField(EVENTS, "must have 1 to " + MAX_BATCH_EVENTS + " elements, got " + envelopes.size());
        }
        return envelopes.stream().map(EventJson::parseEnvelope).toList();
    }

    public boolean hasExpectedPosition() {
        return body.has(ExpectedPosition.FIELD);
    }

    public ExpectedPosition expectedPosition() {
        if (hasProducer() || body.has("transaction") || wantsLocations()) {
            throw body.badField(ExpectedPosition.FIELD, "cannot be combined with producer, transaction or locations");
        }
        return ExpectedPosition.parse(stream(), body.text(ExpectedPosition.FIELD));
    }

    public boolean hasProducer() {
        boolean isPresent = body.has("producer");
        if (isPresent != body.has("sequence")) {
            throw ProblemException.badField("sequence", "and producer must be specified together");
        }
        return isPresent;
    }

    public String producer() {
        return body.text("producer");
    }

    public long sequence() {
        return body.number("sequence", 1, NumberedWriter.MAX_SEQUENCE);
    }

    public boolean hasTransaction() {
        boolean isPresent = body.has("transaction");
        if (isPresent && (body.has("stream") || body.has("producer"))) {
            throw ProblemException.badField("transaction", "cannot be combined with stream or producer");
        }
        return isPresent;
    }

    public UUID transaction() {
        String text = body.text("transaction");
        try {
            UUID id = UUID.fromString(text);
            if (id.toString().equals(text)) {
                return id;
            }
        } catch (IllegalArgumentException e) {
            // Rejected below.
        }
        throw ProblemException.badField("transaction", "is not a valid ID; use the ID from the \"begun\" response");
    }

    /** Returns the access token or ticket, which must not be logged. */
    public String token() {
        return body.text("token");
    }

    public Duration lease() {
        return Duration.ofSeconds(
                body.has("lease") ? body.number("lease", MIN_LEASE_SECONDS, MAX_LEASE_SECONDS) : DEFAULT_LEASE_SECONDS);
    }

    /** Returns the options of a subscription. */
    public ReadRequest readRequest() {
        return ReadRequest.parse(stream(), body, "latest");
    }

    public TableName table() {
        try {
            return TableName.of(body.text("table"));
        } catch (IllegalArgumentException e) {
            throw ProblemException.badField("table", "is invalid: " + e.getMessage());
        }
    }

    public TableSelection tableSelection() {
        return TableSelection.parse(body);
    }

    public WatchRequest watchRequest() {
        return WatchRequest.of(table(), tableSelection(), body.textOr(EventJson.POSITION, ""));
    }

    public long permits() {
        return body.number("permits", 0, Integer.MAX_VALUE);
    }

    /** Returns the scoped name of the reader group. */
    public StreamName group() {
        return stream("group", body.text("group"));
    }

    /** Returns the reader name, or null if it is absent. */
    @Nullable
    public String reader() {
        String name = body.has("reader") ? body.text("reader") : null;
        if (name != null && !Names.isUserName(name)) {
            throw body.badField("reader", "is invalid: " + Names.describeRule(Names.MAX_USER_NAME));
        }
        return name;
    }

    /** Returns the streams to create the group with, or an empty list if the group must already exist. */
    public List<StreamName> streams() {
        SortedSet<String> names = body.texts("streams");
        return names.stream().map(name -> stream("streams", name)).toList();
    }

    /** Returns whether a group that this request creates starts after the existing events. */
    public boolean startsAtTail() {
        String from = body.textOr(ReadRequest.FROM, "earliest");
        if (!from.equals("earliest") && !from.equals("latest")) {
            throw body.badField(ReadRequest.FROM, "must be earliest or latest, got \"" + from + "\"");
        }
        return from.equals("latest");
    }

    /** Returns the options of a group member. */
    public ConsumerOptions consumerOptions() {
        ConsumerOptions options = ConsumerOptions.defaults().withFailurePolicy(failurePolicy());
        if (body.has("sessionTimeout")) {
            options = options.withSessionTimeout(
                    Duration.ofSeconds(body.number("sessionTimeout", MIN_SESSION_SECONDS, MAX_SESSION_SECONDS)));
        }
        if (body.has("ackTimeout")) {
            options = options.withAckTimeout(Duration.ofSeconds(body.number("ackTimeout", 1, MAX_WAIT.toSeconds())));
        }
        if (body.has("keyOrder")) {
            options = options.withKeyOrder(body.flag("keyOrder"));
        }
        return body.has("maxAttempts")
                ? options.withRetry(RetryPolicy.attempts((int) body.number("maxAttempts", 1, Integer.MAX_VALUE)))
                : options;
    }

    private FailurePolicy failurePolicy() {
        String name = body.textOr("onFailure", "fail");
        FailurePolicy policy = switch (name) {
            case "fail" -> FailurePolicy.fail();
            case "skip" -> FailurePolicy.skip();
            case "deadLetter" -> FailurePolicy.deadLetter(stream(DEAD_LETTER_STREAM, body.text(DEAD_LETTER_STREAM)));
            default ->
                throw ProblemException.badField("onFailure", "must be fail, skip or deadLetter, got \"" + name + "\"");
        };
        if (body.has(DEAD_LETTER_STREAM) && !(policy instanceof FailurePolicy.SendToDeadLetters)) {
            throw ProblemException.badField(DEAD_LETTER_STREAM, "requires onFailure to be deadLetter");
        }
        return policy;
    }

    /** Returns the ID of the delivery that a group member answers. */
    public String delivery() {
        return body.text(DELIVERY);
    }

    /** Returns why a group member could not process an event, shortened to the length that a dead letter stores. */
    public Rejection rejection() {
        String error = body.textOr("error", "rejected by the reader");
        boolean isPermanent = body.flag("permanent");
        if (isPermanent && body.has(DELAY)) {
            throw body.badField(DELAY, "cannot be combined with permanent");
        }
        return new Rejection(
                error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH)),
                isPermanent,
                body.has(DELAY) ? body.number(DELAY, 0, MAX_WAIT.toMillis()) : Rejection.DEFAULT_DELAY);
    }

    /** Returns whether an acknowledgement also covers the earlier deliveries. */
    public boolean isCumulative() {
        return body.flag("cumulative");
    }

    /** Returns whether a publisher has asked for the location of each event. */
    public boolean wantsLocations() {
        return body.flag("locations");
    }

    /** Returns whether a subscriber has asked for one message with a position for each event. */
    public boolean wantsEventPositions() {
        String mode = body.textOr("positions", "batch");
        if (!mode.equals("batch") && !mode.equals("event")) {
            throw body.badField("positions", "must be batch or event, got \"" + mode + "\"");
        }
        return mode.equals("event");
    }

    public static JsonObject response(String op, String id) {
        return new JsonObject().put("op", op).put("id", id);
    }

    public static JsonObject errorResponse(String id, ProblemException problem) {
        JsonObject error = response("error", id).put("status", problem.status());
        if (problem.field() != null) {
            error.put("field", problem.field());
        }
        return error.put("detail", problem.getMessage());
    }

    /** Creates an error response that includes the last stored sequence number. */
    public static JsonObject errorResponse(String id, OutOfSequenceException cause) {
        return response("error", id)
                .put("status", 409)
                .put("field", "sequence")
                .put("last", cause.last())
                .put("detail", cause.getMessage());
    }

    /** Creates an error response that includes the end of the stream. */
    public static JsonObject errorResponse(String id, PositionConflictException cause) {
        return response("error", id)
                .put("status", 409)
                .put("field", ExpectedPosition.FIELD)
                .mergeIn(ExpectedPosition.toJson(cause.actual()))
                .put("detail", cause.getMessage());
    }
}
