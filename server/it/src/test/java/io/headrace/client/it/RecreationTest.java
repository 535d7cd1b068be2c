/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ByteStreamWriter;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.EventReader;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.NumberedWriter;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.ReaderOptions;
import io.headrace.client.RecreatedException;
import io.headrace.client.Revision;
import io.headrace.client.RevisionedStream;
import io.headrace.client.SealedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.Transaction;
import io.headrace.client.TruncatedException;
import io.headrace.client.WriterOptions;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.client.admin.StreamLag;
import io.headrace.client.admin.StreamLag.Deleted;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how each API behaves once its stream is deleted, recreated, or recreated and sealed. */
@Tag("long")
final class RecreationTest extends GroupTestBase {
    enum Fate {
        DELETED,
        RECREATED,
        RECREATED_AND_SEALED
    }

    /** A recreated stream receives the events 100 and 101. */
    private void replace(StreamName stream, Fate fate) {
        admin.sealStream(stream).blockingAwait();
        admin.deleteStream(stream).ignoreElement().blockingAwait();
        if (fate != Fate.DELETED) {
            write(stream(stream.name(), 1), 100, 2);
        }
        if (fate == Fate.RECREATED_AND_SEALED) {
            admin.sealStream(stream).blockingAwait();
        }
    }

    private static Optional<Throwable> failureOf(Completable call) {
        return Optional.ofNullable(call.timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .materialize()
                .blockingGet()
                .getError());
    }

    /** Returns calls that depend on the stream as it is now. */
    private Map<String, Completable> callsOn(HeadraceClient user, StreamName stream) {
        EventReader<String> reader = user.reader(stream, Serializers.utf8());
        StreamCut head = admin.head(stream).blockingGet();
        long segment = head.offsets().firstKey();
        EventWriter<String> writer = user.writer(stream, Serializers.utf8());
        writer.write("k", "old").ignoreElement().blockingAwait();
        Event<String> event = reader.events().blockingFirst();
        Map<String, Completable> calls = new LinkedHashMap<>();
        calls.put("write", writer.write("k", "stale").ignoreElement());
        calls.put("read from a cut", reader.from(ReadFrom.cut(head)).events().ignoreElements());
        calls.put(
                "read from a position",
                reader.from(new ReadFrom.At(event.position())).events().ignoreElements());
        calls.put(
                "read after a finished segment",
                reader.from(ReadFrom.cut(new StreamCut(stream, Map.of(segment, StreamCut.END_OF_SEGMENT))))
                        .events()
                        .ignoreElements());
        calls.put(
                "read, skipping truncated data",
                reader.with(ReaderOptions.defaults().withSkipTruncated(true))
                        .from(ReadFrom.cut(head))
                        .events()
                        .ignoreElements());
        ByteStreamWriter bytes = user.byteWriter(stream);
        bytes.write(ByteBuffer.allocate(8)).andThen(bytes.flush()).blockingAwait();
        calls.put("byte write", bytes.write(ByteBuffer.allocate(8)).andThen(bytes.flush()));
        calls.put("ranges", reader.from(ReadFrom.cut(head)).ranges().ignoreElements());
        calls.put(
                "successors", user.administration().successors(stream, segment).ignoreElement());
        calls.put(
                "numbered write",
                numbered(user, stream, "next").write(2, "stale").ignoreElement());
        calls.put(
                "numbered duplicate",
                numbered(user, stream, "duplicate").write(1, "old").ignoreElement());
        calls.put("last sequence number", numbered(user, stream, "last").last().ignoreElement());
        return calls;
    }

    private static NumberedWriter<String> numbered(HeadraceClient user, StreamName stream, String producer) {
        NumberedWriter<String> writer =
                user.numberedWriter(stream, producer, Serializers.utf8(), WriterOptions.defaults());
        writer.write(1, "old").ignoreElement().blockingAwait();
        return writer;
    }

    @ParameterizedTest
    @CsvSource({
        "DELETED, true",
        "RECREATED, true",
        "RECREATED_AND_SEALED, true",
        "DELETED, false",
        "RECREATED, false",
        "RECREATED_AND_SEALED, false"
    })
    void failsReadersAndWritersOfDeletedStream(Fate fate, boolean serverHasIds) {
        StreamName stream = stream("a", 1);
        try (FaultyControllerProxy proxy =
                        FaultyControllerProxy.withoutMethod(server.controller(), "getStreamIdentity");
                HeadraceClient user = HeadraceClient.connect(serverHasIds ? server.controller() : proxy.address())) {
            assertThat(user.administration().identity(stream).blockingGet().id().isPresent())
                    .isEqualTo(serverHasIds);
            Map<String, Completable> calls = callsOn(user, stream);
            replace(stream, fate);
            calls.forEach((name, call) -> assertThat(failureOf(call))
                    .as(name)
                    .get()
                    .isExactlyInstanceOf(fate == Fate.DELETED ? NotFoundException.class : RecreatedException.class)
                    .asString()
                    .contains("stream " + stream));
        }
        if (fate != Fate.DELETED) {
            assertThat(readAll(stream)).containsExactly(event(100), event(101));
        }
    }

