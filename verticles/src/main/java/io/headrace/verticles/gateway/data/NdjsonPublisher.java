/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.StreamName;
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

    /** Extracts the routing key from an event. */
    interface KeyExtractor {
        /**
         * Returns the routing key, or null if events are published without keys.
         *
         * @throws IllegalArgumentException if a required key is missing; the message is meant to follow a subject such
         *     as "line 5"
         */
        @Nullable
        String extract(byte[] event);
    }

    private final GatewayPublisher publisher;
    private final StreamName stream;
    private final KeyExtractor keyExtractor;
    private final EventLineReader lines;
    private final Promise<Integer> done = Promise.promise();

    /** The next line to publish, or null at the end. */
    private byte @Nullable [] line;

    /** Number of leading events that are durable. */
    private int stored;

    private NdjsonPublisher(GatewayPublisher publisher, StreamName stream, KeyExtractor keyExtractor, byte[] body) {
        this.publisher = publisher;
        this.stream = stream;
        this.keyExtractor = keyExtractor;
        this.lines = EventLineReader.of(body);
        this.line = next(lines);
    }

    /**
     * Publishes all lines, or none if any line lacks its routing key. Completes with the event count once all are
     * durable.
     */
    static Future<Integer> publish(
            GatewayPublisher publisher, StreamName stream, KeyExtractor keyExtractor, byte[] body) {
        EventLineReader lines = EventLineReader.of(body);
        for (byte[] line = next(lines); line != null; line = next(lines)) {
            try {
                var unused = keyExtractor.extract(line);
            } catch (IllegalArgumentException e) {
                throw ProblemException.badRequest(
                        "line " + lines.lineNumber() + " " + e.getMessage() + "; no events were stored");
            }
        }
        NdjsonPublisher publishing = new NdjsonPublisher(publisher, stream, keyExtractor, body);
        publishing.publishBatch();
        return publishing.done.future();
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
        List<Future<Void>> writes = new ArrayList<>();
        for (byte[] next = line; next != null && writes.size() < LINES_PER_BATCH; next = line) {
            writes.add(publisher.publish(stream, keyExtractor.extract(next), next));
            line = next(lines);
        }
        Future.join(writes).onComplete(result -> {
            stored += (int) writes.stream().takeWhile(Future::succeeded).count();
            if (result.failed()) {
                done.fail(withStoredCount(result.cause()));
            } else if (line == null) {
                done.complete(stored);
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
