/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.RetentionFixtures.EACH_SECOND;
import static io.headrace.engine.streams.RetentionFixtures.append;
import static io.headrace.engine.streams.RetentionFixtures.head;
import static io.headrace.engine.streams.RetentionFixtures.prepare;
import static io.headrace.engine.streams.RetentionFixtures.withRetention;
import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.fixed;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.ScopeConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.CreateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteScopeStatus;
import io.headrace.engine.streams.api.StreamsOptions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that idle streams exist only as keyed rows. */
class StreamPagingTest {

    private static final StreamsOptions DEFAULTS = StreamsOptions.of(0, 1);

    private static StreamName stream(int number) {
        return new StreamName("s", "b" + number);
    }

    private static void create(StreamsHarness rig, int count, StreamConfiguration configuration) {
        rig.execute(new StreamCommand.CreateScope("s"));
        for (int i = 0; i < count; i++) {
            assertThat(rig.execute(new StreamCommand.CreateStream(stream(i), configuration)))
                    .isEqualTo(CreateStreamStatus.SUCCESS);
        }
    }

    private static List<String> names(StreamsHarness rig, StreamCommand list) {
        return ((StreamReply.NamePage) rig.execute(list)).names();
    }

    @Test
    void holdsMoreStreamsThanFitInHeap() {
        StreamsHarness rig = new StreamsHarness(0, DEFAULTS.withHeapBytes(20_000));
        create(rig, 500, withRetention(1, RetentionPolicy.Type.TIME, 86_400_000, Long.MAX_VALUE));
        rig.snapshot();
        rig.crash();

        assertThat(rig.machine.state().cache.size()).isZero();
        assertThat(StreamsFixtures.current(rig, stream(123))).containsExactly("0@0");
        assertThat(rig.execute(new StreamCommand.DescribeScope("s")))
                .isEqualTo(new StreamReply.ScopeDescription(ScopeConfiguration.DEFAULT, 500, null, null));
        assertThat(rig.execute(new StreamCommand.DeleteScope("s"))).isEqualTo(DeleteScopeStatus.SCOPE_NOT_EMPTY);
        assertThat(rig.execute(new StreamCommand.DeleteScopeRecursive("s"))).isEqualTo(DeleteScopeStatus.SUCCESS);
        assertThat(rig.store.segments).isEmpty();
        assertThat(rig.rows(Row.StreamRow.class)).isEmpty();
    }

    @Test
    void checkpointsOnlyChangedStreamsAndEvictsThemByAge() {
        StreamsHarness rig = StreamsHarness.withCache(0, DEFAULTS);
        create(rig, 500, fixed(1));
        rig.snapshot();
        rig.execute(new StreamCommand.SealStream(stream(7)));

        ByteBuf snapshot = Unpooled.buffer();
        rig.machine.snapshot(snapshot);
        assertThat(snapshot.readableBytes() + rig.machine.rows().changedBytes()).isLessThan(1_000);

        assertThat(rig.machine.state().cache.size()).isEqualTo(500);
        rig.tickAfter(StreamCache.MAX_IDLE_MILLIS);
        assertThat(rig.machine.state().cache.size()).isZero();
    }

    @Test
    void rejectsCreationWhileUnfinishedCreationsFillQuota() {
        StreamsHarness rig = new StreamsHarness(0, DEFAULTS.withHeapBytes(20_000));
        rig.execute(new StreamCommand.CreateScope("s"));
        for (int i = 0; i < 100; i++) {
            rig.submit(createStream(stream(i), 1));
        }
        assertThat(rig.submit(createStream(S, 1)).reply).asString().contains("heap quota exceeded");

        rig.runUntilIdle();
        assertThat(rig.execute(createStream(S, 1))).isEqualTo(CreateStreamStatus.SUCCESS);
    }

