/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.assertNothingToRead;
import static io.headrace.compatibility.Client.next;
import static io.headrace.compatibility.Client.sizedEvent;
import static io.headrace.compatibility.FailureAssertions.awaitFailure;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pravega.client.stream.Checkpoint;
import io.pravega.client.stream.EventRead;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.ReaderGroup;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.ReinitializationRequiredException;
import io.pravega.client.stream.Stream;
import io.pravega.client.stream.StreamCut;
import io.pravega.client.stream.impl.CheckpointFailedException;
import io.pravega.client.stream.impl.MaxNumberOfCheckpointsExceededException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@DisplayName("Checkpoints")
class CheckpointTest {
    @Tag(Server.CLUSTER)
    @Case({"CKP-01", "CKP-02"})
    void resetsToCheckpoint(Client client) throws Exception {
        client.createStream("a", 1);
        client.write("a", "1", "2", "3");
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader, 2)).containsExactly("1", "2");
        CompletableFuture<Checkpoint> future = group.initiateCheckpoint("c", client.executor());
        assertThat(future).isNotDone();
        EventRead<String> read = reader.readNextEvent(10_000);
        assertThat(read.isCheckpoint()).isTrue();
        assertThat(read.getCheckpointName()).isEqualTo("c");
        assertThat(read.getEvent()).isNull();
        assertThat(next(reader)).isEqualTo("3");
        Checkpoint checkpoint = future.get(HANG_SECONDS, TimeUnit.SECONDS);
        assertThat(checkpoint.getName()).isEqualTo("c");

        group.resetReaderGroup(configStartingAt(client, checkpoint));
        assertReinitialization(reader);
        assertThat(next(client.reader("r2", "g"))).isEqualTo("3");
    }

    @Case("CKP-03")
    void completesCheckpointWithoutExecutor(Client client) throws Exception {
        client.createStream("a", 1);
        client.write("a", "1", "2");
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader)).isEqualTo("1");
        CompletableFuture<Checkpoint> future = group.initiateCheckpoint("c");
        assertThat(reader.readNextEvent(10_000).isCheckpoint()).isTrue();
        assertThat(next(reader)).isEqualTo("2");
        Checkpoint checkpoint = future.get(HANG_SECONDS, TimeUnit.SECONDS);
        group.resetReaderGroup(configStartingAt(client, checkpoint));
        assertThat(next(client.reader("r2", "g"))).isEqualTo("2");
    }

    @Case({"CKP-04", "CKP-15"})
    void resetsToLastCheckpoint(Client client) throws Exception {
        client.createStream("a", 1);
        client.write("a", "1", "2", "3", "4");
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader)).isEqualTo("1");
        CompletableFuture<Checkpoint> checkpoint = group.initiateCheckpoint("c", client.executor());
        assertThat(reader.readNextEvent(10_000).isCheckpoint()).isTrue();
        assertThat(next(reader)).isEqualTo("2");
        assertThat(checkpoint.get(HANG_SECONDS, TimeUnit.SECONDS)).isNotNull();

        CompletableFuture<Map<Stream, StreamCut>> silent = group.generateStreamCuts(client.executor());
        EventRead<String> read = reader.readNextEvent(10_000);
        assertThat(read.isCheckpoint()).isFalse();
        assertThat(read.getEvent()).isEqualTo("3");
        assertThat(next(reader)).isEqualTo("4");
        assertThat(Client.pollUntilDone(reader, silent)).hasSize(1);

        group.resetReaderGroup();
        assertReinitialization(reader);
        assertThat(next(client.reader("r2", "g"), 3)).containsExactly("2", "3", "4");
    }

    @Case("CKP-05")
    void resetsToHeadWithoutCheckpoint(Client client) {
        client.createStream("a", 1);
        client.write("a", "1", "2");
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader, 2)).containsExactly("1", "2");
        group.resetReaderGroup();
        assertReinitialization(reader);
        assertThat(next(client.reader("r2", "g"), 2)).containsExactly("1", "2");
    }

    @Case("CKP-06")
    void resetsToStartCutWithoutCheckpoint(Client client) {
        client.createStream("a", 1);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30), sizedEvent("3", 30));
        ReaderGroup group = client.createGroup(
                "g",
                ReaderGroupConfig.builder().disableAutomaticCheckpoints().stream(
                                client.scopedStream("a"), SegmentIds.cut(client, "a", Map.of(0L, 30L)))
                        .build());
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader, 2)).containsExactly(sizedEvent("2", 30), sizedEvent("3", 30));
        group.resetReaderGroup();
        assertThat(next(client.reader("r2", "g"), 2)).containsExactly(sizedEvent("2", 30), sizedEvent("3", 30));
    }

    @Case("CKP-07")
    void addsAndRemovesStreamsOnReset(Client client) {
        client.createStream("a", 1);
        client.createStream("b", 1);
        client.createStream("c", 1);
        client.write("a", "a1", "a2");
        client.write("b", "b1");
        client.write("c", "c1");
        ReaderGroup group = client.createGroup("g", "a", "b");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader, 3)).containsExactlyInAnyOrder("a1", "a2", "b1");
        Checkpoint checkpoint = client.checkpoint(group, reader, "c");
        client.write("a", "a3");
        group.resetReaderGroup(ReaderGroupConfig.builder().disableAutomaticCheckpoints().stream(
                        client.scopedStream("a"),
                        checkpoint.asImpl().getPositions().get(client.scopedStream("a")))
                .stream(client.scopedStream("c"))
                .build());
        EventStreamReader<String> newReader = client.reader("r2", "g");
        assertThat(next(newReader, 2)).containsExactlyInAnyOrder("a3", "c1");
        assertNothingToRead(newReader);
    }

    @Case("CKP-08")
    void waitsForReadersWithoutSegments(Client client) throws Exception {
        client.createStream("a", 1);
        client.write("a", "1");
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> busy = client.reader("r1", "g");
        assertThat(next(busy)).isEqualTo("1");
        EventStreamReader<String> idle = client.reader("r2", "g");
        assertNothingToRead(idle);
        CompletableFuture<Checkpoint> checkpoint = group.initiateCheckpoint("c", client.executor());
        assertThat(busy.readNextEvent(10_000).getCheckpointName()).isEqualTo("c");
        assertNothingToRead(busy);
        assertThat(checkpoint).isNotDone();
        assertThat(idle.readNextEvent(10_000).getCheckpointName()).isEqualTo("c");
        assertNothingToRead(idle);
        assertThat(checkpoint.get(HANG_SECONDS, TimeUnit.SECONDS).getName()).isEqualTo("c");
    }

    @Case("CKP-09")
    void limitsOutstandingCheckpoints(Client client) {
        client.createStream("a", 1);
        ReaderGroup group = client.createGroup(
                "g",
                ReaderGroupConfig.builder()
                        .disableAutomaticCheckpoints()
                        .groupRefreshTimeMillis(1)
                        .maxOutstandingCheckpointRequest(2)
                        .stream(client.scopedStream("a"))
                        .build());
        assertNothingToRead(client.reader("r", "g"));
        assertThat(group.initiateCheckpoint("c1", client.executor())).isNotDone();
        assertThat(group.initiateCheckpoint("c2", client.executor())).isNotDone();
        assertThat(awaitFailure(group.initiateCheckpoint("c3", client.executor())))
                .isInstanceOf(MaxNumberOfCheckpointsExceededException.class);
    }

    @Case("CKP-10")
    void cancelsOutstandingCheckpoints(Client client) throws Exception {
        client.createStream("a", 1);
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertNothingToRead(reader);
        CompletableFuture<Checkpoint> one = group.initiateCheckpoint("c1", client.executor());
        CompletableFuture<Checkpoint> two = group.initiateCheckpoint("c2", client.executor());
        group.cancelOutstandingCheckpoints();
        assertThat(awaitFailure(one)).isInstanceOf(CheckpointFailedException.class);
        assertThat(awaitFailure(two)).isInstanceOf(CheckpointFailedException.class);
        assertThat(client.checkpoint(group, reader, "c3").getName()).isEqualTo("c3");
    }

    @Case("CKP-11")
    void completesCheckpointAtEndOfSealedStream(Client client) {
        client.createStream("a", 1);
        client.write("a", "1", "2");
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader, 2)).containsExactly("1", "2");
        assertNothingToRead(reader);
        assertThat(client.checkpoint(group, reader, "c").getName()).isEqualTo("c");
    }

    @Case("CKP-12")
    void takesAutomaticCheckpoints(Client client) {
        client.createStream("a", 1);
        long start = System.nanoTime();
        client.createGroup("g", autoCheckpointConfig(client));
        EventStreamReader<String> reader = client.reader("r", "g");
        for (int i = 0; i < 3; i++) {
            awaitCheckpoint(reader);
        }
        // Three checkpoints span roughly two 2-second intervals.
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(3));
    }

    private static void awaitCheckpoint(EventStreamReader<String> reader) {
        eventually("an automatic checkpoint", () -> reader.readNextEvent(100).isCheckpoint());
    }

    @Case("CKP-13")
    void runsOneAutomaticCheckpointAtATime(Client client) {
        client.createStream("a", 1);
        client.createGroup("g", autoCheckpointConfig(client));
        EventStreamReader<String> reader = client.reader("r", "g");
        // Read only once: if this read returns the first checkpoint, a second read would complete it.
        assertThat(client.reader("idle", "g").readNextEvent(300).getEvent()).isNull();
        awaitCheckpoint(reader);
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(6);
        while (System.nanoTime() < end) {
            assertThat(reader.readNextEvent(100).isCheckpoint()).isFalse();
        }
    }

    @Case("CKP-14")
    void resetsToDeserializedCheckpoint(Client client) {
        client.createStream("a", 1);
        client.write("a", "1", "2");
        ReaderGroup group = client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader, 2)).containsExactly("1", "2");
        Checkpoint checkpoint = client.checkpoint(group, reader, "c");
        client.write("a", "3");
        Checkpoint copy = Checkpoint.fromBytes(checkpoint.toBytes());
        assertThat(copy).isEqualTo(checkpoint);
        Client twin = client.newClientInSameScope();
        twin.groups().getReaderGroup("g").resetReaderGroup(configStartingAt(client, copy));
        assertThat(next(twin.reader("r2", "g"))).isEqualTo("3");
    }

    private static ReaderGroupConfig autoCheckpointConfig(Client client) {
        return ReaderGroupConfig.builder().automaticCheckpointIntervalMillis(2000).groupRefreshTimeMillis(200).stream(
                        client.scopedStream("a"))
                .build();
    }

    private static ReaderGroupConfig configStartingAt(Client client, Checkpoint checkpoint) {
        assertThat(checkpoint.asImpl().getPositions()).containsKey(client.scopedStream("a"));
        return ReaderGroupConfig.builder()
                .disableAutomaticCheckpoints()
                .groupRefreshTimeMillis(1)
                .startFromCheckpoint(checkpoint)
                .build();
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
