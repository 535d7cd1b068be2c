/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import io.headrace.tiering.record.FileUsage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Counts the live bytes of each retained file. A file is open while it accepts new references, and only a closed file
 * can be freed. Thread-safe and free of I/O; the caller must hold a chunk's lock to change its usage.
 */
final class LivenessTable {

    /** Estimated heap size of a chunk's entry, including its name but not its files. */
    private static final int CHUNK_ENTRY_BYTES = 160;

    private static final class RetainedFile {
        boolean isOpen;

        /** Whether the file predates startup and the scan has not finished, so that references may be uncounted. */
        boolean isUnscanned;

        boolean isForced;
        long bytes;
        long liveBytes;
    }

    private final Map<Long, RetainedFile> files = new HashMap<>();
    private final Map<String, FileUsage> chunks = new HashMap<>();
    private long heapBytes;
    private long bytes;
    private long liveBytes;
    private boolean hasChanged;

    /** Adds an open file. Must precede the creation of its link, so that the scan does not add it. */
    synchronized void open(long id) {
        RetainedFile file = new RetainedFile();
        file.isOpen = true;
        files.put(id, file);
    }

    /** Closes a file, whose size is now final. */
    synchronized void close(long id, long size) {
        RetainedFile file = Objects.requireNonNull(files.get(id));
        file.isOpen = false;
        file.bytes = size;
        bytes += size;
        liveBytes += file.liveBytes;
        hasChanged = true;
    }

    /** Adds a closed file that was found on disk, unless it is known. Returns whether it was added. */
    synchronized boolean addUnscanned(long id, long size) {
        if (files.containsKey(id)) {
            return false;
        }
        RetainedFile file = new RetainedFile();
        file.isUnscanned = true;
        files.put(id, file);
        close(id, size);
        return true;
    }

    synchronized void onScanCompleted() {
        files.values().forEach(file -> file.isUnscanned = false);
        hasChanged = true;
    }

    /** Removes a closed file. */
    synchronized void remove(long id) {
        RetainedFile file = Objects.requireNonNull(files.remove(id));
        bytes -= file.bytes;
        liveBytes -= file.liveBytes;
        hasChanged = true;
    }

    synchronized boolean contains(long id) {
        return files.containsKey(id);
    }

    synchronized FileUsage usage(String chunk) {
        return chunks.getOrDefault(chunk, FileUsage.NONE);
    }

    /** Sets a usage that adds references to the given files. Returns false and does nothing unless all are open. */
    synchronized boolean pin(String chunk, FileUsage usage, Collection<Long> referenced) {
        boolean areOpen = referenced.stream().map(files::get).allMatch(file -> file != null && file.isOpen);
        if (areOpen) {
            setUsage(chunk, usage);
        }
        return areOpen;
    }

    /** Replaces a chunk's usage, ignoring files that have been freed. */
    synchronized void setUsage(String chunk, FileUsage usage) {
        FileUsage current = usage.filter(files::containsKey);
        FileUsage previous = current.count() == 0 ? chunks.remove(chunk) : chunks.put(chunk, current);
        long liveBefore = liveBytes;
        count(Objects.requireNonNullElse(previous, FileUsage.NONE), -1);
        count(current, 1);
        hasChanged |= liveBytes < liveBefore;
    }

    private void count(FileUsage usage, long sign) {
        if (usage.count() > 0) {
            heapBytes += sign * (CHUNK_ENTRY_BYTES + usage.count() * FileUsage.ENTRY_BYTES);
        }
        for (int i = 0; i < usage.count(); i++) {
            RetainedFile file = files.get(usage.file(i));
            if (file != null) {
                file.liveBytes += sign * usage.bytes(i);
                liveBytes += file.isOpen ? 0 : sign * usage.bytes(i);
            }
        }
    }

    /** Returns the chunks that refer to a file. */
    synchronized List<String> chunksOf(long id) {
        return chunks.entrySet().stream()
                .filter(chunk -> chunk.getValue().indexOf(id) >= 0)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the files that may be freed, and resets {@link #hasChanged}. */
    synchronized List<CleaningPolicy.Candidate> candidates() {
        hasChanged = false;
        List<CleaningPolicy.Candidate> candidates = new ArrayList<>();
        files.forEach((id, file) -> {
            if (!file.isOpen && !file.isUnscanned) {
                candidates.add(new CleaningPolicy.Candidate(id, file.bytes, file.liveBytes, file.isForced));
            }
        });
        return candidates;
    }

    /** Returns whether the candidates may have changed since they were last requested. */
    synchronized boolean hasChanged() {
        return hasChanged;
    }

    /** Requests the removal of all closed files. */
    synchronized void forceClosedFiles() {
        files.values().forEach(file -> file.isForced = !file.isOpen);
        hasChanged = true;
    }

    synchronized boolean hasForcedFiles() {
        return files.values().stream().anyMatch(file -> file.isForced);
    }

    /** Returns the estimated heap size of the chunks' entries. */
    synchronized long heapBytes() {
        return heapBytes;
    }

    /** Returns the size of the closed files. */
    synchronized long bytes() {
        return bytes;
    }

    /** Returns the part of the closed files that no known chunk refers to. */
    synchronized long obsoleteBytes() {
        return Math.max(0, bytes - liveBytes);
    }
}
