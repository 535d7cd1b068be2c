/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.runner;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.HashMap;
import java.util.Map;
import java.util.Timer;
import java.util.TimerTask;
import java.util.function.Consumer;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Dumps all threads while a test, or the setup or teardown of a class, may be hanging. The interval is slightly shorter
 * than the {@link HangLimit}, so every wait that reaches the limit appears in a dump.
 */
public final class HangReporter implements TestExecutionListener {
    private static final Timer TIMER = new Timer("hang-reporter", true);

    private final long intervalMillis;
    private final Consumer<String> output;

    /** The scheduled dumps by test ID. A container has none while one of its children runs. */
    private final Map<String, TimerTask> dumps = new HashMap<>();

    /** Creates a reporter that writes to standard error. */
    public HangReporter() {
        this(HangLimit.HANG_MILLIS - 10_000, dump -> System.err.println(dump));
    }

    HangReporter(long intervalMillis, Consumer<String> output) {
        this.intervalMillis = intervalMillis;
        this.output = output;
    }

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        test.getParentId().ifPresent(this::unwatch);
        watch(test.getUniqueId());
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        unwatch(test.getUniqueId());
        test.getParentId().ifPresent(this::watch);
    }

    private void watch(String id) {
        unwatch(id);
        TimerTask dump = new TimerTask() {
            @Override
            public void run() {
                output.accept("Possible hang: " + id + " is still running\n" + dumpThreads());
            }
        };
        dumps.put(id, dump);
        TIMER.schedule(dump, intervalMillis, intervalMillis);
    }

    private void unwatch(String id) {
        TimerTask dump = dumps.remove(id);
        if (dump != null) {
            dump.cancel();
        }
    }

    private static String dumpThreads() {
        StringBuilder text = new StringBuilder();
        // ThreadInfo.toString() would print only eight frames.
        for (ThreadInfo thread : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false)) {
            text.append("\n\"" + thread.getThreadName() + "\" " + thread.getThreadState());
            if (thread.getLockOwnerName() != null) {
                text.append(" on " + thread.getLockName() + ", held by \"" + thread.getLockOwnerName() + "\"");
            }
            for (StackTraceElement frame : thread.getStackTrace()) {
                text.append("\n\tat ").append(frame);
            }
        }
        return text.toString();
    }
}
