/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.DeadLetter;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.Header;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.reactivex.rxjava3.core.Flowable;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class DeadLetterCommandsTest extends CommandTest {
    private static final Instant TIME = Instant.parse("2026-01-31T12:00:00Z");
    private static final Header TRACE = Header.of("trace", "abc");

    private final String orders = scope + "/orders";
    private final String failed = scope + "/failed";
    private HeadraceClient client;

    @BeforeEach
    void createStreams() {
        ok("scope create " + scope);
        ok("stream create " + orders + " --format records");
        ok("stream create " + failed + " --format records --segments 2");
        ok("reader-group create " + scope + "/g " + orders);
        client = HeadraceClient.connect(server.controller());
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    private void writeLetters(String origin, String... values) {

        client.writer(StreamName.of(failed), Serializers.utf8())
                .writeAll(Flowable.fromArray(values)
                        .map(value -> StreamRecord.of(value)
                                .withKey("k")
                                .withTimestamp(TIME)
                                .withHeaders(new DeadLetter(
                                                new EventPointer(origin + "/0.#epoch.0", value.charAt(0), 9),
                                                scope + "/g",
                                                3,
                                                "no\nstock",
                                                TIME)
                                        .headers())
                                .withHeader(TRACE)))
                .blockingAwait();
    }

    private List<Event<String>> read(String name) {
        StreamName stream = StreamName.of(name);
        return client.reader(stream, Serializers.utf8())
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .toList()
                .blockingGet();
    }

    private int pending() {
        return ok("dead-letter list -o json " + failed).jsonLines().size();
    }

    @Test
    void replaysEachLetterOnceWithItsMetadata() {
        writeLetters(orders, "1", "2", "3");
        assertThat(ok("dead-letter list " + failed).out()).contains(orders + "/0.#epoch.0:49-9", "no stock");
        assertThat(ok("dead-letter replay --limit 1 " + failed).out()).contains("replayed 1 event", "at the limit");
        ok("stream scale " + failed + " --segments 3");
        writeLetters(orders, "4");
        assertThat(pending()).isEqualTo(3);
        assertThat(ok("dead-letter replay " + failed).out()).contains("replayed 3 events");
        assertThat(pending()).isZero();
        assertThat(ok("dead-letter replay " + failed).out()).contains("replayed 0 events");
        assertThat(read(orders)).isEmpty();
        assertThat(consume("g"))
                .allSatisfy(event -> {
                    assertThat(event.key()).contains("k");
                    assertThat(event.timestamp()).contains(TIME);
                    assertThat(event.headers()).containsExactly(TRACE);
                    assertThat(event.pointer())
                            .isEqualTo(new EventPointer(
                                    orders + "/0.#epoch.0", event.value().charAt(0), 9));
                })
                .extracting(Event::value)
                .containsExactly("1", "2", "3", "4");
    }

    @Test
    void stopsAtEventThatCannotBeReplayed() {
        String plain = createStream("plain", 1);
        writeLetters(orders, "1");
        client.writer(StreamName.of(failed), Serializers.utf8())
                .write("k", "stray")
                .ignoreElement()
                .blockingAwait();
        writeLetters("_system/audit", "forged");
        writeLetters(scope + "/gone", "2");
        assertThat(fails("dead-letter replay " + failed)).contains("is not a dead letter", "after 1 letter");
        assertThat(pending()).isEqualTo(3);
        assertThat(fails("dead-letter replay --skip-invalid " + failed))
                .contains("could not be replayed to reader group " + scope + "/g", "does not read " + scope + "/gone");
        assertThat(fails("dead-letter replay --to " + scope + "/typo " + failed))
                .contains(scope + "/typo");
        assertThat(run("dead-letter replay --to " + failed + " " + failed).err())
                .contains("into their own stream");
        ok("dead-letter replay --to " + plain + " " + failed);
        assertThat(consume("g")).extracting(Event::value).containsExactly("1");
        assertThat(read(plain)).extracting(Event::value).containsExactly("2");
    }

    @Test
    void replaysTruncatedSealedAndRecreatedStream() {
        ok("dead-letter replay " + failed);
        writeLetters(orders, "deleted");
        ok("stream scale " + failed + " --segments 1");
        ok("stream truncate " + failed + " --before latest");
        writeLetters(orders, "1");
        ok("stream seal " + failed);
        assertThat(pending()).isEqualTo(1);
        ok("dead-letter replay " + failed);
        assertThat(pending()).isZero();
        assertThat(consume("g", 1)).extracting(Event::value).containsExactly("1");
        ok("stream delete " + failed);
        ok("stream create " + failed + " --format records");
        writeLetters(orders, "2");
        ok("dead-letter replay " + failed);
        assertThat(consume("g")).extracting(Event::value).containsExactly("2");
    }

    @Test
    void replaysRepeatedLetterOnceAndOnlyToItsGroup() {
        writeLetters(orders, "1", "2", "1");
        assertThat(ok("dead-letter replay " + failed).out()).contains("replayed 2 events", "skipped 1");
        ok("reader-group create " + scope + "/healthy " + orders);
        assertThat(consume("healthy")).isEmpty();
        assertThat(consume("g")).extracting(Event::value).containsExactly("1", "2");
    }

    @Test
    void skipsCopyThatOlderVersionReplayedForAnotherGroup() {
        ok("reader-group create " + scope + "/healthy " + orders);
        client.writer(StreamName.of(orders), Serializers.utf8())
                .write(StreamRecord.of("1")
                        .withHeader(Header.of(DeadLetter.REPLAY_HEADER, orders + " " + scope + "/g")))
                .blockingGet();

        assertThat(consume("healthy")).isEmpty();
        assertThat(consume("g")).hasSize(1);
    }

    @Test
    void continuesIfReplayedLetterHasBeenDeleted() {
        writeLetters(orders, "1");
        ok("dead-letter replay " + failed);
        ok("stream truncate " + failed + " --before latest");
        writeLetters(orders, "2");
        ok("dead-letter replay " + failed);

        assertThat(consume("g")).extracting(Event::value).containsExactly("2");
    }

    /** Seals the origin, and returns all events that the group receives. */
    private List<Event<String>> consume(String group) {
        ok("stream seal " + orders);
        return consume(group, Integer.MAX_VALUE);
    }

    private List<Event<String>> consume(String group, int count) {
        return client.readerGroups(scope)
                .group(group)
                .reader("r", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .take(count)
                .toList()
                .blockingGet();
    }

    @Test
    void replaysAndDiscardsSingleLetters() {
        writeLetters(orders, "1", "2", "3");
        List<Event<String>> letters = read(failed);

        ok("dead-letter replay --letter " + letters.get(2).pointer() + " " + failed);
        ok("dead-letter discard " + failed + " " + letters.get(1).pointer());

        assertThat(fails("dead-letter discard " + failed + " " + letters.get(2).pointer()))
                .contains("not a pending dead letter");
        assertThat(pending()).isOne();
        ok("dead-letter replay " + failed);
        assertThat(consume("g")).extracting(Event::value).containsExactly("1", "3");
    }
}
