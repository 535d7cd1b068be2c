/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/** What a {@link WriteOnceProcess} has promised so far. Thread-safe. */
final class WriteOnceModel {
    private final long[] firstFrames = new long[WriteOnceProcess.LOGS];
    private final long[] endFrames = new long[WriteOnceProcess.LOGS];
    private final Map<String, byte[]> chunks = new TreeMap<>();
    private final Set<String> deleted = new TreeSet<>();

    WriteOnceModel() {
        Arrays.fill(firstFrames, 1);
    }

    /** Returns the content of a frame. */
    static byte[] frame(int log, long frame) {
        SplittableRandom random = new SplittableRandom(frame * WriteOnceProcess.LOGS + log);
        byte[] bytes = new byte[random.nextInt(500, 30_000)];
        random.nextBytes(bytes);
        return bytes;
    }

    synchronized WriteOnceModel copy() {
        WriteOnceModel copy = new WriteOnceModel();
        Arrays.setAll(copy.firstFrames, log -> firstFrames[log]);
        Arrays.setAll(copy.endFrames, log -> endFrames[log]);
        copy.chunks.putAll(chunks);
        copy.deleted.addAll(deleted);
        return copy;
    }

    synchronized void onAppended(int log, long frame) {
        endFrames[log] = frame + 1;
    }

    synchronized void beforeTruncation(int log, long frame) {
        firstFrames[log] = Math.max(firstFrames[log], frame);
    }

    synchronized void onWritten(String chunk, byte[] data) {
        chunks.put(chunk, ByteBufUtil.getBytes(Unpooled.wrappedBuffer(content(chunk), data)));
    }

    synchronized void beforeDeletion(String chunk) {
        chunks.remove(chunk);
    }

    synchronized void onDeleted(String chunk) {
        deleted.add(chunk);
    }

    synchronized byte[] content(String chunk) {
        return chunks.getOrDefault(chunk, new byte[0]);
    }

    /** Recovers a disk, lets the process free and overwrite all that it can, and asserts that the promises hold. */
    void verify(PowerCutDisk disk) throws IOException {
        try (WriteOnceProcess process = new WriteOnceProcess(disk, 32)) {
            assertThat(process.chunks())
                    .as("chunks that return after their deletion")
                    .noneMatch(deleted::contains);
            process.overwriteSpares();
            verifyChunks(process);
            process.setShortOfSpace(true);
            process.cleanCompletely();
            assertThat(process.retained().problems()).isEmpty();
            process.overwriteSpares();
            verifyChunks(process);
            process.assertNothingLeaks();
            verifyFrames(process);
        }
    }

    void verifyChunks(WriteOnceProcess process) {
        chunks.forEach((chunk, data) -> assertThat(Arrays.mismatch(process.readChunk(chunk, data.length), data))
                .as("first wrong byte of %s", chunk)
                .isEqualTo(-1));
    }

    private void verifyFrames(WriteOnceProcess process) {
        for (int log = 0; log < WriteOnceProcess.LOGS; log++) {
            for (long frame = firstFrames[log]; frame < endFrames[log]; frame++) {
                assertThat(Arrays.mismatch(process.readFrame(log, frame), frame(log, frame)))
                        .as("first wrong byte of frame %d in log %d", frame, log)
                        .isEqualTo(-1);
            }
        }
    }
}
