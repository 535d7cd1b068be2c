/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.integrity;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the scrubber's progress per partition. Progress is saved to a file so that a long pass can finish despite
 * restarts.
 */
final class ScrubPositions {
    private static final Logger LOG = LoggerFactory.getLogger(ScrubPositions.class);

    /**
     * The progress in one partition.
     *
     * @param segmentId 0 between passes
     * @param startedMillis start of the current or previous pass, since the Unix epoch
     */
    record Cursor(long segmentId, long offset, long startedMillis) {}

    private final Path file;
    private final Map<String, Cursor> cursors = new TreeMap<>();
    private boolean changed;

    ScrubPositions(Path file) {
        this.file = file;
        try {
            for (String line : Files.readAllLines(file)) {
                String[] fields = line.split(" ", -1);
                cursors.put(
                        fields[0],
                        new Cursor(Long.parseLong(fields[1]), Long.parseLong(fields[2]), Long.parseLong(fields[3])));
            }
        } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
            LOG.debug("Cannot read {}; scrubbing from the beginning", file, e);
        }
    }

    Cursor get(String partition) {
        return cursors.getOrDefault(partition, new Cursor(0, 0, 0));
    }

    void put(String partition, Cursor cursor) {
        cursors.put(partition, cursor);
        changed = true;
    }

    /** Not synced: losing the file only repeats work. */
    void save() {
        if (!changed) {
            return;
        }
        List<String> lines = new ArrayList<>();
        cursors.forEach((partition, at) ->
                lines.add(partition + " " + at.segmentId + " " + at.offset + " " + at.startedMillis));
        try {
            Files.write(file, lines);
            changed = false;
        } catch (IOException e) {
            LOG.debug("Cannot write {}", file, e);
        }
    }
}
