/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.StreamName;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.EventLines;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Publishes each non-blank line of a request body as an event. */
final class LinesPublishing {
    /** Number of lines published per batch. Short lines need far more memory as events than in the body. */
    static final int LINES_AT_A_TIME = 1_000;

    /** Extracts the routing key from an event. */
    interface Keys {
        /**
         * Returns the routing key, or null if events are published without keys.
         *
         * @throws IllegalArgumentException if a required key is missing; the message is meant to follow a subject such
         *     as "line 5"
         */
        @Nullable
        String of(byte[] event);
    }

    private final Publisher publisher;
    private final StreamName stream;
    private final Keys keys;
    private final EventLines lines;
    private final Promise<Integer> done = Promise.promise();

    /** The next line to publish, or null at the end. */
    private byte @Nullable [] line;

    /** Number of leading events that are durable. */
    private int stored;

    private LinesPublishing(Publisher publisher, StreamName stream, Keys keys, byte[] body) {
        this.publisher = publisher;
        this.stream = stream;
        this.keys = keys;
        this.lines = EventLines.of(body);
        this.line = next(lines);
    }

    /**
     * Publishes all lines, or none if any line lacks its routing key. Completes with the event count once all are
     * durable.
     */
    static Future<Integer> publish(Publisher publisher, StreamName stream, Keys keys, byte[] body) {
        EventLines lines = EventLines.of(body);
        for (byte[] line = next(lines); line != null; line = next(lines)) {
            try {
                var unused = keys.of(line);
            } catch (IllegalArgumentException e) {
                throw ProblemException.badRequest(
                        "line " + lines.number() + " " + e.getMessage() + "; no events were stored");
            }
        }
        LinesPublishing publishing = new LinesPublishing(publisher, stream, keys, body);
        publishing.publishSome();
        return publishing.done.future();
    }

    private static byte @Nullable [] next(EventLines lines) {
        try {
            return lines.nextFilled();
        } catch (IOException e) {
            throw new UncheckedIOException("failed to read the in-memory body", e);
        }
    }

    /** Publishes the next batch of lines, and continues once it is durable. */
    private void publishSome() {
        List<Future<Void>> writes = new ArrayList<>();
        for (byte[] next = line; next != null && writes.size() < LINES_AT_A_TIME; next = line) {
            writes.add(publisher.publish(stream, keys.of(next), next));
            line = next(lines);
        }
        Future.join(writes).onComplete(ended -> {
            stored += (int) writes.stream().takeWhile(Future::succeeded).count();
            if (ended.failed()) {
                done.fail(explained(ended.cause()));
            } else if (line == null) {
                done.complete(stored);
            } else {
                publishSome();
            }
        });
    }

    private Throwable explained(Throwable cause) {
        return stored > 0 && Failures.of(cause) instanceof ProblemException problem
                ? new ProblemException(
                        problem.status(),
                        problem.getMessage() + "; the first " + stored
                                + " events were stored, but later ones may not have been")
                : cause;
    }
}