    @Test
    void listsMarkStreamAndCreatesItForFirstReaders() {
        StreamsHarness rig = withStream(1);
        assertThat(names(rig, new StreamCommand.ListStreams("s", "", 10))).containsExactly("_MARKa", "a");
        assertThat(rig.execute(new StreamCommand.CheckStreamExists(S.mark()))).isEqualTo(new StreamReply.Exists(true));
        assertThat(rig.store.segments).containsOnlyKeys(segment(0, 0));

        var readers = IntStream.range(0, 200)
                .mapToObj(i -> rig.submit(new StreamCommand.GetCurrentSegments(S.mark())))
                .toList();
        rig.runUntilIdle();

        assertThat(readers).allMatch(reader -> reader.reply instanceof StreamReply.Segments);
        assertThat(rig.store.segments).containsOnlyKeys(segment(0, 0), SegmentNames.segment(S.mark(), 0));
    }

    @Test
    void leavesNoMarkStreamWhenFirstUseRacesWithDeletion() {
        for (int steps = 0; steps < 6; steps++) {
            StreamsHarness rig = withStream(1);
            rig.execute(new StreamCommand.SealStream(S));
            rig.submit(new StreamCommand.DeleteStream(S));
            IntStream.range(0, steps).forEach(i -> rig.step());
            rig.execute(new StreamCommand.GetHead(S.mark()));
            rig.runUntilIdle();

            assertThat(names(rig, new StreamCommand.ListStreams("s", "", 10))).isEmpty();
            assertThat(rig.store.segments).isEmpty();
        }
    }

    @Test
    void pagesAndIndexesStreamsOfSnapshotWithoutRows() {
        StreamsHarness rig = new StreamsHarness(0, EACH_SECOND);
        prepare(rig, 1, RetentionPolicy.Type.TIME, 2_000, Long.MAX_VALUE);
        create(rig, 2, fixed(1).withTags(new TreeSet<>(List.of("red"))));
        append(rig, segment(0, 0), 3);
        rig.advanceTime(5_000);
        assertThat(head(rig)).isEqualTo(cut(0, 3));
        List.of(S, stream(0), stream(1)).forEach(name -> rig.execute(new StreamCommand.GetHead(name.mark())));
        assertThat(rig.store.segments).as("includes the mark streams").hasSize(6);

        append(rig, segment(0, 0), 2);
        rig.snapshotWithoutRows();
        rig.crash();
        rig.advanceTime(5_000);
        rig.snapshot();
        rig.crash();

        assertThat(rig.machine.state().cache.size()).isZero();
        assertThat(head(rig)).isEqualTo(cut(0, 5));
        assertThat(names(rig, new StreamCommand.ListStreamsForTag("s", "red", "", 10)))
                .containsExactly("b0", "b1");
        assertThat(names(rig, new StreamCommand.ListStreams("s", "", 10))).hasSize(6);
    }

    @Test
    void includesEvictedStreamsInInventory() {
        StreamsHarness rig = new StreamsHarness();
        create(rig, StreamCommand.MAX_PAGE_SIZE, fixed(1));
        rig.execute(new StreamCommand.GetHead(stream(3).mark()));
        rig.snapshot();
        rig.crash();

        SegmentInventory inventory = rig.machine.inventory(rig::withRows);
        Set<String> expected = new TreeSet<>();
        inventory.forEachExpected(found -> expected.add(found.name()));

        assertThat(expected).isEqualTo(rig.store.segments.keySet()).allMatch(inventory::contains);
        assertThat(inventory.contains(segment(0, 0))).isFalse();
    }

    @Test
    void encodesKeysToExpectedBytes() {
        StreamsState state = new StreamsState();
        state.put(new Row.PagingRow());
        state.put(new Row.ScopeRow("s", new UUID(0, 0), 0, false));
        state.put(new Row.StreamRow(S, Row.StreamState.ACTIVE, 0, 0, 1));
        state.put(new Row.ConfigurationRow(S, fixed(1).withTags(new TreeSet<>(List.of("t")))));
        state.put(new Row.DueRow(S, 258));
        state.cache.writeAll();

        List<String> keys = new ArrayList<>();
        state.keyed
                .freeze()
                .forEach(
                        (map, key, value) -> keys.add(map + " " + HexFormat.of().formatHex(key)));
        assertThat(keys).containsExactly("1 730061", "2 730061", "3 7300000000017461", "4 0000000000000102730061");
    }
}
