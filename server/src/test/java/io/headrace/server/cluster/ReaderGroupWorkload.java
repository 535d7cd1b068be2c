/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.Delivery;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroups;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.disposables.CompositeDisposable;
import java.time.Duration;

/** Verifies that a reader group reads each event exactly once and in key order, regardless of segment assignment. */
final class ReaderGroupWorkload extends Workload {
    private static final int READERS = 2;

    private final HeadraceClient client;
    private final StreamName stream;
    private final EventWorkload events;
    private final EventWorkload.OrderChecker order = new EventWorkload.OrderChecker();
    private final CompositeDisposable subscriptions = new CompositeDisposable();

    ReaderGroupWorkload(HeadraceClient client, StreamName stream, EventWorkload events) {
        super("group", 500, READERS);
        this.client = client;
        this.stream = stream;
        this.events = events;
    }

    @Override
    void start() {
        ReaderGroups groups = client.readerGroups(stream.scope());
        groups.create("group", ReaderGroupConfiguration.of(stream))
                .ignoreElement()
                .blockingAwait();
        ReaderGroup group = groups.group("group");
        for (int i = 0; i < READERS; i++) {
            subscriptions.add(group.reader("reader-" + i, Serializers.utf8())
                    // An expired session would legitimately redeliver events.
                    .with(ConsumerOptions.defaults().withSessionTimeout(Duration.ofHours(1)))
                    .deliveries()
                    .doOnNext(Delivery::ack)
                    .map(Delivery::event)
                    .subscribe(
                            event -> {
                                order.next(event.value());
                                recordSuccess();
                            },
                            this::recordFatalError,
                            () -> recordFatalError(new AssertionError("reader completed unexpectedly"))));
        }
    }

    @Override
    void check() throws InterruptedException {
        eventually(
                "the group has no unread events",
                () -> {
                    assertNoFatalError();
                    return events.written() - order.count();
                },
                unread -> unread <= 0);
        assertNoFatalError();
        subscriptions.dispose();
    }
}
