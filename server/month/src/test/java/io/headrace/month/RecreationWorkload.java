/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.testkit.process.ClientProgram;
import io.reactivex.rxjava3.core.Flowable;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/** Deletes a stream every night, and usually recreates it, while one group keeps running and another runs on some days. */
final class RecreationWorkload {
    private static final String SCOPE = "recreated";
    private static final StreamName DAILY = new StreamName(SCOPE, "daily");

    /** Keeps the groups alive while the other stream does not exist. */
    private static final StreamName STEADY = new StreamName(SCOPE, "steady");

    private static final int EVENTS_PER_DAY = 10;

    private final HeadraceClient client;
    private final Random random;
    private final ReactiveGroupMember running;
    private final ReactiveGroupMember occasional;

    /** Whether the occasional group has missed events since its last run. */
    private boolean hasMissedEvents;

    private boolean exists = true;

    RecreationWorkload(HeadraceClient client, Random random) {
        this.client = client;
        this.random = random;
        client.administration().createScope(SCOPE).blockingGet();
        create(DAILY);
        create(STEADY);
        running = member("running");
        occasional = member("occasional");
        running.resume();
    }

    private void create(StreamName stream) {
        client.administration()
                .createStream(stream, StreamConfiguration.fixed(1 + random.nextInt(3)))
                .blockingGet();
    }

    private ReactiveGroupMember member(String group) {
        client.readerGroups(SCOPE)
                .create(group, ReaderGroupConfiguration.of(DAILY, STEADY))
                .blockingGet();
        return new ReactiveGroupMember(
                client.readerGroups(SCOPE), group, ReaderGroupConfiguration.Retention.BY_CHECKPOINT);
    }

    void playNight(int day) {
        if (!exists) {
            create(DAILY);
        }
        List<String> events = IntStream.range(0, EVENTS_PER_DAY)
                .mapToObj(number -> day + "-" + number)
                .toList();
        EventWriter<String> writer = client.writer(DAILY, Serializers.utf8());
        writer.writeAll(Flowable.fromIterable(events), event -> event)
                .andThen(writer.close())
                .blockingAwait();
        assertThat(receive(running, events.size())).containsExactlyInAnyOrderElementsOf(events);
        if (random.nextBoolean()) {
            runOccasionalGroup(events);
        } else {
            hasMissedEvents = true;
        }
        eventually(
                "the running group stores its progress",
                () -> client.readerGroups(SCOPE)
                                .group("running")
                                .lag()
                                .blockingGet()
                                .get(DAILY.toString())
                                .bytes()
                        == 0);
        client.administration().sealStream(DAILY).blockingAwait();
        client.administration().deleteStream(DAILY).blockingGet();
        exists = random.nextBoolean();
        if (exists) {
            create(DAILY);
        }
    }

    private void runOccasionalGroup(List<String> events) {
        if (hasMissedEvents) {
            occasional.resume();
            assertThat(receive(occasional, 1)).containsExactly(ClientProgram.DATA_LOSS);
            hasMissedEvents = false;
        }
        occasional.resume();
        assertThat(receive(occasional, events.size())).containsExactlyInAnyOrderElementsOf(events);
        occasional.pause();
    }

    private static List<String> receive(ReactiveGroupMember member, int count) {
        List<String> received = new ArrayList<>();
        eventually(count + " events of the recreated stream", () -> {
            received.addAll(member.poll());
            return received.size() >= count || received.contains(ClientProgram.DATA_LOSS);
        });
        return received;
    }

    void finish() {
        running.pause();
    }
}
