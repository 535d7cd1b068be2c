/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A blocking adapter for a client other than the reactive one. One thread may write while another reads. */
interface EventClient extends AutoCloseable {
    /** The events read, and the error that ended the read (empty on success). */
    record ReadResult(List<String> events, String error) {
        /** Reads a whole stream with the reactive client. A read that hangs fails the test. */
        static ReadResult of(HeadraceClient client, StreamName stream) {
            List<String> events = new ArrayList<>();
            try {
                client.administration()
                        .tail(stream)
                        .flatMapPublisher(tail -> client.reader(stream, Serializers.utf8())
                                .until(tail)
                                .events())
                        .doOnNext(event -> events.add(event.value()))
                        .timeout(6, TimeUnit.MINUTES)
                        .ignoreElements()
                        .blockingAwait();
                return new ReadResult(events, "");
            } catch (HeadraceException e) {
                return new ReadResult(events, e.toString());
            }
        }
    }

    String name();

    /** Writes an event exactly once, and returns when it is acknowledged. Always called with the same stream. */
    void write(StreamName stream, String key, String event) throws Exception;

    /** Reads from the beginning until {@code count} events have arrived or an error occurs. */
    ReadResult read(StreamName stream, int count) throws Exception;

    @Override
    void close();
}
