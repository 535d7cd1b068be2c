/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.server.StoredText;
import io.headrace.server.cluster.EventClient.ReadResult;
import io.headrace.server.cluster.FaultType.Steps;
import io.reactivex.rxjava3.core.Flowable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.hadoop.fs.Path;

/**
 * Streams whose events exist only in long-term storage. Damaging their chunks exceeds the replication factor, so every client
 * must report an error, and return only correct events before it.
 */
final class ColdStreamFixture {
    private static final int FIRST = 100;
    private static final int DAMAGED = 150;
    private static final int END = 200;

    private final ObservedCluster cluster;
    private final HeadraceClient client;
    private final List<EventClient> readers;
    private final Deque<StreamName> unused = new ArrayDeque<>();
    private final Map<StreamName, Path> chunks = new HashMap<>();

    ColdStreamFixture(ObservedCluster cluster, HeadraceClient client, List<EventClient> readers) {
        this.cluster = cluster;
        this.client = client;
        this.readers = readers;
    }

    /** Writes the streams, waits for their chunks, and clears the node caches. */
    void create(int count) throws Exception {
        if (count == 0) {
            return;
        }
        var administration = client.administration();
        administration.createScope("cold").ignoreElement().blockingAwait();
        for (int i = 0; i < count; i++) {
            StreamName stream = new StreamName("cold", "stream" + i);
            administration
                    .createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES))
                    .ignoreElement()
                    .blockingAwait();
            EventWriter<String> writer = client.writer(stream, Serializers.utf8());
            Flowable.fromIterable(events(stream))
                    .flatMapSingle(event -> writer.write("key", event))
                    .ignoreElements()
                    .blockingAwait();
            administration.sealStream(stream).blockingAwait();
            unused.add(stream);
        }
        eventually("all events are in chunks", () -> cluster.health().isLogEmpty() && findChunks());
        cluster.failOverAfter(() -> {});
    }

    private boolean findChunks() throws IOException {
        chunks.clear();
        for (Path file : cluster.storage().list("segments-*/*")) {
            byte[] content = cluster.storage().read(file);
            unused.stream()
                    .filter(stream -> position(stream, content) >= 0)
                    .forEach(stream -> chunks.put(stream, file));
        }
        return chunks.size() == unused.size();
    }

    private static String event(StreamName stream, int number) {
        // The padding makes the flush too large to be stored inline.
        return number + " of " + stream + ".".repeat(number == DAMAGED ? 16 << 10 : 1);
    }

    private static List<String> events(StreamName stream) {
        return IntStream.range(FIRST, END)
                .mapToObj(number -> event(stream, number))
                .toList();
    }

    private static int position(StreamName stream, byte[] chunk) {
        return StoredText.position(chunk, event(stream, DAMAGED));
    }

    Steps damageNext(FileDamage damage) {
        StreamName stream = unused.remove();
        Path chunk = Objects.requireNonNull(chunks.get(stream));
        return new Steps(
                () -> cluster.storage().damage(chunk, damage, content -> position(stream, content)),
                () -> assertReported(stream),
                () -> client.administration()
                        .deleteStream(stream)
                        .ignoreElement()
                        .blockingAwait());
    }

    private void assertReported(StreamName stream) throws Exception {
        assertFailed("reactive", stream, ReadResult.of(client, stream));
        for (EventClient reader : readers) {
            assertFailed(reader.name(), stream, reader.read(stream, END - FIRST));
        }
        cluster.health().awaitProblem("data_damaged");
    }

    private static void assertFailed(String reader, StreamName stream, ReadResult result) {
        for (int i = 0; i < result.events().size(); i++) {
            assertThat(result.events().get(i))
                    .as("event read by the %s client", reader)
                    .isEqualTo(event(stream, FIRST + i));
        }
        assertThat(result.error())
                .as("error reported by the %s client", reader)
                .contains("damaged data:", stream.toString());
    }
}
