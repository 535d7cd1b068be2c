/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.flink.api.connector.sink2.WriterInitContext;

/**
 * A writer name that is unique per attempt. It distinguishes a subtask's writes from those of other subtasks and of its
 * own previous attempts.
 *
 * @param sink the sink name, stable across job restarts
 * @param subtask the zero-based subtask index
 * @param subtasks the current sink parallelism
 * @param start a random ID for this attempt
 */
record WriterName(String sink, int subtask, int subtasks, String start) {
    private static final Pattern IN_SINK = Pattern.compile("\\.(\\d{1,9})\\.([0-9a-f]+)");

    /**
     * Creates a name for a new attempt.
     *
     * @param sink the configured sink name, or empty to derive it from the job and operator IDs
     */
    static WriterName of(String sink, WriterInitContext context) {
        String known = sink.isEmpty()
                ? "flink-" + context.getJobInfo().getJobId() + "-"
                        + context.metricGroup().getAllVariables().getOrDefault("<operator_id>", "sink")
                : sink;
        return new WriterName(
                known,
                context.getTaskInfo().getIndexOfThisSubtask(),
                context.getTaskInfo().getNumberOfParallelSubtasks(),
                UUID.randomUUID().toString().substring(0, 8));
    }

    /**
     * Returns whether the name belongs to a previous attempt of this subtask. If the parallelism was reduced, removed
     * subtasks are distributed among the remaining ones.
     */
    boolean replaces(String other) {
        Matcher parts = partsOf(other);
        return parts.matches()
                && Integer.parseInt(parts.group(1)) % subtasks == subtask
                && !parts.group(2).equals(start);
    }

    /** Returns whether the name belongs to any writer of this sink. */
    boolean isOfSameSink(String other) {
        return partsOf(other).matches();
    }

    private Matcher partsOf(String other) {
        return IN_SINK.matcher(other.startsWith(sink) ? other.substring(sink.length()) : "");
    }

    @Override
    public String toString() {
        return sink + "." + subtask + "." + start;
    }
}
