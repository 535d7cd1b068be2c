/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.assertNothingToRead;
import static io.headrace.compatibility.Client.next;
import static io.headrace.compatibility.Client.pollUntilDone;
import static io.headrace.compatibility.Client.sizedEvent;
import static io.headrace.compatibility.SegmentIds.cut;
import static io.headrace.compatibility.SegmentIds.id;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pravega.client.segment.impl.Segment;
import io.pravega.client.stream.Checkpoint;
import io.pravega.client.stream.EventRead;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.ReaderGroup;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.ReinitializationRequiredException;
import io.pravega.client.stream.Stream;
import io.pravega.client.stream.StreamCut;
import io.pravega.client.stream.TruncatedDataException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@DisplayName("Stream cuts and bounded reads")
class CutTest {
    @Case("CUT-01")
    void includesAllAssignedSegmentsInCut(Client client) {
        client.createStream("a", 3);
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertNothingToRead(reader);
        client.checkpoint(group, reader, "c");
        Map<Stream, StreamCut> cuts = group.getStreamCuts();
        assertThat(cuts).containsOnlyKeys(client.scopedStream("a"));
        assertThat(positions(client, cuts))
                .isEqualTo(Map.of(segment(client, 0), 0L, segment(client, 1), 0L, segment(client, 2), 0L));
    }

