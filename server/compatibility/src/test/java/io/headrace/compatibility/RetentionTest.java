/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.next;
import static io.headrace.compatibility.Client.sizedEvent;
import static io.headrace.compatibility.FailureAssertions.awaitFailure;
import static io.headrace.compatibility.SegmentIds.cut;
import static io.headrace.compatibility.SegmentIds.id;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.pravega.client.segment.impl.NoSuchSegmentException;
import io.pravega.client.segment.impl.SegmentMetadataClient;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.ReaderGroup;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.ReaderGroupConfig.StreamDataRetention;
import io.pravega.client.stream.RetentionPolicy;
import io.pravega.client.stream.ScalingPolicy;
import io.pravega.client.stream.StreamConfiguration;
import io.pravega.client.stream.TruncatedDataException;
import io.pravega.client.stream.impl.StreamSegments;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requires a server with a retention period of about one second. */
@DisplayName("Retention")
class RetentionTest {
    private static final Map<Long, Long> INITIAL_HEAD = Map.of(0L, 0L);

    @BeforeAll
    static void assumeHeadrace() {
        assumeThat(Server.isHeadrace()).as("requires a short retention period").isTrue();
    }

    @Tag(Server.CLUSTER)
    @Case("RET-01")
    void truncatesByTime(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.byTime(Duration.ofSeconds(1)));
        client.write("a", sizedEvent("old", 30));
        assertThat(awaitHead(client, "a", head -> !head.equals(INITIAL_HEAD))).isEqualTo(Map.of(0L, 30L));
        client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        String first = null;
        for (int i = 0; first == null; i++) {
            client.write("a", sizedEvent("new " + i, 30));
            first = nextOrTruncated(reader);
        }
        assertThat(first).startsWith("new ");
    }

    @Case({"RET-02", "RET-08"})
    void truncatesBySize(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.bySizeBytes(10));
        client.createGroup("plain", "a");
        assertThat(writeUntilTruncated(client, "a")).isGreaterThan(1);
        client.write("a", sizedEvent("last", 30));
        assertThat(readTo(client, sizedEvent("last", 30))).doesNotContain(sizedEvent("0.", 30));
    }

    /** Headrace retains a subscriber's data from group creation. Pravega does so only from the first checkpoint. */
    @Test
    void retainsDataForSubscriberBeforeFirstRead(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.bySizeBytes(10, 100_000));
        ReaderGroup fast = client.createGroup(
                "fast", groupConfig(client, StreamDataRetention.AUTOMATIC_RELEASE_AT_LAST_CHECKPOINT));
        client.createGroup("later", groupConfig(client, StreamDataRetention.AUTOMATIC_RELEASE_AT_LAST_CHECKPOINT));
        client.createGroup("by-hand", groupConfig(client, StreamDataRetention.MANUAL_RELEASE_AT_USER_STREAMCUT));
        String[] events = {sizedEvent("1", 30), sizedEvent("2", 30), sizedEvent("3", 30)};
        client.write("a", events);
        EventStreamReader<String> reader = client.reader("r", "fast");
        assertThat(next(reader, 3)).containsExactly(events);
        client.checkpoint(fast, reader, "c");
        awaitRetentionPass(client);
        assertThat(next(client.reader("r", "later"), 3)).containsExactly(events);
        assertThat(next(client.reader("r", "by-hand"), 3)).containsExactly(events);
    }

    @Case("RET-03")
    void truncatesAtLastCheckpoint(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.bySizeBytes(10));
        ReaderGroup group =
                client.createGroup("g", groupConfig(client, StreamDataRetention.AUTOMATIC_RELEASE_AT_LAST_CHECKPOINT));
        EventStreamReader<String> reader = client.reader("r", "g");
        client.write("a", sizedEvent("1", 30));
        assertThat(next(reader)).isEqualTo(sizedEvent("1", 30));
        client.checkpoint(group, reader, "c");
        client.write("a", sizedEvent("2", 30));
        assertThat(next(reader)).isEqualTo(sizedEvent("2", 30));
        assertThat(awaitHead(client, "a", head -> !head.equals(INITIAL_HEAD))).isEqualTo(Map.of(0L, 30L));
        client.createGroup("h", "a");
        assertThat(next(client.reader("s", "h"))).isEqualTo(sizedEvent("2", 30));
    }

    /** Without the subscriber, the policy would retain little more than the last event. */
    @Test
    void truncatesAtLastCheckpointOfReactiveReader(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.bySizeBytes(10));
        client.createGroup("g", groupConfig(client, StreamDataRetention.AUTOMATIC_RELEASE_AT_LAST_CHECKPOINT));
        GroupPeerProcess peer = GroupPeerProcess.start(client, "a");
        peer.run("read", "g", "r");
        client.write("a", sizedEvent("1", 30));
        peer.awaitValues(1);
        // The reader reaches the second checkpoint only after reporting the first to the server.
        peer.run("checkpoint", "g", "first");
        peer.run("checkpoint", "g", "second");
        for (String event : List.of("2", "3", "4")) {
            client.write("a", sizedEvent(event, 30));
            awaitRetentionPass(client);
        }
        assertThat(head(client, "a")).isEqualTo(Map.of(0L, 30L));
    }

    @Case({"RET-04", "RET-09"})
    void truncatesAtManuallyReleasedCut(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.bySizeBytes(10));
        ReaderGroup group =
                client.createGroup("g", groupConfig(client, StreamDataRetention.MANUAL_RELEASE_AT_USER_STREAMCUT));
        release(client, group, INITIAL_HEAD);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30));
        release(client, group, Map.of(0L, 30L));
        awaitHead(client, "a", head -> head.equals(Map.of(0L, 30L)));
        client.createGroup("h", "a");
        assertThat(next(client.reader("s", "h"))).isEqualTo(sizedEvent("2", 30));
        assertThatThrownBy(() -> release(client, group, Map.of(0L, 0L))).isInstanceOf(IllegalArgumentException.class);
        release(client, group, Map.of(0L, 30L));
    }

    @Case({"RET-05", "RET-15"})
    void retainsDataForSlowSubscriber(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.bySizeBytes(10, 100_000));
        createStream(client, "unlimited", RetentionPolicy.bySizeBytes(10));
        for (String name : List.of("a", "unlimited")) {
            ReaderGroup group = client.createGroup(
                    "of-" + name, groupConfig(client, StreamDataRetention.MANUAL_RELEASE_AT_USER_STREAMCUT, name));
            group.updateRetentionStreamCut(Map.of(client.scopedStream(name), cut(client, name, Map.of(0L, 30L))));
            client.write(name, sizedEvent("1", 30), sizedEvent("2", 30), sizedEvent("3", 30), sizedEvent("4", 30));
        }
        awaitRetentionPass(client);
        assertThat(head(client, "a")).isEqualTo(Map.of(0L, 30L));
        assertThat(head(client, "unlimited")).isEqualTo(Map.of(0L, 30L));
    }

    @Case("RET-06")
    void truncatesPastSubscriberAboveMaxSize(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.bySizeBytes(10, 100));
        ReaderGroup group =
                client.createGroup("g", groupConfig(client, StreamDataRetention.MANUAL_RELEASE_AT_USER_STREAMCUT));
        release(client, group, Map.of(0L, 30L));
        for (int i = 0; offset(client) <= 30; i++) {
            client.write("a", sizedEvent(i + ".", 30));
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }

    @Case("RET-07")
    void truncatesAtSlowestSubscriberAcrossEpochs(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.bySizeBytes(1));
        ReaderGroup behind =
                client.createGroup("g", groupConfig(client, StreamDataRetention.MANUAL_RELEASE_AT_USER_STREAMCUT));
        release(client, behind, INITIAL_HEAD);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30));
        assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, 0.5, 1.0)).isTrue();
        client.write("a", sizedEvent("3", 30));
        ReaderGroup ahead =
                client.createGroup("h", groupConfig(client, StreamDataRetention.MANUAL_RELEASE_AT_USER_STREAMCUT));
        release(client, behind, Map.of(0L, 30L));
        Map<Long, Long> next = Map.of(id(1, 1), 0L, id(2, 1), 0L);
        release(client, ahead, next);
        awaitHead(client, "a", head -> head.equals(Map.of(0L, 30L)));
        awaitRetentionPass(client);
        assertThat(head(client, "a")).isEqualTo(Map.of(0L, 30L));
        release(client, behind, next);
        awaitHead(client, "a", head -> head.equals(next));
    }

    @Case("RET-10")
    void rejectsRetentionCutFromNonSubscriber(Client client) {
        client.createStream("a", 1);
        ReaderGroup group = client.createGroup("g", "a");
        assertThatThrownBy(() -> release(client, group, Map.of(0L, 0L)))
                .isInstanceOf(UnsupportedOperationException.class);
    }

    @Case("RET-11")
    void rejectsUnknownSubscriberAndWrongGeneration(Client client) {
        client.createStream("a", 1);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30));
        client.createGroup("g", groupConfig(client, StreamDataRetention.MANUAL_RELEASE_AT_USER_STREAMCUT));
        ReaderGroupConfig config =
                client.controller().getReaderGroupConfig(client.scope(), "g").join();
        UUID id = config.getReaderGroupId();
        long generation = config.getGeneration();
        assertThat(rejectionMessage(client, "g", id, generation + 1)).contains("Invalid generation");
        assertThat(rejectionMessage(client, "g", UUID.randomUUID(), generation)).contains("Subscriber does not exist");
        assertThat(rejectionMessage(client, "nobody", id, generation)).contains("Subscriber does not exist");
        assertThat(updateSubscriberCut(client, "g", id, generation).join()).isTrue();
    }

    private static String rejectionMessage(Client client, String group, UUID id, long generation) {
        Throwable failure = awaitFailure(updateSubscriberCut(client, group, id, generation));
        assertThat(failure).isInstanceOf(IllegalArgumentException.class);
        return String.valueOf(failure.getMessage());
    }

    /** Releases the first 30 bytes on behalf of a reader group. */
    private static CompletableFuture<Boolean> updateSubscriberCut(
            Client client, String group, UUID id, long generation) {
        return client.controller()
                .updateSubscriberStreamCut(
                        client.scope(),
                        "a",
                        client.scope() + "/" + group,
                        id,
                        generation,
                        cut(client, "a", Map.of(0L, 30L)));
    }

    @Case("RET-12")
    void stopsTruncatingAfterPolicyRemoval(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.bySizeBytes(10));
        writeUntilTruncated(client, "a");
        assertThat(client.streams().updateStream(client.scope(), "a", Client.fixed(1)))
                .isTrue();
        Map<Long, Long> head = head(client, "a");
        client.write("a", sizedEvent("more", 30), sizedEvent("still more", 30));
        awaitRetentionPass(client);
        assertThat(head(client, "a")).isEqualTo(head);
    }

    @Case("RET-13")
    void deletesDataOfTruncatedEpoch(Client client) throws Exception {
        createStream(client, "a", RetentionPolicy.bySizeBytes(10));
        client.write("a", sizedEvent("1", 30));
        assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, 0.5, 1.0)).isTrue();
        for (int i = 0; head(client, "a").containsKey(0L); i++) {
            client.write("a", sizedEvent(i + ".", 30));
            TimeUnit.MILLISECONDS.sleep(50);
        }
        assertThat(head(client, "a")).containsOnlyKeys(id(1, 1), id(2, 1));
        SegmentMetadataClient truncated = client.segment("a", 0);
        if (Server.isHeadrace()) {
            // The segment remains without data, so that a reader at its end can resume.
            eventually(() -> truncated.fetchCurrentSegmentHeadOffset().join() == 30);
            assertThat(truncated.fetchCurrentSegmentLength().join()).isEqualTo(30);
        } else {
            awaitDeleted(truncated);
        }
        assertThat(SegmentIds.successors(client, "a", 0)).containsExactly(id(1, 1), id(2, 1));
        client.write("a", sizedEvent("last", 30));
        assertThat(readTo(client, sizedEvent("last", 30))).doesNotContain(sizedEvent("1", 30));
    }

    /** Retention samples the stream after each step. A sample may be missed if the server stalls. */
    @Case("RET-14")
    void skipsSamplesOverlappingSubscriberCut(Client client) throws Exception {
        createStream(client, "a", 2, RetentionPolicy.bySizeBytes(150));
        ReaderGroup group =
                client.createGroup("g", groupConfig(client, StreamDataRetention.MANUAL_RELEASE_AT_USER_STREAMCUT));
        release(client, group, Map.of(0L, 0L, 1L, 0L));
        try (EventStreamWriter<String> writer = client.writer("a")) {
            int[][] events = {{1, 0}, {0, 1}, {1, 0}, {0, 1}, {2, 2}};
            for (int[] step : events) {
                write(client, writer, 0, step[0]);
                write(client, writer, 1, step[1]);
                awaitRetentionPass(client);
            }
        }
        assertThat(head(client, "a")).isEqualTo(Map.of(0L, 0L, 1L, 0L));
        // The samples are 30+0, 30+30, 60+30, 60+60 and 120+120. Truncating at the third would retain 150 bytes.
        release(client, group, Map.of(0L, 30L, 1L, 90L));
        Map<Long, Long> head = awaitHead(client, "a", now -> !now.equals(Map.of(0L, 0L, 1L, 0L)));
        assertThat(head).isIn(Map.of(0L, 30L, 1L, 30L), Map.of(0L, 30L, 1L, 0L));
        awaitRetentionPass(client);
        assertThat(head(client, "a")).isEqualTo(head);
    }

    /** Writes 30-byte events to the given segment. */
    private static void write(Client client, EventStreamWriter<String> writer, long segment, int count) {
        StreamSegments segments =
                client.controller().getCurrentSegments(client.scope(), "a").join();
        String key = IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "k" + i)
                .filter(k -> segments.getSegmentForKey(k).getSegmentId() == segment)
                .findFirst()
                .orElseThrow();
        for (int i = 0; i < count; i++) {
            writer.writeEvent(key, sizedEvent("", 30)).join();
        }
    }

    private static void createStream(Client client, String name, RetentionPolicy policy) {
        createStream(client, name, 1, policy);
    }

    private static void createStream(Client client, String name, int segments, RetentionPolicy policy) {
        client.createScope();
        StreamConfiguration configuration = StreamConfiguration.builder()
                .scalingPolicy(ScalingPolicy.fixed(segments))
                .retentionPolicy(policy)
                .build();
        assertThat(client.streams().createStream(client.scope(), name, configuration))
                .isTrue();
    }

    private static ReaderGroupConfig groupConfig(Client client, StreamDataRetention type) {
        return groupConfig(client, type, "a");
    }

    private static ReaderGroupConfig groupConfig(Client client, StreamDataRetention type, String stream) {
        return ReaderGroupConfig.builder()
                .disableAutomaticCheckpoints()
                .groupRefreshTimeMillis(1)
                .retentionType(type)
                .stream(client.scopedStream(stream))
                .build();
    }

    private static void release(Client client, ReaderGroup group, Map<Long, Long> offsets) {
        group.updateRetentionStreamCut(Map.of(client.scopedStream("a"), cut(client, "a", offsets)));
    }

    private static Map<Long, Long> head(Client client, String stream) {
        Map<Long, Long> offsets = new HashMap<>();
        client.streams()
                .fetchStreamInfo(client.scope(), stream)
                .join()
                .getHeadStreamCut()
                .asImpl()
                .getPositions()
                .forEach((segment, offset) -> offsets.put(segment.getSegmentId(), offset));
        return offsets;
    }

    private static long offset(Client client) {
        return head(client, "a").getOrDefault(0L, 0L);
    }

    private static Map<Long, Long> awaitHead(Client client, String stream, Predicate<Map<Long, Long>> condition) {
        return eventually("truncation of " + stream, () -> head(client, stream), condition);
    }

    /** Reads with a new group up to and including {@code last}, which must not be truncated. */
    private static List<String> readTo(Client client, String last) {
        client.createGroup("all", "a");
        EventStreamReader<String> reader = client.reader("r", "all");
        List<String> events = new ArrayList<>();
        while (!events.contains(last)) {
            String event = nextOrTruncated(reader);
            if (event != null) {
                events.add(event);
            }
        }
        return events;
    }

    /** Returns the next event, or null on timeout or if the reader's position was truncated. */
    private static @Nullable String nextOrTruncated(EventStreamReader<String> reader) {
        try {
            return reader.readNextEvent(200).getEvent();
        } catch (TruncatedDataException e) {
            return null;
        }
    }

    /** Writes 30-byte events until the head advances, and returns the number written. */
    private static int writeUntilTruncated(Client client, String stream) throws InterruptedException {
        Map<Long, Long> before = head(client, stream);
        int written = 0;
        while (head(client, stream).equals(before)) {
            client.write(stream, sizedEvent(written++ + ".", 30));
            TimeUnit.MILLISECONDS.sleep(50);
        }
        return written;
    }

    /**
     * Waits until a helper stream has been truncated twice, which guarantees a full retention pass over all streams.
     */
    private static void awaitRetentionPass(Client client) throws InterruptedException {
        if (!client.streams().checkStreamExists(client.scope(), "clock")) {
            createStream(client, "clock", RetentionPolicy.bySizeBytes(1));
        }
        writeUntilTruncated(client, "clock");
        writeUntilTruncated(client, "clock");
    }

    private static void awaitDeleted(SegmentMetadataClient segment) {
        eventually(
                "segment deletion",
                () -> segment.getSegmentInfo()
                        .handle((info, error) -> error != null)
                        .join());
        assertThat(awaitFailure(segment.getSegmentInfo())).isInstanceOf(NoSuchSegmentException.class);
    }
}
