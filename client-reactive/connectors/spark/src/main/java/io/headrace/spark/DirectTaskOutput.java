/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriterOptions;
import io.reactivex.rxjava3.core.Single;
import java.util.Optional;
import java.util.UUID;

/** Writes events without a transaction. They are visible immediately, and a retried task duplicates them. */
final class DirectTaskOutput implements TaskOutput {
    private final EventWriter<byte[]> writer;

    DirectTaskOutput(HeadraceClient client, StreamName stream) {
        // The task keeps writing until it sees an error, and those events must not overtake the failed one.
        this.writer = client.writer(
                stream, Serializers.bytes(), WriterOptions.defaults().withStopOnFailure(true));
    }

    @Override
    public Single<?> write(StreamRecord<byte[]> record) {
        return writer.write(record);
    }

    @Override
    public Optional<UUID> finish() {
        InterruptibleCalls.await(writer.close());
        return Optional.empty();
    }

    @Override
    public void abort() {
        var unused = writer.close().onErrorComplete().subscribe();
    }
}
