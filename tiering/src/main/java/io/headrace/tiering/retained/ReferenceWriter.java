/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.record.FileUsage;
import io.headrace.tiering.record.RangeReference;
import io.headrace.tiering.record.ReferenceStore;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns large writes into references, and links the journal files that they need. Thread-safe; methods block. */
final class ReferenceWriter {

    private static final Logger LOG = LoggerFactory.getLogger(ReferenceWriter.class);

    private final RetainedDirectory directory;
    private final LivenessTable table;
    private final SharedJournal journal;
    private final RetainedFileOptions options;
    private final SecureRandom random = new SecureRandom();

    /** The IDs of the open retained files, by journal file number. Their links are durable. */
    private final Map<Long, Long> linked = new ConcurrentHashMap<>();

    /** The journal file for which linking last failed, or 0 after a success. Guarded by this. */
    private long unlinkable;

    ReferenceWriter(
            RetainedDirectory directory, LivenessTable table, SharedJournal journal, RetainedFileOptions options) {
        this.directory = directory;
        this.table = table;
        this.journal = journal;
        this.options = options;
    }

    /** Returns whether a write is large enough, and has large enough ranges, to be stored as references. */
    boolean accepts(ChunkName chunk, ByteBuf data, LogRanges origin) {
        return options.minRangeBytes() > 0
                && origin.bytes() == data.readableBytes()
                && origin.bytes() >= Math.max(options.minWriteBytes(), (long) origin.count() * options.minRangeBytes())
                && table.heapBytes() < options.heapBytes()
                && RetainedDirectory.supports(chunk);
    }

    /** Implements {@link ReferenceStore#write} for an accepted write. The caller must hold the chunk's lock. */
    boolean write(ReferenceStore.Appender chunk, ByteBuf data, LogRanges origin) throws IOException {
        List<SharedJournal.Location> frames = locate(origin);
        Map<Long, Long> ids = linkAll(frames, origin.bytes());
        if (ids.isEmpty()) {
            return false;
        }
        List<RangeReference> ranges = new ArrayList<>();
        ByteBuf remaining = data.slice();
        long offset = chunk.length();
        for (int i = 0; i < origin.count(); i++) {
            long id = Objects.requireNonNull(ids.get(frames.get(i).file()));
            int start = frames.get(i).position() + origin.position(i);
            for (ByteBuf part = remaining.readSlice(origin.length(i)); part.isReadable(); ) {
                RangeReference range = RangeReference.of(offset, id, start + part.readerIndex(), part);
                ranges.add(range);
                part.skipBytes(range.length());
                offset = range.end();
            }
        }
        return append(chunk, ranges, ids.values());
    }

    private boolean append(ReferenceStore.Appender chunk, List<RangeReference> ranges, Collection<Long> files)
            throws IOException {
        String name = chunk.name().name();
        FileUsage before = table.usage(name);
        if (before.count() == 0) {
            // A write that timed out can run after its chunk was deleted, and must not leave a marker behind.
            if (!Files.exists(directory.chunkFile(chunk.name()))) {
                return false;
            }
            directory.create(directory.marker(chunk.name()));
        }
        if (!table.pin(name, before.plus(ranges, chunk.storedLength()), files)) {
            return false;
        }
        long referencedBytes;
        try {
            referencedBytes = chunk.appendReferences(ranges);
        } catch (IOException | RuntimeException | Error e) {
            // The write is not acknowledged, so its references are never read even if they reached the disk.
            table.setUsage(name, before);
            throw e;
        }
        try {
            directory.updateMarker(chunk.name(), referencedBytes);
        } catch (IOException e) {
            LOG.debug("Failed to update the marker of {}; its previous value remains valid", name, e);
        }
        return true;
    }

    /** Returns the location of each range's frame, or an empty list if the journal lacks one of them. */
    private List<SharedJournal.Location> locate(LogRanges origin) {
        List<SharedJournal.Location> frames = new ArrayList<>(origin.count());
        for (int i = 0; i < origin.count(); i++) {
            SharedJournal.Location frame = i > 0 && origin.frame(i) == origin.frame(i - 1)
                    ? frames.get(i - 1)
                    : journal.locate(origin.log(), origin.frame(i));
            if (frame == null) {
                return List.of();
            }
            frames.add(frame);
        }
        return Collections.unmodifiableList(frames);
    }

    /** Returns retained file IDs by journal file number, or an empty map if the data must be copied. */
    private Map<Long, Long> linkAll(List<SharedJournal.Location> frames, long bytes) {
        long[] files = frames.stream()
                .mapToLong(SharedJournal.Location::file)
                .distinct()
                .toArray();
        if (bytes < files.length * (options.minWriteBytes() / 4L)) {
            return Map.of();
        }
        Map<Long, Long> ids = new HashMap<>();
        for (long file : files) {
            if (!linked.containsKey(file)) {
                link(file);
            }
            Long id = linked.get(file);
            if (id == null) {
                return Map.of();
            }
            ids.put(file, id);
        }
        return Collections.unmodifiableMap(ids);
    }

    private synchronized void link(long file) {
        if (linked.containsKey(file) || file == unlinkable) {
            return;
        }
        long id = random.nextLong();
        table.open(id);
        try {
            if (journal.link(file, directory.file(id))) {
                directory.syncLink(id);
                linked.put(file, id);
                unlinkable = 0;
                return;
            }
        } catch (IOException e) {
            if (unlinkable == 0 && !Thread.currentThread().isInterrupted()) {
                LOG.warn(
                        "Copying data to long-term storage because a journal file cannot be linked there: {}",
                        e.toString());
            }
            unlinkable = file;
        }
        table.close(id, 0);
    }

    /** Closes the retained files that the journal has released. Called only by the cleaner. */
    void closeReleasedFiles() throws IOException {
        for (Map.Entry<Long, Long> file : Map.copyOf(linked).entrySet()) {
            if (!journal.contains(file.getKey())) {
                Path path = directory.file(file.getValue());
                table.close(file.getValue(), Files.notExists(path) ? 0 : Files.size(path));
                linked.remove(file.getKey());
            }
        }
    }
}
