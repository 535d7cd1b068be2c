/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The resources that another JVM holds, on Linux.
 *
 * @param heapMib the size of the objects that survive a full collection
 * @param directMib direct buffers, including those that Netty allocates outside the JDK's accounting
 * @param residentMib all physical memory, including that of native libraries
 * @param files open files and sockets
 */
record ProcessUsage(long heapMib, long directMib, long residentMib, long files, long threads) {
    /** The option with which the measured JVM must run. */
    static final String JAVA_OPTION = "-XX:NativeMemoryTracking=summary";

    /** Measures a process, which pauses for a full garbage collection. The class histogram is saved in {@code logs}. */
    static ProcessUsage of(long pid, Path logs) throws IOException, InterruptedException {
        Path process = Path.of("/proc", Long.toString(pid));
        String memory = runJcmd(pid, "GC.class_histogram\nVM.native_memory summary scale=KB", logs);
        String status = Files.readString(process.resolve("status"));
        try (Stream<Path> files = Files.list(process.resolve("fd"))) {
            return new ProcessUsage(
                    numberAfter("(?m)^Total +\\d+ +", memory) >> 20,
                    numberAfter("Other \\(reserved=", memory) >> 10,
                    numberAfter("VmRSS:\\s+", status) >> 10,
                    files.count(),
                    numberAfter("Threads:\\s+", status));
        }
    }

    private static String runJcmd(long pid, String commands, Path logs) throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                "-J-Dsun.tools.attach.attachTimeout=120000",
                Long.toString(pid),
                "-f",
                Files.writeString(logs.resolve("jcmd.txt"), commands).toString());
        try (ServerProcess jcmd = ServerProcess.start(command, logs, "memory")) {
            assertThat(jcmd.awaitExit()).as("%s", jcmd).isZero();
            return jcmd.output();
        }
    }

    private static long numberAfter(String prefix, String text) {
        Matcher matcher = Pattern.compile(prefix + "(\\d+)").matcher(text);
        assertThat(matcher.find()).as("%s in %s", prefix, text).isTrue();
        return Long.parseLong(matcher.group(1));
    }
}
