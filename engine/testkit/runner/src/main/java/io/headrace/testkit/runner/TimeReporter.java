/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.runner;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends the CPU and wall time of each top-level test class, in seconds, to the file that the system property
 * {@code headrace.times} names. CPU time includes child processes. Classes that run concurrently in one JVM are charged
 * equal shares.
 */
public final class TimeReporter implements TestExecutionListener {
    private static final double LINUX_TICKS_PER_SECOND = 100;

    private final @Nullable String file;
    private final DoubleSupplier cpuClock;
    private final Map<TestIdentifier, RunningClass> running = new HashMap<>();
    private double lastCpuSeconds;

    /** Creates a reporter, which does nothing unless the system property is set. */
    public TimeReporter() {
        this(System.getProperty("headrace.times"), TimeReporter::processTreeCpuSeconds);
    }

    TimeReporter(@Nullable String file, DoubleSupplier cpuClock) {
        this.file = file;
        this.cpuClock = cpuClock;
    }

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        if (file != null
                && test.getSource().orElse(null) instanceof ClassSource source
                && !source.getClassName().contains("$")) {
            chargeRunningClasses();
            running.put(test, new RunningClass(source.getClassName()));
        }
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        RunningClass finished = running.get(test);
        if (file == null || finished == null) {
            return;
        }
        chargeRunningClasses();
        running.remove(test);
        double wallSeconds = (System.nanoTime() - finished.startNanos) / 1e9;
        String line = String.format(Locale.ROOT, "%8.1f %8.1f  %s%n", finished.cpuSeconds, wallSeconds, finished.name);
        try {
            // A single append, because several JVMs share the file.
            Files.writeString(Path.of(file), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void chargeRunningClasses() {
        double now = cpuClock.getAsDouble();
        // The total falls when an orphaned process leaves the tree.
        double used = Math.max(0, now - lastCpuSeconds);
        lastCpuSeconds = now;
        for (RunningClass each : running.values()) {
            each.cpuSeconds += used / running.size();
        }
    }

    private static double processTreeCpuSeconds() {
        ProcessHandle self = ProcessHandle.current();
        return Stream.concat(Stream.of(self), self.descendants())
                .mapToDouble(TimeReporter::cpuSeconds)
                .sum();
    }

    private static double cpuSeconds(ProcessHandle process) {
        try {
            // Unlike ProcessHandle, Linux also reports children that have exited: utime, stime, cutime and cstime.
            String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            return Arrays.stream(fields, 11, 15)
                            .mapToDouble(Double::parseDouble)
                            .sum()
                    / LINUX_TICKS_PER_SECOND;
        } catch (IOException e) {
            return process.info().totalCpuDuration().orElse(Duration.ZERO).toMillis() / 1e3;
        }
    }

    private static final class RunningClass {
        final String name;
        final long startNanos = System.nanoTime();
        double cpuSeconds;

        RunningClass(String name) {
            this.name = name;
        }
    }
}
