/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Measures the CPU time of this process, excluding JIT compiler threads. Their work is a one-time cost, and in a short
 * run it depends on machine load.
 */
final class ClientCpuMeter {
    private static final Pattern COMPILER = Pattern.compile("C[12] Compiler");

    private ClientCpuMeter() {}

    static long nanos() throws IOException {
        long total = ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
        try (Stream<Path> threads = Files.list(Path.of("/proc/self/task"))) {
            return total - threads.mapToLong(ClientCpuMeter::compilerNanos).sum();
        }
    }

    private static long compilerNanos(Path thread) {
        try {
            if (!COMPILER.matcher(Files.readString(thread.resolve("comm"))).lookingAt()) {
                return 0;
            }
            String times = Files.readString(thread.resolve("schedstat"));
            return Long.parseLong(times, 0, times.indexOf(' '), 10);
        } catch (IOException e) {
            return 0; // The thread has exited.
        }
    }
}
