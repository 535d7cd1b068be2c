/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.publish.GatewayPublisher;
import io.headrace.bridge.publish.PublishResult;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.formats.EventLineReader;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.ProblemException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Publishes each non-blank line of a request body as an event. */
final class NdjsonPublisher {
    /** Number of lines published per batch. Short lines need far more memory as events than in the body. */
    static final int LINES_PER_BATCH = 1_000;

    /** Validation yields the event loop after this many bytes, or {@link #LINES_PER_BATCH} lines. */
    private static final int BYTES_PER_SLICE = 64 << 10;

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

    /** Stores the events of one request. */
    interface BatchTarget {
        /** Stores a batch that {@code index} events of the request precede. */
        Future<PublishResult> publish(int index, List<StreamRecord<byte[]>> batch);
    }

    private final BatchTarget target;
    private final RecordParser parser;
    private final EventLineReader lines;
    private final Promise<PublishResult> done = Promise.promise();

    /** The next line to publish, or null at the end. */
    private byte @Nullable [] line;

    /** The number of the first line that needs a stream of records, or 0. */
    private long firstWithMetadata;

    /** The leading events that are durable. */
    private PublishResult stored = PublishResult.EMPTY;

    private NdjsonPublisher(BatchTarget target, RecordParser parser, byte[] body) {
        this.target = target;
        this.parser = parser;
        this.lines = EventLineReader.of(body);
        this.line = next(lines);
    }

    /**
     * Publishes all lines, or none if any line is invalid. Completes once all are durable.
     *
     * @param yielding runs a task once the event loop has served its other connections
     */
    static Future<PublishResult> publish(
            GatewayPublisher publisher,
            StreamName stream,
            StreamCreator creator,
            BatchTarget target,
            RecordParser parser,
            byte[] body,
            Executor yielding) {
        NdjsonPublisher publishing = new NdjsonPublisher(target, parser, body);
        Promise<Long> validated = Promise.promise();
        publishing.validate(EventLineReader.of(body), yielding, validated);
        return validated
                .future()
                .compose(line -> checkFormat(publisher, stream, creator, line))
                .compose(checked -> {
                    publishing.publishBatch();
                    return publishing.done.future();
                });
    }

    /** Parses the remaining lines in slices, and completes the promise with {@link #firstWithMetadata}. */
    private void validate(EventLineReader remaining, Executor yielding, Promise<Long> validated) {
        long bytes = 0;
        for (int count = 0; count < LINES_PER_BATCH && bytes < BYTES_PER_SLICE; count++) {
            byte[] next = next(remaining);
            if (next == null) {
                validated.complete(firstWithMetadata);
                return;
            }
            bytes += next.length;
            try {
                StreamRecord<byte[]> record = parseLine(parser, next, remaining);
                if (firstWithMetadata == 0
                        && (record.isTombstone()
                                || record.timestamp().isPresent()
                                || !record.headers().isEmpty())) {
                    firstWithMetadata = remaining.lineNumber();
                }
            } catch (RuntimeException e) {
                validated.fail(e);
                return;
            }
        }
        yielding.execute(() -> validate(remaining, yielding, validated));
    }

    /**
     * Checks the format in advance, because the writer would store the lines before the rejected one.
     *
     * @param line the number of a line that needs a stream of records, or 0
     */
    private static Future<?> checkFormat(
            GatewayPublisher publisher, StreamName stream, StreamCreator creator, long line) {
        return line == 0
                ? Future.succeededFuture()
                : publisher.formatForWrite(stream, creator).map(format -> {
                    if (format != StreamFormat.RECORDS) {
                        throw ProblemException.badRequest("line " + line
                                + " has a timestamp, headers or a null value, which require the format RECORDS, but stream "
                                + stream + " has the format " + format + "; no events were stored");
                    }
                    return format;
                });
    }

    /** Parses a body whose lines must be stored atomically, and therefore in one batch. */
    static List<StreamRecord<byte[]>> parseBatch(RecordParser parser, byte[] body) {
        List<StreamRecord<byte[]>> batch = new ArrayList<>();
        EventLineReader lines = EventLineReader.of(body);
        for (byte[] line = next(lines); line != null; line = next(lines)) {
            if (batch.size() == LINES_PER_BATCH) {
                throw new ProblemException(
                        413, "a request with an expected position must have at most " + LINES_PER_BATCH + " events");
            }
            batch.add(parseLine(parser, line, lines));
        }
        return batch;
    }

    private static StreamRecord<byte[]> parseLine(RecordParser parser, byte[] line, EventLineReader lines) {
        try {
            return parser.parse(line);
        } catch (IllegalArgumentException e) {
            throw ProblemException.badRequest(
                    "line " + lines.lineNumber() + " " + e.getMessage() + "; no events were stored");
        }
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
        List<StreamRecord<byte[]>> batch = new ArrayList<>();
        for (byte[] next = line; next != null && batch.size() < LINES_PER_BATCH; next = line) {
            try {
                batch.add(parser.parse(next));
            } catch (ProblemException denied) {
                // The line was accepted before, so the caller's permission has ended since.
                done.fail(withStoredCount(denied));
                return;
            }
            line = next(lines);
        }
        if (batch.isEmpty()) {
            done.complete(stored);
            return;
        }
        Future.succeededFuture(batch)
                .compose(events -> target.publish(stored.events(), events))
                .onComplete(
                        result -> {
                            stored = stored.followedBy(result);
                            publishBatch();
                        },
                        cause -> done.fail(withStoredCount(cause)));
    }

    private Throwable withStoredCount(Throwable cause) {
        return stored.events() > 0 && HttpErrorMapper.map(cause) instanceof ProblemException problem
                ? new ProblemException(
                        problem.status(),
                        problem.getMessage() + "; the first " + stored.events()
                                + " events were stored, but later ones may not have been")
                : cause;
    }
}
