/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.next;
import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.pravega.client.state.Revision;
import io.pravega.client.state.RevisionedStreamClient;
import io.pravega.client.state.SynchronizerConfig;
import io.pravega.client.stream.Checkpoint;
import io.pravega.client.stream.EventPointer;
import io.pravega.client.stream.EventRead;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.Position;
import io.pravega.client.stream.ReaderGroup;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.ReinitializationRequiredException;
import io.pravega.client.stream.StreamCut;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests reader groups and revisioned streams shared by the reactive client and the Pravega client. */
@DisplayName("Reactive client interoperability: reader groups and revisioned streams")
class ReactiveGroupTest {
    private static final int KEYS = 50;
    private static final HexFormat HEX = HexFormat.of();

    @Test
    void sharesRevisionedStream(Client client) {
        client.createStream("a", 1);
        RevisionedStreamClient<String> pravega = client.register(client.synchronizers()
                .createRevisionedStreamClient(
                        "a", Client.STRINGS, SynchronizerConfig.builder().build()));
        GroupPeerProcess peer = GroupPeerProcess.start(client, "a");
        Revision start = pravega.fetchOldestRevision();
        assertThat(peer.query("oldest")).isEqualTo(start.toString());
        Revision first = pravega.writeConditionally(start, "p1");
        assertThat(peer.query("write-if", start, "r1")).isEqualTo("none");
        Revision second = Revision.fromString(peer.query("write-if", first, "r2"));
        assertThat(pravega.fetchLatestRevision()).isEqualTo(second);
        assertThat(pravega.writeConditionally(first, "p2")).isNull();
        pravega.writeUnconditionally("p3");
        Revision third = pravega.fetchLatestRevision();
        List<String> entries = new ArrayList<>();
        pravega.readFrom(start).forEachRemaining(entry -> entries.add(entry.getValue() + " " + entry.getKey()));
        assertThat(entries).containsExactly("p1 " + first, "r2 " + second, "p3 " + third);
        assertThat(peer.run("entries", start).stream().map(line -> line[1] + " " + line[2]))
                .isEqualTo(entries);
        assertThat(peer.query("move-mark", "none", first)).isEqualTo("true");
        assertThat(pravega.getMark()).isEqualTo(first);
        assertThat(pravega.compareAndSetMark(first, second)).isTrue();
        assertThat(peer.query("mark")).isEqualTo(second.toString());
        peer.run("compact-log", first);
        assertThat(pravega.fetchOldestRevision()).isEqualTo(first);
    }

