/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.sizedEvent;
import static io.headrace.compatibility.FailureAssertions.assertStatus;
import static io.headrace.compatibility.SegmentIds.cut;
import static io.headrace.compatibility.SegmentIds.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.grpc.Status;
import io.pravega.client.BatchClientFactory;
import io.pravega.client.batch.SegmentIterator;
import io.pravega.client.batch.SegmentRange;
import io.pravega.client.stream.StreamCut;
import io.pravega.client.stream.TruncatedDataException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("Batch reads")
class BatchTest {
    @Tag(Server.CLUSTER)
    @Case("BAT-01")
    void readsSegmentsOfAllEpochs(Client client) {
        writeThreeEpochs(client);
        List<SegmentRange> ranges = ranges(client, StreamCut.UNBOUNDED, StreamCut.UNBOUNDED);
        assertThat(ranges)
                .extracting(SegmentRange::getSegmentId)
                .containsExactlyInAnyOrder(id(0, 0), id(1, 1), id(2, 1), id(3, 2));
        assertThat(read(client, ranges))
                .containsExactlyInAnyOrder(
                        sizedEvent("1", 30), sizedEvent("2", 30), sizedEvent("3", 30), sizedEvent("4", 30));
    }

    @Case("BAT-02")
    void readsBetweenStreamCuts(Client client) {
        client.createStream("a", 1);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30));
        StreamCut from = cut(client, "a", Map.of(0L, 30L));
        assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, 0.5, 1.0)).isTrue();
        client.write("a", sizedEvent("3", 30));
        StreamCut to =
                client.streams().fetchStreamInfo(client.scope(), "a").join().getTailStreamCut();
        client.write("a", sizedEvent("4", 30));
        assertThat(read(client, ranges(client, from, to)))
                .containsExactlyInAnyOrder(sizedEvent("2", 30), sizedEvent("3", 30));
        assertThat(read(client, ranges(client, StreamCut.UNBOUNDED, from))).containsExactly(sizedEvent("1", 30));
        assertThat(read(client, ranges(client, to, StreamCut.UNBOUNDED))).containsExactly(sizedEvent("4", 30));
    }

    @Case("BAT-03")
    void startsAtHeadOfTruncatedStream(Client client) {
        client.createStream("a", 1);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30), sizedEvent("3", 30));
        truncate(client, 60);
        List<SegmentRange> ranges = ranges(client, StreamCut.UNBOUNDED, StreamCut.UNBOUNDED);
        assertThat(ranges).hasSize(1);
        assertThat(ranges.get(0).getStartOffset()).isEqualTo(60);
        assertThat(ranges.get(0).getEndOffset()).isEqualTo(90);
        assertThat(read(client, ranges)).containsExactly(sizedEvent("3", 30));
    }

    @Case("BAT-04")
    void failsToReadTruncatedRange(Client client) {
        client.createStream("a", 1);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30), sizedEvent("3", 30));
        List<SegmentRange> ranges = ranges(client, StreamCut.UNBOUNDED, StreamCut.UNBOUNDED);
        truncate(client, 60);
        assertThatThrownBy(() -> read(client, ranges)).isInstanceOf(TruncatedDataException.class);
    }

    /** Pravega throws {@code NoSuchSegmentException} in this case. */
    @Test
    void startsAtHeadWhenCutSegmentsAreDeleted(Client client) {
        assumeThat(Server.isHeadrace()).isTrue();
        writeThreeEpochs(client);
        StreamCut old = cut(client, "a", Map.of(0L, 30L));
        assertThat(client.streams().truncateStream(client.scope(), "a", cut(client, "a", Map.of(id(3, 2), 0L))))
                .isTrue();
        assertThat(read(client, ranges(client, old, StreamCut.UNBOUNDED))).containsExactly(sizedEvent("4", 30));
    }

    @Case("BAT-05")
    void readsEntireSealedStream(Client client) {
        writeThreeEpochs(client);
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        List<SegmentRange> ranges = ranges(client, StreamCut.UNBOUNDED, StreamCut.UNBOUNDED);
        assertThat(ranges)
                .extracting(SegmentRange::getEndOffset)
                .satisfies(ends ->
                        assertThat(ends.stream().mapToLong(end -> end).sum()).isEqualTo(120));
        assertThat(read(client, ranges)).hasSize(4).doesNotHaveDuplicates();
    }

    @Case("BAT-06")
    void failsForMissingStream(Client client) {
        client.createScope();
        assertStatus(Status.Code.NOT_FOUND, () -> ranges(client, StreamCut.UNBOUNDED, StreamCut.UNBOUNDED));
    }

    private static void writeThreeEpochs(Client client) {
        client.createStream("a", 1);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30));
        assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, 0.5, 1.0)).isTrue();
        client.write("a", sizedEvent("3", 30));
        assertThat(SegmentIds.scale(client, "a", List.of(id(1, 1), id(2, 1)), 0.0, 1.0))
                .isTrue();
        client.write("a", sizedEvent("4", 30));
    }

    private static void truncate(Client client, long offset) {
        assertThat(client.streams().truncateStream(client.scope(), "a", cut(client, "a", Map.of(0L, offset))))
                .isTrue();
    }

    private static List<SegmentRange> ranges(Client client, StreamCut from, StreamCut to) {
        List<SegmentRange> ranges = new ArrayList<>();
        client.batches()
                .getSegments(client.scopedStream("a"), from, to)
                .getIterator()
                .forEachRemaining(ranges::add);
        return ranges;
    }

    private static List<String> read(Client client, List<SegmentRange> ranges) {
        List<String> events = new ArrayList<>();
        BatchClientFactory batches = client.batches();
        for (SegmentRange range : ranges) {
            try (SegmentIterator<String> segment = batches.readSegment(range, Client.STRINGS)) {
                segment.forEachRemaining(events::add);
            }
        }
        return events;
    }
}
