/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import static io.headrace.tiering.TestChunkClient.label;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.StorageException.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Contract tests for checksummed chunks. The tests use a second client to read without a cached index. */
abstract class ChunkChecksumContract extends ChunkNamingContract {
    @Test
    void readsAnyRangeOfChecksummedChunk() {
        TestChunkClient chunks = newClient();
        int first = writeSize(chunks);
        TestChunkClient.Writer writer = chunks.create(name("a.rec"));
        writer.write(0, SeededBytes.of(1, first));
        writer.write(first, SeededBytes.of(1, first, 600_000));
        if (chunks.storage().traits().readableBeforeSeal()) {
            assertThat(newClient().read(name("a.rec"), 7, 600_000)).isEqualTo(SeededBytes.of(1, 7, 600_000));
        }
        assertThat(writer.seal()).isEqualTo(first + 600_000);

        TestChunkClient other = newClient();
        assertThat(other.read(name("a.rec"), first - 3, 300_000)).isEqualTo(SeededBytes.of(1, first - 3, 300_000));
        assertThat(other.read(name("a.rec"), 0, first + 600_000)).isEqualTo(SeededBytes.of(1, first + 600_000));
        assertFails(Kind.CORRUPT, () -> other.read(name("a.rec"), first, 600_001));
        assertFails(Kind.NOT_FOUND, () -> other.read(name("b.rec"), 0, 1));
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 6_000_000})
    void mergesChecksummedChunksAndKeepsSources(int size) {
        TestChunkClient chunks = newClient();
        chunks.put(name("a.rec"), SeededBytes.of(1, 500));
        chunks.put(name("b.rec"), SeededBytes.of(2, size));

        chunks.merge(name("c.rec"), List.of(new ChunkSlice(name("a.rec"), 400), new ChunkSlice(name("b.rec"), size)));

        assertThat(newClient().read(name("c.rec"), 0, 400 + size))
                .isEqualTo(SeededBytes.concat(SeededBytes.of(1, 400), SeededBytes.of(2, size)));
        assertThat(chunks.exists(name("a.rec"))).isTrue();
    }

    @Test
    void rejectsMergeOfUncheckedDataIntoChecksummedChunk() {
        TestChunkClient chunks = newClient();
        chunks.put(name("a"), SeededBytes.of(1, 5));
        assertFails(Kind.BAD_REQUEST, () -> chunks.merge(name("c.rec"), List.of(new ChunkSlice(name("a"), 5))));
    }

    @Test
    void compressesLabeledWritesAndMerges() {
        int size = 6_000_000;
        byte[] first = SeededBytes.compressible(1, size);
        byte[] second = SeededBytes.compressible(2, 500_000);
        TestChunkClient chunks = newClient();
        TestChunkClient.Writer writer = chunks.create(name("a.rec"));
        writer.write(first, label(0, size));
        writer.write(second, label(size, second.length));
        writer.seal();
        chunks.put(name("b.rec"), second, label(0, second.length));
        byte[] all = SeededBytes.concat(first, second, second);

        newClient()
                .merge(
                        name("c.rec"),
                        List.of(
                                new ChunkSlice(name("a.rec"), size + second.length),
                                new ChunkSlice(name("b.rec"), second.length)),
                        label(0, all.length));

        assertThat(chunks.length(name("a.rec"))).isLessThan(size / 3);
        assertThat(chunks.length(name("c.rec"))).isLessThan(size / 3);
        assertThat(chunks.read(name("c.rec"), 0, all.length)).isEqualTo(all);
        assertThat(chunks.readLabels(name("a.rec"))).containsExactly(label(0, size), label(size, second.length));
        assertThat(chunks.readLabels(name("c.rec"))).containsExactly(label(0, all.length));
    }
}
