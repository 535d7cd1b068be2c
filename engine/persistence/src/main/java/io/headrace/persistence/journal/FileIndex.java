/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The index behind the last frame of a journal file: where the frames of each partition are. */
final class FileIndex {
    private FileIndex() {}

    /** Writes an index, without a sync. */
    static void write(JournalFile file, long position, List<NamedRun> runs) throws IOException {
        int size = runs.stream()
                .mapToInt(named -> 1 + named.partition().length() + named.run().indexBytes())
                .sum();
        ByteBuffer payload = ByteBuffer.allocate(size);
        for (NamedRun named : runs) {
            payload.put((byte) named.partition().length());
            payload.put(named.partition().getBytes(StandardCharsets.US_ASCII));
            named.run().put(payload);
        }
        ByteBuffer header = ByteBuffer.allocate(EntryHeader.MAX_BYTES);
        EntryHeader.put(header, file.tag(), position, 0, 0, "", payload.flip());
        file.channel().write(new ByteBuffer[] {header, payload}, position);
    }

    /** Reads the index at a position; null if there is none, or it is damaged. */
    static @Nullable List<NamedRun> read(JournalFile file, long position) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(EntryHeader.MAX_BYTES);
        file.channel().read(header, position);
        EntryHeader index = EntryHeader.of(header.flip(), file.tag());
        if (index == null
                || !index.isIndex()
                || position + index.bytes() + index.length() > file.channel().size()) {
            return null;
        }
        ByteBuffer entry = ByteBuffer.allocate(index.bytes() + index.length());
        file.channel().read(entry, position);
        return index.isOf(entry.flip()) ? runs(file, entry.position(index.bytes())) : null;
    }

    private static List<NamedRun> runs(JournalFile file, ByteBuffer payload) {
        List<NamedRun> runs = new ArrayList<>();
        while (payload.hasRemaining()) {
            byte[] name = new byte[payload.get()];
            payload.get(name);
            runs.add(new NamedRun(new String(name, StandardCharsets.US_ASCII), FrameRun.of(file, payload)));
        }
        return runs;
    }
}
