/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.server.cluster.EventClient.ReadResult;
import io.reactivex.rxjava3.core.Flowable;
import java.util.List;

/**
 * Creates, fills, scales, reads, truncates and deletes streams, with new connections in every round. It writes enough to
 * keep the caches full, while the amount of live data stays constant.
 */
final class StreamChurnWorkload extends Workload {
    private static final String SCOPE = "churn";
    /** A stream lives for this many rounds, so that it reaches long-term storage before it is read. */
    private static final int LIVE_STREAMS = 5;

    private static final int EVENTS_PER_EPOCH = 100;
    private static final String PADDING = "x".repeat(8 << 10);
    private static final long PAUSE_MILLIS = 3_000;

    private final ObservedCluster cluster;
    private final EventClient subscriber;

    StreamChurnWorkload(ObservedCluster cluster, EventClient subscriber) {
        super("streams", 2, 1);
        this.cluster = cluster;
        this.subscriber = subscriber;
    }

    @Override
    void start() {
        run(() -> {
            for (int round = 0; !isStopped(); round++) {
                try (HeadraceClient client = cluster.connect()) {
                    fill(client, stream(round));
                    if (round >= LIVE_STREAMS) {
                        readAndDelete(client, stream(round - LIVE_STREAMS));
                    }
                }
                recordSuccess();
                throttle(PAUSE_MILLIS);
            }
        });
    }

    private static StreamName stream(int round) {
        return new StreamName(SCOPE, "stream-" + round);
    }

    private static void fill(HeadraceClient client, StreamName stream) {
        Administration admin = client.administration();
        admin.createScope(SCOPE).ignoreElement().blockingAwait();
        admin.createStream(stream, StreamConfiguration.fixed(2)).ignoreElement().blockingAwait();
        write(client, stream, 0);
        admin.updateStream(stream, StreamConfiguration.fixed(3)).blockingAwait();
        write(client, stream, EVENTS_PER_EPOCH);
    }

    private static void write(HeadraceClient client, StreamName stream, int first) {
        client.writer(stream, Serializers.utf8())
                .writeAll(
                        Flowable.range(first, EVENTS_PER_EPOCH)
                                .map(number -> number % 10 + ":" + number / 10 + ":" + PADDING),
                        event -> event.substring(0, 1))
                .blockingAwait();
    }

    private void readAndDelete(HeadraceClient client, StreamName stream) throws Exception {
        int written = 2 * EVENTS_PER_EPOCH;
        for (ReadResult result : List.of(ReadResult.of(client, stream), subscriber.read(stream, written))) {
            assertThat(result.error()).as("error reading %s", stream).isEmpty();
            assertThat(result.events().size()).as("events in %s", stream).isEqualTo(written);
            result.events().forEach(new EventWorkload.OrderChecker()::next);
        }
        Administration admin = client.administration();
        admin.tail(stream).flatMapCompletable(admin::truncate).blockingAwait();
        admin.sealStream(stream).blockingAwait();
        admin.deleteStream(stream).ignoreElement().blockingAwait();
    }

    /** Each stream has already been verified before its deletion. */
    @Override
    void check() {}
}
