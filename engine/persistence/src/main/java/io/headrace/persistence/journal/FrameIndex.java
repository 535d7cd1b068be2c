/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps a partition's frame numbers to journal positions. The writer thread adds frames, the background thread removes
 * them, and any thread may look them up.
 */
final class FrameIndex {
    /** Runs may overlap, because a source run is retained until all of its frames have been copied. */
    private final ConcurrentSkipListMap<Key, FrameRun> runs = new ConcurrentSkipListMap<>();

    /** Includes the position because one file may contain a frame twice: a copy interrupted by a kill is repeated. */
    private record Key(long firstFrame, long file, long position) implements Comparable<Key> {
        static Key of(FrameRun run) {
            return new Key(run.firstFrame(), run.file().number(), run.position(run.firstFrame()));
        }

        @Override
        public int compareTo(Key other) {
            int byFrame = Long.compare(firstFrame, other.firstFrame);
            int byFile = byFrame == 0 ? Long.compare(file, other.file) : byFrame;
            return byFile == 0 ? Long.compare(position, other.position) : byFile;
        }
    }

    void add(FrameRun run) {
        run.file().retain();
        runs.put(Key.of(run), run);
    }

    /** Returns the run that contains the frame, or null if not found. */
    @Nullable
    FrameRun find(long frame) {
        Map.Entry<Key, FrameRun> entry = runs.floorEntry(new Key(frame, Long.MAX_VALUE, 0));
        while (entry != null && !entry.getValue().contains(frame)) {
            entry = runs.lowerEntry(entry.getKey());
        }
        return entry == null ? null : entry.getValue();
    }

    /** Returns the first missing frame number at or after {@code frame}. */
    long firstMissing(long frame) {
        long next = frame;
        for (FrameRun run = find(next); run != null; run = find(next)) {
            next = run.end();
        }
        return next;
    }

    /** Returns the highest frame number plus one, or 0 if the index is empty. */
    long end() {
        return runs.values().stream().mapToLong(FrameRun::end).max().orElse(0);
    }

    /** Removes the runs in completed files that contain only frames below {@code first}. */
    void removeBelow(long first) {
        Iterator<FrameRun> iterator =
                runs.headMap(new Key(first, 0, 0)).values().iterator();
        while (iterator.hasNext()) {
            FrameRun run = iterator.next();
            if (run.file().isComplete() && run.end() <= first) {
                iterator.remove();
                run.file().release();
            }
        }
    }

    /** Removes a run whose frames have been copied elsewhere. */
    void remove(FrameRun run) {
        if (runs.remove(Key.of(run), run)) {
            run.file().release();
        }
    }

    /** Returns the runs in the given file. */
    Iterable<FrameRun> runsIn(JournalFile file) {
        return runs.values().stream().filter(run -> run.file() == file).toList();
    }

    /** Returns the first frame number that follows all frames in files older than {@code file}. */
    long firstFrameFrom(long file) {
        return runs.values().stream()
                .filter(run -> run.file().number() < file)
                .mapToLong(FrameRun::end)
                .max()
                .orElse(0);
    }
}
