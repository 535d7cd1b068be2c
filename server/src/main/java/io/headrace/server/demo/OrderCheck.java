/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.demo;

import io.headrace.server.demo.WikipediaEdits.Edit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/** Verifies that every expected event is read exactly once and in order per routing key. */
final class OrderCheck {
    private static final int MAX_REPORTED = 5;

    private final Map<String, Queue<String>> expected = new HashMap<>();
    private final List<Edit> read = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private int problemCount;

    OrderCheck(List<Edit> edits) {
        for (Edit edit : edits) {
            expected.computeIfAbsent(edit.wiki(), wiki -> new ArrayDeque<>()).add(edit.json());
        }
    }

    void read(String event) {
        try {
            read(Edit.parse(event));
        } catch (IllegalArgumentException e) {
            report("unexpected event: " + event);
        }
    }

    private void read(Edit edit) {
        read.add(edit);
        Queue<String> queue = expected.get(edit.wiki());
        String next = queue == null ? null : queue.peek();
        if (queue == null || next == null) {
            report("unexpected or duplicate event: " + edit.json());
        } else if (next.equals(edit.json())) {
            queue.remove();
        } else {
            report("out of order in " + edit.wiki() + ": expected " + next + ", read " + edit.json());
            queue.remove(edit.json());
        }
    }

    /** Returns the valid edits read so far. */
    List<Edit> edits() {
        return read;
    }

    /**
     * Returns the first few problems and a count of the rest, or an empty list if there are none. Call after all events
     * have been read.
     */
    List<String> problems() {
        List<String> all = new ArrayList<>(problems);
        if (problemCount > problems.size()) {
            all.add("and " + (problemCount - problems.size()) + " more");
        }
        int missing = expected.values().stream().mapToInt(Queue::size).sum();
        if (missing > 0) {
            all.add("missing: " + missing);
        }
        return all;
    }

    private void report(String problem) {
        problemCount++;
        if (problems.size() < MAX_REPORTED) {
            problems.add(problem);
        }
    }
}
