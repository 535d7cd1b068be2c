/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.EventPointer;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.EventLineReader;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Publishes each non-blank line of a request body as an event. */
final class NdjsonPublisher {
    /** Number of lines published per batch. Short lines need far more memory as events than in the body. */
    static final int LINES_PER_BATCH = 1_000;

    /** Converts a request body, or one of its lines, to a record. */
    interface RecordParser {
        /**
         * Returns the record to publish.
         *
         * @throws IllegalArgumentException if the input is invalid or lacks a required key; the message is meant to
         *     follow a subject such as "line 5"
         */
        StreamRecord<byte[]> parse(byte[] input);
    }

    /** @param last the pointer of the last event, or null if the body had no events */
    record Published(int events, @Nullable EventPointer last) {}

    private final GatewayPublisher publisher;
    private final StreamName stream;
    private final RecordParser parser;
    private final EventLineReader lines;
    private final Promise<Published> done = Promise.promise();

    /** The next line to publish, or null at the end. */
    private byte @Nullable [] line;

    /** Number of leading events that are durable. */
    private int stored;

    private NdjsonPublisher(GatewayPublisher publisher, StreamName stream, RecordParser parser, byte[] body) {
        this.publisher = publisher;
        this.stream = stream;
        this.parser = parser;
        this.lines = EventLineReader.of(body);
        this.line = next(lines);
    }

    /**
     * Publishes all lines, or none if any line is invalid. Completes once all are durable.
     */
    static Future<Published> publish(GatewayPublisher publisher, StreamName stream, RecordParser parser, byte[] body) {
        EventLineReader lines = EventLineReader.of(body);
        long firstWithMetadata = 0;
        for (byte[] line = next(lines); line != null; line = next(lines)) {
            try {
                StreamRecord<byte[]> record = parser.parse(line);
                if (firstWithMetadata == 0
                        && (record.isTombstone()
                                || record.timestamp().isPresent()
                                || !record.headers().isEmpty())) {
                    firstWithMetadata = lines.lineNumber();
                }
            } catch (IllegalArgumentException e) {
                throw ProblemException.badRequest(
                        "line " + lines.lineNumber() + " " + e.getMessage() + "; no events were stored");
            }
        }
        NdjsonPublisher publishing = new NdjsonPublisher(publisher, stream, parser, body);
        return checkFormat(publisher, stream, firstWithMetadata).compose(checked -> {
            publishing.publishBatch();
            return publishing.done.future();
        });
    }

    /**
     * Checks the format in advance, because the writer would reject only that line and store the others.
     *
     * @param line the number of a line that needs a stream of records, or 0
     */
    private static Future<?> checkFormat(GatewayPublisher publisher, StreamName stream, long line) {
        return line == 0
                ? Future.succeededFuture()
                : publisher.format(stream).map(format -> {
                    if (format != StreamFormat.RECORDS) {
                        throw ProblemException.badRequest("line " + line
                                + " has a timestamp, headers or a null value, which require the format RECORDS, but stream "
                                + stream + " has the format " + format + "; no events were stored");
                    }
                    return format;
                });
    }

    private static byte @Nullable [] next(EventLineReader lines) {
        try {
            return lines.nextNonBlank();
        } catch (IOException e) {
            throw new UncheckedIOException("failed to read the in-memory body", e);
        }
    }

    /** Publishes the next batch of lines, and continues once it is durable. */
    private void publishBatch() {
        List<Future<EventPointer>> writes = new ArrayList<>();
        for (byte[] next = line; next != null && writes.size() < LINES_PER_BATCH; next = line) {
            writes.add(publisher.publish(stream, parser.parse(next)));
            line = next(lines);
        }
        Future.join(writes).onComplete(result -> {
            stored += (int) writes.stream().takeWhile(Future::succeeded).count();
            if (result.failed()) {
                done.fail(withStoredCount(result.cause()));
            } else if (line == null) {
                done.complete(new Published(
                        stored,
                        writes.isEmpty() ? null : writes.get(writes.size() - 1).result()));
            } else {
                publishBatch();
            }
        });
    }

    private Throwable withStoredCount(Throwable cause) {
        return stored > 0 && HttpErrorMapper.map(cause) instanceof ProblemException problem
                ? new ProblemException(
                        problem.status(),
                        problem.getMessage() + "; the first " + stored
                                + " events were stored, but later ones may not have been")
                : cause;
    }
}
