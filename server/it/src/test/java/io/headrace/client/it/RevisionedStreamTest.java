/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.NotFoundException;
import io.headrace.client.Revision;
import io.headrace.client.RevisionedStream;
import io.headrace.client.RevisionedStream.Entry;
import io.headrace.client.Serializer;
import io.headrace.client.Serializers;
import io.headrace.client.StateModel;
import io.headrace.client.StateSynchronizer;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.headrace.client.internal.revision.SharedState;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.grpc.client.GrpcClient;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class RevisionedStreamTest extends ClientTest {

    @Test
    void requiresLatestRevisionForConditionalWrite() {
        RevisionedStream<String> log = log("a");
        Revision start = log.oldest().blockingGet();
        assertThat(log.latest().blockingGet()).isEqualTo(start);
        Revision first = log.writeIf(start, "1").blockingGet();
        assertThat(first).isEqualTo(log.latest().blockingGet()).isGreaterThan(start);
        assertThat(log.writeIf(start, "2").isEmpty().blockingGet()).isTrue();
        log.write("3").blockingAwait();
        assertThat(log.writeIf(first, "4").isEmpty().blockingGet()).isTrue();
        Revision third = log.latest().blockingGet();
        Revision last = log.writeIf(third, "").blockingGet();
        assertThat(entries(log, start))
                .extracting(entry -> entry.value() + "@" + entry.revision())
                .containsExactly("1@" + first, "3@" + third, "@" + last);
        assertThat(entries(log, Revision.parse(third.toString())))
                .extracting(Entry::value)
                .containsExactly("");
        assertThat(entries(log, last)).isEmpty();
    }

    @Test
    void readsInPagesAndFailsOnTruncatedRevision() {
        RevisionedStream<String> log = log("a");
        Revision start = log.oldest().blockingGet();
        String filler = "x".repeat(50_000);
        Flowable.range(0, 20).concatMapCompletable(i -> log.write(i + filler)).blockingAwait();
        List<Entry<String>> all = log.read(start).rebatchRequests(1).toList().blockingGet();
        assertThat(all)
                .extracting(Entry::value)
                .containsExactlyElementsOf(
                        IntStream.range(0, 20).mapToObj(i -> i + filler).toList());
        Revision middle = all.get(9).revision();
        log.truncate(middle).blockingAwait();
        log.truncate(all.get(3).revision()).blockingAwait();
        assertThat(log.oldest().blockingGet()).isEqualTo(middle);
        assertThatThrownBy(() -> entries(log, start)).isInstanceOf(TruncatedException.class);
        assertThat(entries(log, middle)).hasSize(10);
    }

    @Test
    void comparesAndSetsMark() {
        RevisionedStream<String> log = log("a");
        Revision start = log.oldest().blockingGet();
        Revision first = log.writeIf(start, "1").blockingGet();
        assertThat(log.mark().isEmpty().blockingGet()).isTrue();
        assertThat(moveMark(log, Optional.of(start), Optional.of(first))).isFalse();
        assertThat(moveMark(log, Optional.empty(), Optional.of(first))).isTrue();
        assertThat(moveMark(log, Optional.empty(), Optional.of(start))).isFalse();
        assertThat(log.mark().blockingGet()).isEqualTo(first);
        assertThat(moveMark(log, Optional.of(first), Optional.empty())).isTrue();
        assertThat(log.mark().isEmpty().blockingGet()).isTrue();
    }

    @Test
    void ordersConcurrentUpdatesConsistently() {
        StreamName stream = stream("a", 1);
        StateSynchronizer<List<String>, String> first = client.synchronizer(stream, new WordListModel());
        StateSynchronizer<List<String>, String> second = client.synchronizer(stream, new WordListModel());
        assertThatThrownBy(() -> first.fetch().blockingGet()).isInstanceOf(NotFoundException.class);
        assertThat(first.initialize(List.of()).blockingGet()).isTrue();
        assertThat(second.initialize(List.of("late")).blockingGet()).isFalse();
        Completable.mergeArray(appendWords(first, "a"), appendWords(second, "b"), appendWords(first, "c"))
                .blockingAwait();
        List<String> state = first.fetch().blockingGet();
        assertThat(second.fetch().blockingGet()).isEqualTo(state).hasSize(60).doesNotHaveDuplicates();
        // Each change was computed from the immediately preceding state.
        for (int i = 0; i < state.size(); i++) {
            assertThat(state.get(i)).endsWith("#" + i);
        }
    }

    @Test
    void restoresStateFromSnapshotAfterCompaction() {
        StreamName stream = stream("a", 1);
        RevisionedStream<String> log = client.revisionedStream(stream, Serializers.utf8());
        StateSynchronizer<List<String>, String> writer = client.synchronizer(stream, new WordListModel());
        StateSynchronizer<List<String>, String> slow = client.synchronizer(stream, new WordListModel());
        writer.initialize(List.of("0")).ignoreElement().blockingAwait();
        assertThat(slow.fetch().blockingGet()).containsExactly("0");
        for (int i = 1; i <= 3; i++) {
            writer.append(List.of(Integer.toString(i))).blockingAwait();
            writer.compact().blockingAwait();
        }
        writer.append(List.of("4", "5")).blockingAwait();
        assertThat(log.oldest().blockingGet().offset()).isPositive();
        assertThat(log.mark().blockingGet()).isGreaterThan(log.oldest().blockingGet());
        List<String> all = List.of("0", "1", "2", "3", "4", "5");
        assertThat(slow.fetch().blockingGet()).isEqualTo(all);
        assertThat(writer.fetch().blockingGet()).isEqualTo(all);
        assertThat(client.synchronizer(stream, new WordListModel()).fetch().blockingGet())
                .isEqualTo(all);
    }

    /** A reader group member may access the local state at any time. */
    @Test
    void keepsLocalStateWhileLoadingSnapshot() {
        StreamName stream = stream("a", 1);
        StateSynchronizer<List<String>, String> writer = client.synchronizer(stream, new WordListModel());
        writer.initialize(List.of("0")).ignoreElement().blockingAwait();
        AtomicReference<@Nullable SharedState<List<String>, String>> slow = new AtomicReference<>();
        List<String> observed = new CopyOnWriteArrayList<>();
        StateModel<List<String>, String> model = new WordListModel() {
            @Override
            public Serializer<List<String>> states() {
                SharedState<List<String>, String> reading = slow.get();
                if (reading != null) {
                    observed.addAll(reading.current());
                }
                return super.states();
            }
        };
        ClientLoopGroup loops = ClientLoopGroup.start(1);
        ClientLoop loop = loops.all().get(0);
        SharedState<List<String>, String> shared = new SharedState<>(
                LoopResources.create(
                        loop,
                        GrpcClient.client(loops.vertx()),
                        loops.vertx().createNetClient(),
                        ClientOptions.of(server.controller())),
                stream,
                model);
        assertThat(loop.single(shared::fetch).blockingGet()).containsExactly("0");
        slow.set(shared);
        for (int i = 1; i <= 3; i++) {
            writer.append(List.of(Integer.toString(i))).blockingAwait();
            writer.compact().blockingAwait();
        }
        assertThat(loop.single(shared::fetch).blockingGet()).containsExactly("0", "1", "2", "3");
        assertThat(observed).containsExactly("0");
        loops.close().toCompletionStage().toCompletableFuture().join();
    }

    @Test
    void rejectsRevisionFromDeletedStream() {
        StreamName stream = stream("a", 1);
        RevisionedStream<String> deleted = client.revisionedStream(stream, Serializers.utf8());
        Revision old = deleted.write("old").andThen(deleted.latest()).blockingGet();
        admin.sealStream(stream).blockingAwait();
        admin.deleteStream(stream).ignoreElement().blockingAwait();
        RevisionedStream<String> log = client.revisionedStream(stream("a", 1), Serializers.utf8());
        log.write("new").blockingAwait();

        for (Completable call : List.of(
                log.truncate(old),
                log.writeIf(old, "more").ignoreElement(),
                log.read(old).ignoreElements(),
                log.compareAndSetMark(Optional.empty(), Optional.of(old)).ignoreElement())) {
            assertThatThrownBy(call::blockingAwait).isInstanceOf(NotFoundException.class);
        }
        assertThat(log.oldest()
                        .flatMapPublisher(log::read)
                        .map(RevisionedStream.Entry::value)
                        .toList()
                        .blockingGet())
                .containsExactly("new");
    }

    @Test
    void recoversAfterStreamIsRecreated() {
        StreamName stream = stream("a", 1);
        RevisionedStream<String> log = client.revisionedStream(stream, Serializers.utf8());
        StateSynchronizer<List<String>, String> words = client.synchronizer(stream, new WordListModel());
        words.initialize(List.of("old")).ignoreElement().blockingAwait();
        assertThat(words.fetch().blockingGet()).containsExactly("old");
        assertThat(log.latest().blockingGet().offset()).isPositive();
        admin.sealStream(stream).blockingAwait();
        admin.deleteStream(stream).ignoreElement().blockingAwait();
        stream("a", 1);
        assertThatThrownBy(() -> log.latest().blockingGet()).isInstanceOf(NotFoundException.class);
        assertThat(log.latest().blockingGet().offset()).isZero();
        assertThatThrownBy(() -> words.fetch().blockingGet()).isInstanceOf(NotFoundException.class);
        assertThat(words.initialize(List.of("new")).blockingGet()).isTrue();
        assertThat(words.update(state -> List.of("after " + state)).blockingGet())
                .containsExactly("new", "after [new]");
    }

    private RevisionedStream<String> log(String name) {
        return client.revisionedStream(stream(name, 1), Serializers.utf8());
    }

    private static boolean moveMark(RevisionedStream<String> log, Optional<Revision> from, Optional<Revision> to) {
        return log.compareAndSetMark(from, to).blockingGet();
    }

    private static List<Entry<String>> entries(RevisionedStream<String> log, Revision from) {
        return log.read(from).toList().blockingGet();
    }

    private static Completable appendWords(StateSynchronizer<List<String>, String> words, String prefix) {
        return Flowable.range(0, 20)
                .concatMapSingle(i -> words.update(state -> List.of(prefix + i + "#" + state.size())))
                .ignoreElements();
    }

    /** Models an append-only list of words. */
    private static class WordListModel implements StateModel<List<String>, String> {
        @Override
        public List<String> apply(List<String> state, String change) {
            List<String> next = new ArrayList<>(state);
            next.add(change);
            return List.copyOf(next);
        }

        @Override
        public Serializer<List<String>> states() {
            return new Serializer<>() {
                @Override
                public byte[] serialize(List<String> event) {
                    return Serializers.utf8().serialize(String.join(",", event));
                }

                @Override
                public List<String> deserialize(ByteBuffer bytes) {
                    String text = Serializers.utf8().deserialize(bytes);
                    return text.isEmpty() ? List.of() : List.of(text.split(","));
                }
            };
        }

        @Override
        public Serializer<String> changes() {
            return Serializers.utf8();
        }
    }
}
