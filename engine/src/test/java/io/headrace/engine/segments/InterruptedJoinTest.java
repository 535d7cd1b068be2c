/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.TieredPartition.FIRST;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.tiering.Callback;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.SyncChunkClient;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests changes that occur between the start of a join and its response. */
class InterruptedJoinTest {
    private static final int SOURCES = TieredPartition.OPTIONS.limits().minChunksPerMerge();
    private static final int CHUNK_BYTES = 1_000;

    /** A join whose target has been written, but whose response is withheld. */
    private record HeldJoin(String target, List<ChunkSlice> sources, Callback<Long> response) {}

    @TempDir
    Path directory;

    private final List<HeldJoin> held = new ArrayList<>();
    private ChunkStorage storage;
    private TieredPartition partition;
    private HeldJoin join;

    @BeforeEach
    void startJoin() {
        storage = ChunkStorages.open(directory.toUri());
        partition = new TieredPartition(holdingFirstJoin());
        // Each owner starts a new chunk, and the last one seals its chunk when it is idle.
        for (int i = 0; i < SOURCES; i++) {
            partition.runUntilIdle();
            partition.crash();
            partition.open(FIRST);
            partition.append(FIRST, CHUNK_BYTES);
            partition.status = TierStatus.NEW;
            partition.awaitFlushed();
        }
        partition.runUntil("the target is written", () -> !held.isEmpty());
        join = held.get(0);
    }

    @AfterEach
    void close() {
        partition.close();
        storage.close();
    }

    @Test
    void keepsTargetAfterPartialTruncation() {
        partition.execute(new SegmentCommand.Truncate(FIRST, CHUNK_BYTES - 1));
        completeJoin();
        assertThat(awaitChunks(1)).containsExactly(join.target);
        assertRecovers(CHUNK_BYTES - 1);
    }

    @Test
    void deletesTargetIfSourceWasDeleted() {
        partition.execute(new SegmentCommand.Truncate(FIRST, CHUNK_BYTES));
        awaitChunks(SOURCES);
        completeJoin();
        partition.runUntil("the join has ended", () -> storedChunks().size() < SOURCES);
        assertThat(storedChunks()).doesNotContain(join.target);
        awaitChunks(SOURCES - 1);
        assertRecovers(CHUNK_BYTES);
    }

    @Test
    void deletesTargetIfSegmentWasDeleted() {
        partition.execute(new SegmentCommand.Delete(FIRST));
        assertThat(awaitChunks(1)).containsExactly(join.target);
        completeJoin();
        awaitChunks(0);
    }

    @Test
    void deletesTargetIfSegmentWasMerged() {
        partition.open(TieredPartition.SECOND);
        partition.merge(TieredPartition.SECOND, FIRST);
        completeJoin();
        partition.runUntil("the target is deleted", () -> !storedChunks().contains(join.target));
        partition.crash();
        partition.assertContents(TieredPartition.SECOND, 0);
    }

    @Test
    void repeatsJoinAfterTimeout() {
        join.response.failed(new StorageException(StorageException.Kind.UNAVAILABLE, "timed out"));
        assertJoinedAgain();
    }

    @Test
    void repeatsJoinAfterCrash() {
        partition.crash();
        assertJoinedAgain();
    }

    @Test
    void repeatsJoinWhoseIntentWasLoggedByEarlierVersion() {
        logIntent();
        partition.crash();
        assertJoinedAgain();
    }

    @Test
    void deletesChunksOfLoggedIntentIfSegmentWasDeleted() {
        logIntent();
        partition.execute(new SegmentCommand.Delete(FIRST));
        partition.crash();
        awaitChunks(0);
    }

    @SuppressWarnings("unchecked") // The parameter types of ChunkStorage.merge.
    private ChunkStorage holdingFirstJoin() {
        InvocationHandler handler = (self, method, arguments) -> {
            if (method.getName().equals("merge") && held.isEmpty()) {
                HeldJoin first = new HeldJoin(
                        (String) arguments[0], (List<ChunkSlice>) arguments[1], (Callback<Long>) arguments[4]);
                arguments[4] = Callback.<Long>of(length -> held.add(first), first.response::failed);
            }
            return method.invoke(storage, arguments);
        };
        return (ChunkStorage)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {ChunkStorage.class}, handler);
    }

    private void completeJoin() {
        join.response.done((long) SOURCES * CHUNK_BYTES);
    }

    /** Logs the record that version 0.4.0 wrote before a join. */
    private void logIntent() {
        ChunkId target = idOf(join.target);
        List<Chunk.Source> sources = join.sources.stream()
                .map(slice -> new Chunk.Source(idOf(slice.chunk()).number(), CHUNK_BYTES))
                .toList();
        partition.submit(new InternalSegmentCommand.StorageTask(
                new TierRecord.JoinStarted(1, target.number(), target.epoch(), sources)::logTo));
        // The reply to a later change shows that the record is committed.
        partition.open(TieredPartition.SECOND);
    }

    private static ChunkId idOf(String chunk) {
        return ChunkId.parse(chunk.substring(chunk.indexOf('/') + 1)).orElseThrow();
    }

    private void assertJoinedAgain() {
        assertThat(awaitChunks(1)).doesNotContain(join.target);
        assertRecovers(0);
    }

    private void assertRecovers(int startOffset) {
        partition.crash();
        partition.assertContents(FIRST, startOffset);
    }

    /** Waits until the partition and the storage both have this many chunks, and returns their names. */
    private List<String> awaitChunks(int count) {
        partition.runUntil(count + " chunks remain", () -> {
            // Forces the checkpoint that must precede the deletion of joined sources.
            partition.reclaimBelow(partition.lastFrame() + 1);
            return partition.status.chunks() == count && storedChunks().size() == count;
        });
        return storedChunks();
    }

    private List<String> storedChunks() {
        List<String> names = new ArrayList<>();
        new SyncChunkClient(storage).list("", names::add);
        return names;
    }
}
