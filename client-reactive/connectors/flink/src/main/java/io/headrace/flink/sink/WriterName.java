/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.flink.api.connector.sink2.WriterInitContext;

/**
 * The name of a writer, a new one for each start. So what it has written can be told from what others have, and from what the
 * same subtask wrote before a failure.
 *
 * @param sink the same after each restart of the job
 * @param subtask from 0 on
 * @param subtasks how many the sink has now
 * @param start tells the starts of the subtask apart
 */
record WriterName(String sink, int subtask, int subtasks, String start) {
    private static final Pattern IN_SINK = Pattern.compile("\\.(\\d{1,9})\\.([0-9a-f]+)");

    /**
     * A name for a writer that starts now.
     *
     * @param sink empty if the user has not given one: then it is made of the ids of the job and the operator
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
     * Whether another name is that of a former start of this subtask. If the sink had more subtasks then, each of the present ones
     * takes the place of some.
     */
    boolean replaces(String other) {
        Matcher parts = partsOf(other);
        return parts.matches()
                && Integer.parseInt(parts.group(1)) % subtasks == subtask
                && !parts.group(2).equals(start);
    }

    /** Whether another name is that of any writer of this sink. */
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
