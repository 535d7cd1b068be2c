/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the index that follows the last frame in a journal file and lists each partition's frame positions.
 */
final class FileIndex {
    private FileIndex() {}

    /** Writes an index without syncing it. */
    static void write(JournalFile file, long position, List<PartitionFrameRun> runs) throws IOException {
        int size = runs.stream()
                .mapToInt(entry -> 1 + entry.partition().length() + entry.run().indexBytes())
                .sum();
        ByteBuffer payload = ByteBuffer.allocate(size);
        for (PartitionFrameRun entry : runs) {
            payload.put((byte) entry.partition().length());
            payload.put(entry.partition().getBytes(StandardCharsets.US_ASCII));
            entry.run().encode(payload);
        }
        ByteBuffer header = ByteBuffer.allocate(EntryHeader.MAX_BYTES);
        EntryHeader.encode(header, file.tag(), position, 0, 0, "", payload.flip());
        file.channel().write(new ByteBuffer[] {header, payload}, position);
    }

    /** Reads the index at the given position. Returns null if it is missing or corrupt. */
    static @Nullable List<PartitionFrameRun> read(JournalFile file, long position) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(EntryHeader.MAX_BYTES);
        file.channel().read(header, position);
        EntryHeader index = EntryHeader.decode(header.flip(), file.tag());
        if (index == null
                || !index.isIndex()
                || position + index.bytes() + index.length() > file.channel().size()) {
            return null;
        }
        ByteBuffer entry = ByteBuffer.allocate(index.bytes() + index.length());
        file.channel().read(entry, position);
        return index.matchesChecksum(entry.flip()) ? decodeRuns(file, entry.position(index.bytes())) : null;
    }

    private static List<PartitionFrameRun> decodeRuns(JournalFile file, ByteBuffer payload) {
        List<PartitionFrameRun> runs = new ArrayList<>();
        while (payload.hasRemaining()) {
            byte[] name = new byte[payload.get()];
            payload.get(name);
            runs.add(
                    new PartitionFrameRun(new String(name, StandardCharsets.US_ASCII), FrameRun.decode(file, payload)));
        }
        return runs;
    }
}
