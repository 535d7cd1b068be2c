/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.EventConsumer;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroups;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.testkit.runner.TestTier;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs a group of hundreds of members, with default options, on three replicas of its state. */
@Tag("long")
@Tag("scaled")
final class LargeGroupTest extends ClientTest {
    private static final int MEMBERS = TestTier.size(200, 500);
    private static final int EVENTS = 10 * MEMBERS;

    @Test
    void givesEachMemberOneSegmentAndHandlesAllEvents() {
        StreamName stream = stream("a", MEMBERS);
        Set<String> handled = ConcurrentHashMap.newKeySet();
        try (HeadraceClient members =
                HeadraceClient.connect(ClientOptions.of(server.controller()).withLoops(3))) {
            ReaderGroups groups = members.readerGroups(stream.scope());
            groups.create("g", ReaderGroupConfiguration.of(stream))
                    .ignoreElement()
                    .blockingAwait();
            ReaderGroup group = groups.group("g");
            List<EventConsumer> consumers = IntStream.range(0, MEMBERS)
                    .mapToObj(i -> group.reader("m" + i, Serializers.utf8())
                            .handle(event -> Completable.fromAction(() -> handled.add(event.value()))))
                    .toList();
            group.changes()
                    .takeUntil(LargeGroupTest::isBalanced)
                    .ignoreElements()
                    .blockingAwait();

            client.writer(stream, Serializers.utf8())
                    .writeAll(Flowable.range(0, EVENTS).map(String::valueOf), key -> key)
                    .blockingAwait();
            eventually(() -> handled.size() == EVENTS);
            group.checkpoint("all").ignoreElement().blockingAwait();
            Completable.merge(consumers.stream().map(EventConsumer::close).toList())
                    .blockingAwait();

            assertThat(group.readers().blockingGet()).isEmpty();
            assertThat(group.lag().blockingGet().get(stream.toString()).bytes()).isZero();
        }
    }

    private static boolean isBalanced(ReaderGroupDescription group) {
        return group.members().stream()
                        .filter(member -> member.offsets().size() == 1)
                        .count()
                == MEMBERS;
    }
}
