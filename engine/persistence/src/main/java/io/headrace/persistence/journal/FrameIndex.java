/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Where the frames of one partition are. The writer adds frames, a background thread removes them, and any thread may look
 * them up.
 */
final class FrameIndex {
    /** While frames are copied, those that are not yet are only in the run that is copied from. So runs may overlap. */
    private final ConcurrentSkipListMap<Key, FrameRun> runs = new ConcurrentSkipListMap<>();

    /** After a kill, frames that were being copied are copied once more: so one file may have them twice. */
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
        run.file().used();
        runs.put(Key.of(run), run);
    }

    /** The run that has a frame; null if none does. */
    @Nullable
    FrameRun find(long frame) {
        Map.Entry<Key, FrameRun> entry = runs.floorEntry(new Key(frame, Long.MAX_VALUE, 0));
        while (entry != null && !entry.getValue().contains(frame)) {
            entry = runs.lowerEntry(entry.getKey());
        }
        return entry == null ? null : entry.getValue();
    }

    /** The first frame from {@code frame} on that is nowhere. */
    long firstMissing(long frame) {
        long next = frame;
        for (FrameRun run = find(next); run != null; run = find(next)) {
            next = run.end();
        }
        return next;
    }

    /** Number after the newest frame; 0 if there is none. */
    long end() {
        return runs.values().stream().mapToLong(FrameRun::end).max().orElse(0);
    }

    /** Removes the runs that have no frame from {@code first} on, and to which none will be added. */
    void removeBelow(long first) {
        Iterator<FrameRun> all = runs.headMap(new Key(first, 0, 0)).values().iterator();
        while (all.hasNext()) {
            FrameRun run = all.next();
            if (run.file().isComplete() && run.end() <= first) {
                all.remove();
                run.file().unused();
            }
        }
    }

    /** Removes a run whose frames are elsewhere, too. */
    void remove(FrameRun run) {
        if (runs.remove(Key.of(run), run)) {
            run.file().unused();
        }
    }

    /** The runs in one file. */
    Iterable<FrameRun> in(JournalFile file) {
        return runs.values().stream().filter(run -> run.file() == file).toList();
    }

    /** The first frame that is in none of the files before {@code file}. */
    long firstFrameFrom(long file) {
        return runs.values().stream()
                .filter(run -> run.file().number() < file)
                .mapToLong(FrameRun::end)
                .max()
                .orElse(0);
    }
}