    @Tag(Server.CLUSTER)
    @Case("CUT-02")
    void updatesCutsAcrossSplitsAndMerges(Client client) {
        client.createStream("a", 1);
        client.write("a", sizedEvent("1", 30));
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader)).isEqualTo(sizedEvent("1", 30));
        assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, 0.5, 1.0)).isTrue();
        advanceToSuccessors(client, group, reader, "c1");
        assertThat(positions(client, group.getStreamCuts()))
                .isEqualTo(Map.of(segment(client, id(1, 1)), 0L, segment(client, id(2, 1)), 0L));
        assertThat(SegmentIds.scale(client, "a", List.of(id(1, 1), id(2, 1)), 0.0, 1.0))
                .isTrue();
        advanceToSuccessors(client, group, reader, "c2");
        assertThat(positions(client, group.getStreamCuts())).isEqualTo(Map.of(segment(client, id(3, 2)), 0L));
    }

    @Case({"CUT-03", "CUT-04"})
    void generatesCutsAtReadOffsets(Client client) throws Exception {
        client.createStream("a", 1);
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        for (int i = 1; i <= 2; i++) {
            client.write("a", sizedEvent("" + i, 30));
            assertThat(next(reader)).isEqualTo(sizedEvent("" + i, 30));
            Map<Stream, StreamCut> cuts = pollUntilDone(reader, group.generateStreamCuts(client.executor()));
            assertThat(positions(client, cuts)).containsExactly(Map.entry(segment(client, 0), i * 30L));
        }
    }

    @Case("CUT-05")
    void generatesCutsAfterScaling(Client client) throws Exception {
        client.createStream("a", 2);
        client.write("a", sizedEvent("1", 30));
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader)).isEqualTo(sizedEvent("1", 30));
        assertThat(SegmentIds.scale(client, "a", List.of(0L, 1L), 0.0, 0.3, 0.6, 1.0))
                .isTrue();
        advanceToSuccessors(client, group, reader, "c");
        Map<Stream, StreamCut> cuts = pollUntilDone(reader, group.generateStreamCuts(client.executor()));
        assertThat(positions(client, cuts))
                .isEqualTo(Map.of(
                        segment(client, id(2, 1)), 0L, segment(client, id(3, 1)), 0L, segment(client, id(4, 1)), 0L));
    }

    @Case("CUT-06")
    void roundTripsCutAsTextAndBytes(Client client) {
        client.createStream("a", 2);
        StreamCut cut = cut(client, "a", Map.of(0L, 60L, 1L, 30L));
        assertThat(StreamCut.from(cut.asText())).isEqualTo(cut);
        assertThat(StreamCut.from(StreamCut.UNBOUNDED.asText())).isEqualTo(StreamCut.UNBOUNDED);
        StreamCut head =
                client.streams().fetchStreamInfo(client.scope(), "a").join().getHeadStreamCut();
        assertThat(StreamCut.from(head.asText())).isEqualTo(head);
        assertThat(StreamCut.fromBytes(head.toBytes())).isEqualTo(head);
    }

    @Case({"CUT-07", "BND-02"})
    void coversStreamWithConsecutiveSlices(Client client) {
        client.createStream("a", 1);
        List<StreamCut> cuts = new ArrayList<>(List.of(StreamCut.UNBOUNDED));
        for (int i = 0; i < 4; i++) {
            client.write("a", sizedEvent(i + ".1", 30), sizedEvent(i + ".2", 30));
            cuts.add(
                    client.streams().fetchStreamInfo(client.scope(), "a").join().getTailStreamCut());
        }
        for (int i = 0; i < 4; i++) {
            client.createGroup("g" + i, boundedConfig(client, cuts.get(i), cuts.get(i + 1)));
            EventStreamReader<String> reader = client.reader("r", "g" + i);
            assertThat(next(reader, 2)).containsExactly(sizedEvent(i + ".1", 30), sizedEvent(i + ".2", 30));
            assertNothingToRead(reader);
        }
        client.createGroup("same", boundedConfig(client, cuts.get(2), cuts.get(2)));
        assertNothingToRead(client.reader("r", "same"));
    }

    @Case("CUT-08")
    void validatesCutsAcrossEpochs(Client client) {
        client.createStream("a", 2);
        assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, 0.25, 0.5)).isTrue();
        assertThat(tryTruncate(client, Map.of(0L, 0L, 1L, 0L))).isTrue();
        assertThat(tryTruncate(client, Map.of(id(2, 1), 0L, 1L, 0L))).isFalse();
        assertThat(tryTruncate(client, Map.of(id(2, 1), 0L, id(3, 1), 0L, 0L, 0L)))
                .isFalse();
        assertThat(tryTruncate(client, Map.of(id(2, 1), 0L, id(3, 1), 0L, 1L, 0L)))
                .isTrue();
    }

    @Case("CUT-09")
    void resetsGroupToSavedCut(Client client) {
        client.createStream("a", 1);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30));
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader)).isEqualTo(sizedEvent("1", 30));
        Map<Stream, StreamCut> saved = Map.of(client.scopedStream("a"), cut(client, "a", Map.of(0L, 30L)));
        assertThat(next(reader)).isEqualTo(sizedEvent("2", 30));
        group.resetReaderGroup(ReaderGroupConfig.builder()
                .disableAutomaticCheckpoints()
                .startFromStreamCuts(saved)
                .build());
        assertThat(next(client.reader("r2", "g"))).isEqualTo(sizedEvent("2", 30));
    }

    @Case("BND-01")
    void appliesEndCutToOnlyOneStream(Client client) {
        client.createStream("a", 1);
        client.createStream("b", 1);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30), sizedEvent("3", 30), sizedEvent("4", 30));
        client.createGroup(
                "g",
                ReaderGroupConfig.builder().disableAutomaticCheckpoints().groupRefreshTimeMillis(1).stream(
                                client.scopedStream("a"), StreamCut.UNBOUNDED, cut(client, "a", Map.of(0L, 60L)))
                        .stream(client.scopedStream("b"))
                        .build());
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader, 2)).containsExactly(sizedEvent("1", 30), sizedEvent("2", 30));
        assertNothingToRead(reader);
        client.write("b", "b1", "b2");
        assertThat(next(reader, 2)).containsExactly("b1", "b2");
        assertNothingToRead(reader);
    }

    @Tag(Server.CLUSTER)
    @Case({"BND-03", "BND-04"})
    void honorsBoundsAcrossSplit(Client client) {
        client.createStream("a", 1);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30));
        assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, 0.3, 0.6, 1.0))
                .isTrue();
        client.write("a", sizedEvent("3", 30), sizedEvent("4", 30), sizedEvent("5", 30));
        ReaderGroup group =
                client.createGroup("g", boundedConfig(client, StreamCut.UNBOUNDED, cut(client, "a", Map.of(0L, 60L))));
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader, 2)).containsExactly(sizedEvent("1", 30), sizedEvent("2", 30));
        assertNothingToRead(reader);

        group.resetReaderGroup(boundedConfig(
                client,
                cut(client, "a", Map.of(0L, 60L)),
                cut(client, "a", Map.of(id(1, 1), 90L, id(2, 1), 90L, id(3, 1), 90L))));
        assertReinitialization(reader);
        EventStreamReader<String> newReader = client.reader("r2", "g");
        List<String> events = new ArrayList<>(advanceToSuccessors(client, group, newReader, "c"));
        events.addAll(next(newReader, 3 - events.size()));
        assertThat(events).containsExactly(sizedEvent("3", 30), sizedEvent("4", 30), sizedEvent("5", 30));
        assertNothingToRead(newReader);
    }

    @Case("BND-05")
    void reportsTruncationWithinBounds(Client client) {
        client.createStream("a", 1);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30), sizedEvent("3", 30), sizedEvent("4", 30));
        StreamCut start = cut(client, "a", Map.of(0L, 30L));
        ReaderGroup group = client.createGroup("g", boundedConfig(client, start, cut(client, "a", Map.of(0L, 60L))));
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader)).isEqualTo(sizedEvent("2", 30));
        assertNothingToRead(reader);
        assertThat(tryTruncate(client, Map.of(0L, 60L))).isTrue();
        group.resetReaderGroup(boundedConfig(client, start, StreamCut.UNBOUNDED));
        assertReinitialization(reader);
        EventStreamReader<String> newReader = client.reader("r2", "g");
        assertThatThrownBy(() -> newReader.readNextEvent(10_000)).isInstanceOf(TruncatedDataException.class);
        assertThat(next(newReader)).isEqualTo(sizedEvent("3", 30));
    }

    @Case("BND-06")
    void reportsCompletionAfterFinalCheckpoint(Client client) {
        client.createStream("a", 1);
        client.write("a", "1");
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader)).isEqualTo("1");
        assertThat(Client.readToEnd(reader)).isEmpty();
        assertThat(reader.readNextEvent(100).isReadCompleted()).isFalse();
        Checkpoint checkpoint = client.checkpoint(group, reader, "c");
        assertThat(checkpoint.getName()).isEqualTo("c");
        EventRead<String> read = reader.readNextEvent(500);
        assertThat(read.getEvent()).isNull();
        assertThat(read.isReadCompleted()).isTrue();
    }

    /**
     * Reads sealed segments to the end and takes a checkpoint, so that the reader acquires their successors.
     *
     * @return the first successor event if it has already arrived, otherwise an empty list
     */
    private static List<String> advanceToSuccessors(
            Client client, ReaderGroup group, EventStreamReader<String> reader, String checkpoint) {
        assertThat(Client.readToEnd(reader)).isEmpty();
        CompletableFuture<Checkpoint> passed = group.initiateCheckpoint(checkpoint, client.executor());
        assertThat(reader.readNextEvent(10_000).isCheckpoint()).isTrue();
        String event = reader.readNextEvent(0).getEvent();
        assertThat(passed.orTimeout(HANG_SECONDS, TimeUnit.SECONDS).join()).isNotNull();
        return event == null ? List.of() : List.of(event);
    }

    private static ReaderGroupConfig boundedConfig(Client client, StreamCut from, StreamCut to) {
        return ReaderGroupConfig.builder().disableAutomaticCheckpoints().groupRefreshTimeMillis(1).stream(
                        client.scopedStream("a"), from, to)
                .build();
    }

    private static boolean tryTruncate(Client client, Map<Long, Long> offsets) {
        try {
            return client.streams().truncateStream(client.scope(), "a", cut(client, "a", offsets));
        } catch (RuntimeException rejected) {
            return false;
        }
    }

    private static Map<Segment, Long> positions(Client client, Map<Stream, StreamCut> cuts) {
        return Objects.requireNonNull(cuts.get(client.scopedStream("a")), "no stream cut for stream a")
                .asImpl()
                .getPositions();
    }

    private static Segment segment(Client client, long id) {
        return new Segment(client.scope(), "a", id);
    }

    private static void assertReinitialization(EventStreamReader<String> reader) {
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 10; i++) {
                        assertThat(reader.readNextEvent(2000)).isNotNull();
                    }
                })
                .isInstanceOf(ReinitializationRequiredException.class);
    }
}