    /** These APIs name a segment directly, so they need no lookup to avoid the new stream. */
    @ParameterizedTest
    @EnumSource
    void rejectsPointersRevisionsAndTransactionsOfDeletedStream(Fate fate) {
        StreamName stream = stream("a", 1);
        RevisionedStream<String> log = client.revisionedStream(stream, Serializers.utf8());
        Revision oldest = log.oldest().blockingGet();
        log.write("old").blockingAwait();
        EventReader<String> reader = client.reader(stream, Serializers.utf8());
        EventPointer pointer = reader.events().blockingFirst().pointer();
        Transaction<String> transaction =
                client.writer(stream, Serializers.utf8()).begin().blockingGet();
        transaction.write("stale").ignoreElement().blockingAwait();
        replace(stream, fate);

        assertThat(failureOf(reader.fetch(pointer).ignoreElement())).containsInstanceOf(NotFoundException.class);
        assertThat(failureOf(log.read(oldest).ignoreElements())).containsInstanceOf(NotFoundException.class);
        assertThat(failureOf(log.writeIf(oldest, "stale").ignoreElement()))
                .containsInstanceOf(
                        fate == Fate.RECREATED_AND_SEALED ? SealedException.class : NotFoundException.class);
        assertThat(failureOf(transaction.commit())).containsInstanceOf(HeadraceException.class);
        if (fate != Fate.DELETED) {
            assertThat(readAll(stream)).containsExactly(event(100), event(101));
        }
    }

    @Test
    void identityChangesOnlyOnRecreation() {
        StreamName stream = stream("a", 2);
        StreamIdentity first = admin.identity(stream).blockingGet();
        scale(stream, new KeyRange(0, 0.3), new KeyRange(0.3, 1));
        StreamCut tail = admin.tail(stream).blockingGet();
        admin.truncate(tail).blockingAwait();
        assertThat(admin.identity(stream).blockingGet()).isEqualTo(first);
        replace(stream, Fate.RECREATED);
        StreamIdentity second = admin.identity(stream).blockingGet();
        assertThat(second.id()).isPresent().isNotEqualTo(first.id());
        assertThat(tail.offsets().keySet()).allMatch(second::isFormerSegment).noneMatch(first::isFormerSegment);

        TableName table = new TableName(scope, "t");
        Completable create =
                admin.createTable(table, TableConfiguration.of(2, 1, 0)).ignoreElement();
        StreamIdentity original = create.andThen(admin.identity(table)).blockingGet();
        admin.deleteTable(table).ignoreElement().blockingAwait();
        assertThat(failureOf(admin.identity(table).ignoreElement())).containsInstanceOf(NotFoundException.class);
        assertThat(create.andThen(admin.identity(table)).blockingGet().id())
                .isPresent()
                .isNotEqualTo(original.id());
    }

    private static StreamLag lag(ReaderGroup group, StreamName stream) {
        return Objects.requireNonNull(group.lag().blockingGet().get(stream.toString()));
    }

    private static void leave(ReaderGroup group, TestSubscriber<String> reader) {
        reader.cancel();
        await(group.readers(), Set::isEmpty);
    }

    @ParameterizedTest
    @EnumSource
    void groupReportsUnreadStreamOnceAndContinues(Fate fate) {
        StreamName stream = stream("a", 2);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        write(stream, 0, 3);
        replace(stream, fate);
        assertThat(lag(group, stream).deleted())
                .isEqualTo(fate == Fate.DELETED ? Deleted.STREAM : Deleted.FORMER_STREAM);
        read(group, "r")
                .awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                .assertFailure(fate == Fate.DELETED ? NotFoundException.class : TruncatedException.class);
        if (fate != Fate.DELETED) {
            TestSubscriber<String> next = read(group, "s");
            awaitTotal(2, next);
            next.assertValues(event(100), event(101));
        }
    }

    /** The group's later checkpoints no longer mention the finished stream. */
    @ParameterizedTest
    @EnumSource
    void groupDetectsFinishedStreamAfterProgressOnOthers(Fate fate) {
        StreamName stream = stream("a", 1);
        StreamName other = stream("b", 1);
        createGroup("g", fastConfig(stream).withStream(other, Bounds.NONE));
        ReaderGroup group = groups.group("g");
        write(stream, 0, 1);
        admin.sealStream(stream).blockingAwait();
        TestSubscriber<String> first = read(group, "r");
        await(
                group.describe().map(ReaderGroupDescription::confirmedCuts),
                cuts -> !cuts.containsKey(stream.toString()));
        leave(group, first);
        assertThat(lag(group, stream)).isEqualTo(new StreamLag(List.of(), Deleted.NOTHING, Optional.empty()));

        replace(stream, fate);
        assertThat(lag(group, stream).deleted())
                .isEqualTo(fate == Fate.DELETED ? Deleted.STREAM : Deleted.FORMER_STREAM);
        write(other, 50, 1);
        List<String> expected = fate == Fate.DELETED ? List.of(event(50)) : List.of(event(50), event(100), event(101));
        TestSubscriber<String> second = read(group, "s");
        awaitTotal(expected.size(), second);
        assertThat(second.values()).containsExactlyInAnyOrderElementsOf(expected);

        if (fate == Fate.RECREATED_AND_SEALED) {
            await(
                    group.describe().map(ReaderGroupDescription::confirmedCuts),
                    cuts -> !cuts.containsKey(stream.toString()));
            leave(group, second);
            assertThat(lag(group, stream).bytes())
                    .as("the new stream is not read twice")
                    .isZero();
        }
    }
}
