/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.RetentionFixtures.EACH_SECOND;
import static io.headrace.engine.streams.RetentionFixtures.append;
import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.fixed;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.ScopeConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CreateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests creation on append, the stream limit and the deletion of empty streams. */
class ScopeConfigurationTest {

    private static final StreamCommand CREATE = new StreamCommand.CreateStreamOnAppend(S);
    private static final ScopeConfiguration EXPIRING = new ScopeConfiguration(fixed(1), 3_000, 0);

    private static StreamsHarness configure(StreamsHarness rig, ScopeConfiguration configuration) {
        rig.execute(new StreamCommand.CreateScope("s"));
        assertThat(rig.execute(new StreamCommand.ConfigureScope("s", configuration)))
                .isEqualTo(StreamReply.Accepted.INSTANCE);
        return rig;
    }

    private static StreamsHarness withExpiringStream(long seed) {
        StreamsHarness rig = configure(new StreamsHarness(seed, EACH_SECOND), EXPIRING);
        rig.execute(CREATE);
        return rig;
    }

    private static boolean exists(StreamsHarness rig) {
        return ((StreamReply.Exists) rig.execute(new StreamCommand.CheckStreamExists(S))).exists();
    }

    @Test
    void createsOneStreamForRacingAppendsOnlyIfEnabled() {
        StreamsHarness rig = configure(new StreamsHarness(), ScopeConfiguration.DEFAULT);
        assertThat(rig.execute(CREATE)).isEqualTo(new Failed(Code.NOT_FOUND, "stream s/a does not exist"));

        configure(rig, new ScopeConfiguration(fixed(2), 0, 0));
        var callers = IntStream.range(0, 100).mapToObj(i -> rig.submit(CREATE)).toList();
        rig.runUntilIdle();

        assertThat(callers).allMatch(caller -> caller.reply == CreateStreamStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.CreateStreamOnAppend(StreamName.ofReaderGroup("s", "g"))))
                .isInstanceOf(Failed.class);
        assertThat(rig.store.everCreated).containsExactly(segment(0, 0), segment(1, 0));
    }

    @Test
    void rejectsUserStreamsBeyondLimit() {
        StreamsHarness rig = configure(new StreamsHarness(), new ScopeConfiguration(fixed(1), 0, 1));
        StreamName other = new StreamName("s", "b");
        rig.execute(CREATE);
        RetentionFixtures.subscribe(rig, "g", RetentionFixtures.GROUP);
        rig.snapshot();
        rig.crash();

        assertThat(rig.execute(new StreamCommand.CreateStreamOnAppend(other)))
                .asString()
                .contains("limit of 1 streams");
        assertThat(rig.execute(createStream(other, 1))).asString().contains("limit of 1 streams");
        assertThat(rig.execute(CREATE)).isEqualTo(CreateStreamStatus.STREAM_EXISTS);

        rig.execute(new StreamCommand.SealStream(S));
        rig.execute(new StreamCommand.DeleteStream(S));
        assertThat(rig.execute(createStream(other, 1))).isEqualTo(CreateStreamStatus.SUCCESS);
    }

    @Test
    void rejectsExpiryOfStreamsWithSeveralSegments() {
        assertThat(withStream(1).execute(new StreamCommand.ConfigureScope("s", new ScopeConfiguration(fixed(2), 1, 0))))
                .asString()
                .contains("INVALID_ARGUMENT", "one-segment");
    }

    @Test
    void deletesStreamOnlyAfterItHasStayedEmpty() {
        StreamsHarness rig = withExpiringStream(0);
        append(rig, segment(0, 0), 2);
        rig.execute(new StreamCommand.TruncateStream(S, cut(0, 1)));
        rig.advanceTime(9_000);
        assertThat(rig.rows(Row.DueRow.class)).isEmpty();

        rig.execute(new StreamCommand.TruncateStream(S, cut(0, 2)));
        rig.advanceTime(2_500);
        assertThat(exists(rig)).isTrue();
        rig.advanceTime(2_000);
        assertThat(exists(rig)).isFalse();
        assertThat(rig.store.segments).isEmpty();
    }

    @Test
    void keepsEmptyStreamThatIsInUseOrNoLongerEligible() {
        for (StreamCommand command : List.of(
                new StreamCommand.CreateTransaction(S, 600_000),
                new StreamCommand.CreateReaderGroup(
                        "s", "g", ReaderGroupConfiguration.forStreams(RetentionFixtures.GROUP, 1, S)),
                new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.5, 0.5, 1)),
                new StreamCommand.SealStream(S),
                new StreamCommand.ConfigureScope("s", ScopeConfiguration.DEFAULT))) {
            StreamsHarness rig = withExpiringStream(0);
            rig.execute(command);
            rig.advanceTime(9_000);
            assertThat(exists(rig)).as("after %s", command).isTrue();
        }
    }

    @Test
    void opensNoTransactionDuringDeletion() {
        StreamsHarness rig = withExpiringStream(0);
        awaitAttempt(rig);
        assertThat(rig.execute(new StreamCommand.CreateTransaction(S, 10_000)))
                .asString()
                .contains("NOT_FOUND");
    }

    private static void awaitAttempt(StreamsHarness rig) {
        while (rig.rows(Row.WorkRow.class).isEmpty()) {
            assertThat(rig.steps).isLessThan(1_000);
            rig.step();
        }
    }

    @Test
    @Seeded
    void keepsAppendThatRacesWithDeletion() {
        Set<String> written = new TreeSet<>();
        Seeds seeds = Seeds.run(16, 100, seed -> {
            StreamsHarness rig = withExpiringStream(seed);
            awaitAttempt(rig);
            rig.faultRate = 0.15;
            rig.crashChance = 0.05;
            IntStream.range(0, (int) (seed % 8)).forEach(i -> rig.step());
            while (rig.store.segments.values().stream().allMatch(found -> found.sealed)) {
                rig.execute(CREATE);
            }
            String target = rig.store.segments.lastKey();
            rig.store.append(target, "e");
            rig.advanceTime(100_000);

            assertThat(rig.store.events(target)).containsExactly("e");
            assertThat(rig.store.get(target).sealed).isFalse();
            written.add(target);
        });
        seeds.assertCoverage(() -> assertThat(written).as("each side has won").contains(segment(0, 0), segment(1, 0)));
    }
}
