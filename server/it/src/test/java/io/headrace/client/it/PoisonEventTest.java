/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ConflictException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.DeadLetter;
import io.headrace.client.Event;
import io.headrace.client.FailurePolicy;
import io.headrace.client.GroupReader;
import io.headrace.client.Header;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.ProcessingException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.RetryPolicy;
import io.headrace.client.Serializer;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.server.SubscriberAwaiter;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.observers.TestObserver;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests events and handlers that could bypass the failure policy and block a group permanently. */
@Tag("long")
final class PoisonEventTest extends GroupTestBase {

    private StreamName input;
    private StreamName dead;
    private ConsumerOptions options;

    @BeforeEach
    void createStreams() {
        input = records("input", 1);
        dead = records("dead", 1);
        options = ConsumerOptions.defaults()
                .withRetry(RetryPolicy.attempts(1))
                .withFailurePolicy(FailurePolicy.deadLetter(dead));
        createGroup("g", ReaderGroupConfiguration.of(input));
    }

    private void writeAndSeal(List<StreamRecord<String>> records) {
        client.writer(input, Serializers.utf8())
                .writeAll(Flowable.fromIterable(records))
                .andThen(admin.sealStream(input))
                .blockingAwait();
    }

    private GroupReader<String> reader() {
        return groups.group("g").reader("r", Serializers.utf8()).with(options);
    }

    private static TestObserver<Void> run(Completable consumer) {
        return consumer.test().awaitDone(HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void deadLettersEventWhoseResultCannotBeStored() {
        writeAndSeal(List.of(StreamRecord.of("large"), StreamRecord.of("header"), StreamRecord.of("good")));
        StreamName output = stream("output", 1);

        run(reader().transform(
                                output,
                                Serializers.utf8(),
                                event -> Flowable.just(
                                        switch (event.value()) {
                                            case "large" -> StreamRecord.of("x".repeat(9 << 20));
                                            case "header" ->
                                                StreamRecord.of("x").withHeader(Header.of("h", "v"));
                                            default -> StreamRecord.of(event.value());
                                        }))
                        .completion())
                .assertComplete();

        assertThat(readAll(dead)).containsExactly("large", "header");
        assertThat(client.reader(output, Serializers.utf8())
                        .events()
                        .blockingFirst()
                        .value())
                .isEqualTo("good");
    }

    @Test
    void deadLettersEventOnWhichHandlerOrSerializerThrowsAnError() {
        writeAndSeal(List.of(StreamRecord.of("serializer"), StreamRecord.of("handler")));
        Serializer<String> failing = new Serializer<>() {
            @Override
            public byte[] serialize(String event) {
                return Serializers.utf8().serialize(event);
            }

            @Override
            public String deserialize(ByteBuffer bytes) {
                String value = Serializers.utf8().deserialize(bytes);
                if (value.equals("serializer")) {
                    throw new StackOverflowError();
                }
                return value;
            }
        };

        run(groups.group("g")
                        .reader("r", failing)
                        .with(options)
                        .handle(event -> Completable.fromAction(() -> {
                            throw new NoClassDefFoundError("example/Missing");
                        }))
                        .completion())
                .assertComplete();

        assertThat(readAll(dead)).containsExactly("serializer", "handler");
    }

    @Test
    void omitsOriginalHeadersThatLeaveNoRoomForDescription() {
        writeAndSeal(List.of(
                StreamRecord.of("full").withKey("k").withHeaders(Collections.nCopies(1_022, Header.of("h", "v")))));

        run(reader().handle(event -> Completable.error(new IllegalStateException()))
                        .completion())
                .assertComplete();

        Event<String> letter = client.reader(dead, Serializers.utf8()).events().blockingFirst();
        assertThat(letter.key()).contains("k");
        assertThat(letter.header("h")).isEmpty();
        assertThat(DeadLetter.of(letter).orElseThrow().error()).contains("original headers were omitted");
    }

    /** Each call blocks until the member's session has expired, so without the error the group would never advance. */
    @Test
    void failsIfHandlerRepeatedlyBlocksEventLoopOnOneEvent() {
        writeAndSeal(List.of(StreamRecord.of("slow")));
        options = options.withSessionTimeout(Duration.ofSeconds(2));
        try (HeadraceClient observer = HeadraceClient.connect(server.controller())) {
            Completable expiry = observer.readerGroups(scope)
                    .group("g")
                    .removeExpiredReaders()
                    .repeat()
                    .takeUntil(removed -> !removed.isEmpty())
                    .ignoreElements();
            run(reader().handle(event -> Completable.fromAction(() -> run(expiry)))
                            .completion())
                    .assertError(error -> error instanceof ProcessingException
                            && error.toString().contains("blocked the event loop"));
        }
    }

    @Test
    void rejectsOutputThatGroupReads() {
        run(reader().transform(input, Serializers.utf8(), event -> Flowable.empty())
                        .completion())
                .assertError(ConflictException.class);
    }

    @Test
    void namesGroupThatIsDeletedUnderConsumer() {
        write(input, 0, 1);
        TestSubscriber<String> reading = SubscriberAwaiter.await(read(groups.group("g"), "r"), 1);
        groups.delete("g").ignoreElement().blockingAwait();
        reading.awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                .assertError(error -> error instanceof NotFoundException
                        && error.toString().contains("reader group " + scope + "/g does not exist"));
    }
}
