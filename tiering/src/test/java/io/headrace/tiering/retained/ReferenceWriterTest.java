/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.tiering.Callback;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.SeededBytes;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.TestChunkClient;
import io.headrace.tiering.retained.RetainedFileOptions.Space;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which writes are stored as references. */
class ReferenceWriterTest extends RetainedStorageFixture {

    /** Asserts that a chunk is readable, and returns whether its file contains all of its data. */
    private boolean isCopied(ChunkWriter writer) throws IOException {
        assertReads(writer.chunk(), 0, (int) writer.length());
        return Files.size(root.resolve(writer.chunk())) > writer.length();
    }

    @Test
    void copiesSmallWrites() throws IOException {
        restart(1_000, 1, Long.MAX_VALUE);

        assertThat(isCopied(write(create(A), 999))).isTrue();
        assertThat(list("files")).isEmpty();
        assertThat(isCopied(write(create(B), 1_000))).isFalse();
    }

    @Test
    void copiesSmallRanges() throws IOException {
        restart(1, 500, Long.MAX_VALUE);

        assertThat(isCopied(write(create(A), 998, 1))).isTrue();
        assertThat(isCopied(write(create(B), 999, 1))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void copiesWriteThatIsSpreadOverManyFiles(int files) throws IOException {
        restart(1_000, 1, Long.MAX_VALUE);
        ChunkWriter writer = create(A);
        LogRanges origin = new LogRanges("log");
        for (int file = 0; file < files; file++) {
            log(writer, 0, 1_000 / files, origin);
            journal.roll();
        }
        flush(writer, 1_000, origin);

        assertThat(isCopied(writer)).isEqualTo(files == 5);
    }

    @Test
    void copiesButStillReadsAndFreesIfReferencesAreDisabled() throws IOException {
        write(create(A), 1_000);
        restart(1, 0, Long.MAX_VALUE);

        assertThat(opened.storage().traits().referencesLog()).isFalse();
        assertThat(isCopied(write(create(B), 1_000))).isTrue();
        compact();
        assertThat(list("files")).isEmpty();
        assertReads(A, 0, 1_000);
    }

    @Test
    void copiesWhileHeapLimitIsExceeded() throws IOException {
        restart(1, 1, 1);

        assertThat(isCopied(write(create(A), 1_000))).isFalse();
        assertThat(isCopied(write(create(B), 1_000))).isTrue();
        delete(A);
        assertThat(isCopied(write(create("c.rec"), 1_000))).isFalse();
        compact();
        assertThat(isCopied(write(create("d.rec"), 1_000))).isFalse();
    }

    @Test
    void copiesDataThatJournalHasReleased() throws IOException {
        ChunkWriter writer = create(A);
        LogRanges origin = new LogRanges("log");
        log(writer, 0, 1_000, origin);
        journal.release();
        flush(writer, 1_000, origin);

        assertThat(isCopied(writer)).isTrue();
    }

    @Test
    void copiesAfterLinkFailureUntilNextFile() throws IOException {
        journal.setCanLink(false);
        assertThat(isCopied(write(create(A), 1_000))).isTrue();
        clean();
        assertThat(manager().problems()).isEmpty();

        journal.setCanLink(true);
        journal.roll();
        assertThat(isCopied(write(create(B), 1_000))).isFalse();
    }

    @Test
    void writesOnlyReferencesToFullDisk() throws IOException {
        space = new Space(true, 0);

        seal(write(create(A), 1_000));
        assertThatThrownBy(() -> copy(create(B), 1_000)).hasMessageContaining("no space left");
    }

    @Test
    void leavesNothingBehindWhenWritingToDeletedChunk() throws IOException {
        ChunkWriter writer = write(create(A), 1_000);
        delete(A);

        assertThatThrownBy(() -> write(writer, 1_000)).isInstanceOf(StorageException.class);
        journal.release();
        clean();
        assertThat(list("chunks")).isEmpty();
        assertThat(list("files")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void refersToJournalOnlyIfDataIsIncompressible(boolean isCompressible) throws IOException {
        int size = 600_000;
        byte[] data = isCompressible ? SeededBytes.compressible(1, size) : SeededBytes.of(1, size);
        List<ChunkLabel> labels = List.of(TestChunkClient.label(0, size));
        LogRanges origin = new LogRanges("p");
        journal.append(0, data, origin);
        ChunkWriter writer = create("p/labeled.rec");

        await((Callback<Long> written) -> writer.write(0, Unpooled.wrappedBuffer(data), origin, labels, written));

        assertThat(new RetainedDirectory(root).hasFiles()).isEqualTo(!isCompressible);
        assertThat(Files.size(root.resolve(writer.chunk()))).isLessThan(size / 3);
        restart();
        SyncChunkClient client = new SyncChunkClient(opened.storage());
        assertThat(client.read(writer.chunk(), 0, size)).isEqualTo(data);
        assertThat(client.readLabels(writer.chunk())).isEqualTo(labels);
    }
}
