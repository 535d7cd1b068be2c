/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.KeyRange;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.internal.format.GroupRecordFormat;
import io.headrace.client.internal.format.StateFrames;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.CompleteSegment;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests reader groups with start and end cuts, including cuts that cover only part of the key space. */
final class GroupCutTest extends GroupTestBase {

    @Test
    void readsBetweenCutsAndCompletes() {
        StreamName stream = stream("a", 2);
        write(stream, 0, 20);
        StreamCut from = admin.tail(stream).blockingGet();
        write(stream, 20, 20);
        StreamCut to = admin.tail(stream).blockingGet();
        write(stream, 40, 20);
        createGroup("g", fastConfig(stream).withStream(stream, new Bounds(Optional.of(from), Optional.of(to))));
        assertThat(readToEnd("g"))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(20, 40).mapToObj(i -> event(i)).toList());
    }

    /** Truncation can move the start position past the end cut. */
    @Test
    void completesImmediatelyWhenStartIsAtOrAfterEnd() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 10);
        Optional<StreamCut> end = Optional.of(admin.tail(stream).blockingGet());
        scale(stream, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        write(stream, 10, 10);
        StreamCut later = admin.tail(stream).blockingGet();
        createGroup("at", fastConfig(stream).withStream(stream, new Bounds(end, end)));
        createGroup("behind", fastConfig(stream).withStream(stream, new Bounds(Optional.of(later), end)));
        admin.truncate(later).blockingAwait();
        createGroup("overtaken", fastConfig(stream).withStream(stream, new Bounds(Optional.empty(), end)));
        for (String group : List.of("at", "behind", "overtaken")) {
            assertThat(readToEnd(group)).isEmpty();
        }
    }

    @Test
    void doesNotWaitForSegmentCompletedBeforeCheckpoint() {
        StreamName stream = stream("a", 2);
        write(stream, 0, 100);
        merge(stream);
        write(stream, 100, 100);
        StreamCut tail = admin.tail(stream).blockingGet();
        admin.sealStream(stream).blockingAwait();
        // The cut of a checkpoint taken when only the first segment is fully read.
        StreamCut cut = new StreamCut(stream, Map.of(1L, 0L));
        createGroup("g", fastConfig(stream).from(Map.of(stream, cut)));
        createGroup("bounded", fastConfig(stream).withStream(stream, new Bounds(Optional.of(cut), Optional.of(tail))));
        List<String> expected =
                readToEnd(client.reader(stream, Serializers.utf8()).from(ReadFrom.cut(cut)));
        assertThat(expected).hasSizeGreaterThan(99).contains(event(199));
        for (String group : List.of("g", "bounded")) {
            assertThat(readToEnd(group)).isEqualTo(expected);
        }
    }

    /**
     * Starts from the position of a reader that has finished the first of two segments and started the successor that
     * depends only on that segment.
     */
    @Test
    void startsAtCutSpanningEpochs() {
        StreamName stream = stream("a", 2);
        write(stream, 0, 100);
        scale(stream, new KeyRange(0, 0.3), new KeyRange(0.3, 0.7), new KeyRange(0.7, 1));
        write(stream, 100, 100);
        long successorId = admin.currentSegments(stream).blockingGet().get(0).id();
        long end = admin.tail(stream).blockingGet().offsets().getOrDefault(successorId, 0L);
        assertThat(end).isPositive();
        admin.sealStream(stream).blockingAwait();
        StreamCut cut = new StreamCut(stream, Map.of(0L, StreamCut.END_OF_SEGMENT, 1L, 0L, successorId, end));
        List<String> expected =
                readToEnd(client.reader(stream, Serializers.utf8()).from(ReadFrom.cut(cut)));
        createGroup("g", fastConfig(stream).from(Map.of(stream, cut)));
        createGroup("late", fastConfig(stream).from(Map.of(stream, cut)));
        // Simulate a reader that completes the successor before any reader has examined its predecessor.
        String segment = SegmentName.of(scope, "a", successorId).qualified();
        client.revisionedStream(new StreamName(scope, Names.readerGroupStream("late")), Serializers.bytes())
                .write(StateFrames.changes(Stream.of(
                                new AddReader("s"),
                                new AcquireSegment("s", segment),
                                new CompleteSegment("s", segment, Optional.empty(), Map.of()),
                                new RemoveReader("s", Map.of()))
                        .map(GroupRecordFormat::toBytes)
                        .toList()))
                .blockingAwait();
        for (String group : List.of("g", "late")) {
            assertThat(readToEnd(group)).containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    /**
     * At the end cut, the first of two segments is complete and one successor has been started, while another still
     * depends on the second segment.
     */
    @Test
    void endsAtCutSpanningEpochs() {
        StreamName stream = stream("a", 2);
        write(stream, 0, 100);
        scale(stream, new KeyRange(0, 0.3), new KeyRange(0.3, 0.7), new KeyRange(0.7, 1));
        write(stream, 100, 100);
        StreamCut tail = admin.tail(stream).blockingGet();
        long successorId = tail.offsets().firstKey();
        StreamCut end =
                new StreamCut(stream, Map.of(1L, 0L, successorId, tail.offsets().getOrDefault(successorId, 0L)));
        List<String> expected =
                readToEnd(client.reader(stream, Serializers.utf8()).until(end));
        createGroup("g", fastConfig(stream).withStream(stream, new Bounds(Optional.empty(), Optional.of(end))));
        assertThat(readToEnd("g")).containsExactlyInAnyOrderElementsOf(expected);
    }

    @Test
    void endsAtCheckpointThatOmitsCompletedSegment() {
        StreamName stream = stream("a", 2);
        write(stream, 0, 100);
        StreamCut tail = admin.tail(stream).blockingGet();
        merge(stream);
        write(stream, 100, 100);
        StreamCut end = new StreamCut(stream, tail.offsets().tailMap(1L));
        createGroup("g", fastConfig(stream).withStream(stream, new Bounds(Optional.empty(), Optional.of(end))));
        assertThat(readToEnd("g"))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, 100).mapToObj(i -> event(i)).toList());
    }

    /** Reads from a group until it completes. */
    private List<String> readToEnd(String group) {
        return read(groups.group(group), "r")
                .awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                .assertComplete()
                .values();
    }

    /** Reads from a standalone reader until it completes. */
    private static List<String> readToEnd(EventReader<String> reader) {
        return reader.events()
                .map(Event::value)
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .toList()
                .blockingGet();
    }

    /** Merges all segments into one, after lowering the stream's minimum segment count. */
    private void merge(StreamName stream) {
        admin.updateStream(stream, StreamConfiguration.fixed(1)).blockingAwait();
        scale(stream, new KeyRange(0, 1));
    }
}