    @Test
    void rebalancesMixedGroupAndSurvivesReaderCrash(Client client) throws Exception {
        client.createStream("a", 4);
        ReaderGroup group = client.createCheckpointedGroup("g", "a");
        EventStreamReader<String> reader = client.reader("published", "g");
        List<String> read = new ArrayList<>();
        GroupPeerProcess peer = GroupPeerProcess.start(client, "a");
        peer.run("read", "g", "reactive");
        Map<String, Integer> balanced = Map.of("published", 2, "reactive", 2);
        readUntil(reader, read, () -> segmentsByName(group).equals(balanced));
        assertThat(peer.query("readers", "g")).isEqualTo("published,reactive");
        write(client, 0, 200);
        readUntil(reader, read, () -> read.size() + peer.values().size() >= 200);
        assertThat(read).isNotEmpty();
        assertThat(peer.values()).isNotEmpty();
        assertThat(SegmentIds.scale(client, "a", List.of(0L, 1L), 0.0, 0.1, 0.2, 0.5))
                .isTrue();
        write(client, 200, 200);
        readUntil(reader, read, () -> read.size() + peer.values().size() >= 400);
        assertReadOnceInOrder(400, read, peer.values());
        readUntil(reader, read, () -> segmentCount(group, "reactive") > 0);
        // Kill the reactive reader mid-read. The other reader resumes after its last reported event.
        int before = peer.values().size();
        CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> write(client, 400, 200));
        readUntil(reader, read, () -> peer.values().size() > before);
        peer.kill();
        writing.get(HANG_SECONDS, TimeUnit.SECONDS);
        List<GroupPeerProcess.ReceivedEvent> all = peer.events();
        String reactive = group.getOnlineReaders().stream()
                .filter(id -> id.startsWith("reactive~"))
                .findFirst()
                .orElseThrow();
        group.readerOffline(
                reactive, Position.fromBytes(buffer(all.get(all.size() - 1).position())));
        readUntil(reader, read, () -> read.size() + peer.values().size() >= 600);
        assertReadOnceInOrder(600, read, peer.values());
        assertThat(EventPointer.fromBytes(buffer(all.get(0).pointer())).toString())
                .isNotEmpty();
    }

    /** Applications use the lag to decide when to start consumers. */
    @Test
    void reportsSameLagRegardlessOfGroupCreator(Client client) {
        client.createStream("a", 1);
        client.write("a", Client.sizedEvent("1", 30), Client.sizedEvent("2", 30));
        GroupPeerProcess peer = GroupPeerProcess.start(client, "a");
        peer.run("create", "reactive");
        client.createGroup("published", "a");
        assertLags(client, peer, 60);
        // Truncate the events before they are read.
        assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, 0.5, 1.0)).isTrue();
        StreamCut successors = SegmentIds.cut(client, "a", Map.of(SegmentIds.id(1, 1), 0L, SegmentIds.id(2, 1), 0L));
        assertThat(client.streams().truncateStream(client.scope(), "a", successors))
                .isTrue();
        client.write("a", Client.sizedEvent("3", 30));
        assertLags(client, peer, 30);
    }

    private static void assertLags(Client client, GroupPeerProcess peer, long bytes) {
        for (String name : List.of("reactive", "published")) {
            assertThat(client.groups().getReaderGroup(name).getMetrics().unreadBytes())
                    .as(name)
                    .isEqualTo(bytes);
            assertThat(peer.query("unread", name)).as(name).isEqualTo(Long.toString(bytes));
        }
    }

    @Test
    void resumesAtPravegaReaderPosition(Client client) throws Exception {
        client.createStream("a", 2);
        GroupPeerProcess peer = GroupPeerProcess.start(client, "a");
        peer.run("create", "g");
        write(client, 0, 50);
        EventStreamReader<String> reader = client.reader("published", "g");
        List<String> read = new ArrayList<>();
        read.addAll(next(reader, 29));
        EventRead<String> last = Client.nextRead(reader);
        read.add(last.getEvent());
        peer.run(
                "offline",
                "g",
                "published",
                HEX.formatHex(bytes(last.getPosition().toBytes())));
        peer.run("read", "g", "reactive");
        peer.awaitValues(20);
        assertReadOnceInOrder(50, read, peer.values());
        // The peer leaves the group on close, and the next reader resumes at its position.
        write(client, 50, 20);
        peer.awaitValues(40);
        peer.close();
        write(client, 70, 5);
        assertThat(next(client.reader("next", "g"), 5)).containsExactlyInAnyOrderElementsOf(events(70, 5));
    }

    @Test
    void exchangesCheckpointsAndStreamCuts(Client client) throws Exception {
        client.createStream("a", 2);
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("published", "g");
        GroupPeerProcess peer = GroupPeerProcess.start(client, "a");
        write(client, 0, 40);
        List<String> read = new ArrayList<>();
        peer.run("read", "g", "reactive");
        readUntil(reader, read, () -> read.size() + peer.values().size() >= 40);
        StreamCut tail =
                client.streams().fetchStreamInfo(client.scope(), "a").join().getTailStreamCut();
        CompletableFuture<Checkpoint> pravegaCheckpoint = group.initiateCheckpoint("p", client.executor());
        readUntil(reader, read, pravegaCheckpoint::isDone);
        Checkpoint first = pravegaCheckpoint.get();
        assertThat(first.asImpl().getPositions().get(client.scopedStream("a"))).isEqualTo(tail);
        String firstHex = HEX.formatHex(bytes(first.toBytes()));
        List<String[]> lines = peer.run("checkpoint-from", firstHex);
        assertThat(lines.get(0)[1]).isEqualTo("p");
        assertThat(StreamCut.from(lines.get(1)[1])).isEqualTo(tail);
        write(client, 40, 20);
        readUntil(reader, read, () -> read.size() + peer.values().size() >= 60);
        CompletableFuture<List<String[]>> reactiveCheckpoint =
                CompletableFuture.supplyAsync(() -> peer.run("checkpoint", "g", "r"));
        readUntil(reader, read, reactiveCheckpoint::isDone);
        List<String[]> checkpoint = reactiveCheckpoint.get();
        StreamCut newTail =
                client.streams().fetchStreamInfo(client.scope(), "a").join().getTailStreamCut();
        assertThat(StreamCut.from(checkpoint.get(1)[1])).isEqualTo(newTail);
        Checkpoint second = Checkpoint.fromBytes(buffer(checkpoint.get(0)[2]));
        assertThat(second.getName()).isEqualTo("r");
        assertThat(second.asImpl().getPositions().get(client.scopedStream("a"))).isEqualTo(newTail);
        CompletableFuture<List<String[]>> cuts = CompletableFuture.supplyAsync(() -> peer.run("cuts", "g"));
        readUntil(reader, read, cuts::isDone);
        assertThat(StreamCut.from(cuts.get().get(0)[1])).isEqualTo(newTail);
        write(client, 60, 10);
        assertThat(Long.parseLong(peer.query("unread", "g")))
                .isEqualTo(group.getMetrics().unreadBytes())
                .isPositive();
        // Each client resets the group to a checkpoint taken by the other.
        ReaderGroupConfig atSecond = ReaderGroupConfig.builder()
                .disableAutomaticCheckpoints()
                .startFromCheckpoint(second)
                .build();
        group.resetReaderGroup(atSecond);
        // The reactive reader rejoins by itself.
        eventually(() -> segmentCount(group, "reactive") > 0);
        group.getOnlineReaders().forEach(name -> group.readerOffline(name, null));
        assertThat(peer.awaitReaderTermination()).contains("ClosedException");
        group.resetReaderGroup(atSecond);
        EventStreamReader<String> newReader = client.reader("again", "g");
        assertThat(next(newReader, 10)).containsExactlyInAnyOrderElementsOf(events(60, 10));
        peer.run("reset", "g", firstHex);
        assertReset(newReader);
        assertThat(next(client.reader("third", "g"), 30)).containsExactlyInAnyOrderElementsOf(events(40, 30));
    }

    private static int segmentCount(ReaderGroup group, String reader) {
        return segmentsByName(group).getOrDefault(reader, 0);
    }

    /** Returns the segment counts by reader name. The Pravega client lists members with their session suffix. */
    static Map<String, Integer> segmentsByName(ReaderGroup group) {
        return group.getReaderSegmentDistribution().getReaderSegmentDistribution().entrySet().stream()
                .collect(Collectors.toMap(
                        reader -> reader.getKey().replaceFirst("~.*", ""), Map.Entry::getValue, Integer::sum));
    }

    private static void assertReset(EventStreamReader<String> reader) {
        for (int i = 0; i < 30; i++) {
            try {
                reader.readNextEvent(1000);
            } catch (ReinitializationRequiredException e) {
                return;
            }
        }
        throw new AssertionError("reader was not notified of the group reset");
    }

    /** Polls the Pravega reader continuously, as an application would, until the condition holds. */
    private static void readUntil(EventStreamReader<String> reader, List<String> read, BooleanSupplier condition) {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime())
                    .as("waiting for the condition, %s events read by the Pravega reader", read.size())
                    .isLessThan(deadline);
            EventRead<String> event = reader.readNextEvent(50);
            if (event.getEvent() != null) {
                read.add(event.getEvent());
            }
        }
    }

    private static void write(Client client, int first, int count) {
        try (EventStreamWriter<String> writer = client.writer("a")) {
            write(writer, first, count);
        }
    }

    /** Writes {@code count} {@link #events} in per-key order and waits for all acknowledgements. */
    static void write(EventStreamWriter<String> writer, int first, int count) {
        List<CompletableFuture<Void>> writes = events(first, count).stream()
                .map(event -> writer.writeEvent(event.substring(0, event.indexOf('/')), event))
                .toList();
        writes.forEach(CompletableFuture::join);
    }

    static List<String> events(int first, int count) {
        return IntStream.range(first, first + count)
                .mapToObj(i -> i % KEYS + "/" + i)
                .toList();
    }

    /** Asserts that each event was read exactly once and that each reader saw per-key order. */
    @SafeVarargs
    static void assertReadOnceInOrder(int count, List<String>... parts) {
        List<String> all = new ArrayList<>();
        for (List<String> part : parts) {
            all.addAll(part);
            for (int key = 0; key < KEYS; key++) {
                String prefix = key + "/";
                assertThat(part.stream()
                                .filter(event -> event.startsWith(prefix))
                                .map(event -> Integer.parseInt(event.substring(prefix.length()))))
                        .isSorted();
            }
        }
        assertThat(all).containsExactlyInAnyOrderElementsOf(events(0, count));
    }

    private static ByteBuffer buffer(String hex) {
        return ByteBuffer.wrap(HEX.parseHex(hex));
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }
}
