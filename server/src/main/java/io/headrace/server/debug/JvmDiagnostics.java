/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.debug;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.lang.management.RuntimeMXBean;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import javax.management.JMException;
import javax.management.ObjectName;

/** Produces human-readable diagnostics for this process, its threads and its heap. Methods may block briefly. */
final class JvmDiagnostics {
    private static final int MAX_HISTOGRAM_LINES = 100;

    private JvmDiagnostics() {}

    /** Returns information about the process, the JVM and the operating system. */
    static JsonObject process(String version) {
        RuntimeMXBean runtime = ManagementFactory.getRuntimeMXBean();
        var memory = ManagementFactory.getMemoryMXBean();
        JsonArray options = new JsonArray();
        runtime.getInputArguments().forEach(option -> options.add(SecretMasker.mask(option)));
        return new JsonObject()
                .put("version", version)
                .put("pid", runtime.getPid())
                .put("started", Instant.ofEpochMilli(runtime.getStartTime()).toString())
                .put(
                        "jvm",
                        new JsonObject()
                                .put("name", runtime.getVmName())
                                .put("vendor", runtime.getVmVendor())
                                .put("version", runtime.getVmVersion())
                                .put("options", options))
                .put(
                        "system",
                        new JsonObject()
                                .put("name", System.getProperty("os.name"))
                                .put("version", System.getProperty("os.version"))
                                .put("architecture", System.getProperty("os.arch"))
                                .put("processors", Runtime.getRuntime().availableProcessors())
                                .put(
                                        "load",
                                        ManagementFactory.getOperatingSystemMXBean()
                                                .getSystemLoadAverage()))
                .put("heap", memory(memory.getHeapMemoryUsage()))
                .put("outsideHeap", memory(memory.getNonHeapMemoryUsage()))
                .put("threads", ManagementFactory.getThreadMXBean().getThreadCount());
    }

    private static JsonObject memory(MemoryUsage usage) {
        return new JsonObject()
                .put("usedBytes", usage.getUsed())
                .put("committedBytes", usage.getCommitted())
                .put("maxBytes", usage.getMax());
    }

    /** Returns a thread dump. */
    static String threads() {
        return runCommand("threadPrint", List.of("-l"));
    }

    /**
     * Returns heap usage and a histogram of the largest classes. Includes unreachable objects because no garbage
     * collection is triggered.
     */
    static String heap() {
        String histogram = runCommand("gcClassHistogram", List.of("-all"));
        return runCommand("gcHeapInfo", List.of()) + "\n"
                + histogram.lines().limit(MAX_HISTOGRAM_LINES).collect(Collectors.joining("\n")) + "\n"
                + histogram.lines().skip(MAX_HISTOGRAM_LINES).reduce("", (before, line) -> line) + "\n";
    }

    /** Runs a {@code jcmd} diagnostic command and returns its output. */
    private static String runCommand(String command, List<String> arguments) {
        try {
            Object result = ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            command,
                            arguments.isEmpty() ? new Object[0] : new Object[] {arguments.toArray(String[]::new)},
                            arguments.isEmpty() ? new String[0] : new String[] {String[].class.getName()});
            return String.valueOf(result);
        } catch (JMException e) {
            return "not supported by this JVM: " + e.getMessage() + "\n";
        }
    }
}
