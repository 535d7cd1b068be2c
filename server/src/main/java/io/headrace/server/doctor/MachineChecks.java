/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import com.sun.management.UnixOperatingSystemMXBean;
import io.headrace.server.settings.Settings;
import io.headrace.server.settings.Variables;
import io.netty.util.internal.PlatformDependent;
import java.lang.management.ManagementFactory;

/** Checks the Java version, available memory and open file limit on this machine. */
final class MachineChecks {
    private static final int OLDEST_JAVA = 17;
    private static final long MIB = 1L << 20;

    /** File descriptors reserved for storage: ledgers, row tables and chunks. */
    private static final long FILES_BESIDE_CONNECTIONS = 2_048;

    private static final int PORTS = 3;

    /** Direct memory needed for in-flight requests, in addition to the caches. */
    private static final long OTHER_DIRECT_BYTES = 256 * MIB;

    /** Native memory used by RocksDB and the JVM, in addition to heap and direct memory. */
    private static final long OTHER_BYTES = 1_024 * MIB;

    private MachineChecks() {}

    static void run(Settings settings, Findings to) {
        java(Runtime.version().feature(), to);
        long directBytes = PlatformDependent.estimateMaxDirectMemory();
        memory(settings.get(Settings.CACHE_MIB) * MIB, directBytes, to);
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            allMemory(Runtime.getRuntime().maxMemory() + directBytes, system.getTotalMemorySize(), to);
            openFiles(system.getMaxFileDescriptorCount(), settings.get(Settings.CONNECTIONS), to);
        }
    }

    static void java(int version, Findings to) {
        if (version < OLDEST_JAVA) {
            to.problem("java", "Java " + version, "install JDK " + OLDEST_JAVA + " or newer and set JAVA_HOME");
        } else {
            to.ok("java", "Java " + version);
        }
    }

    static void memory(long cacheBytes, long directBytes, Findings to) {
        String found = directBytes / MIB + " MiB of direct memory; caches may use " + cacheBytes / MIB + " MiB";
        if (cacheBytes + OTHER_DIRECT_BYTES > directBytes) {
            to.problem(
                    "memory",
                    found + " and connections " + OTHER_DIRECT_BYTES / MIB + " MiB",
                    "lower --" + Settings.CACHE_MIB.name() + ", or set " + Variables.JAVA_OPTS
                            + " to -XX:MaxDirectMemorySize=" + (cacheBytes + OTHER_DIRECT_BYTES) / MIB + "m or more");
        } else {
            to.ok("memory", found);
        }
    }

    /**
     * @param javaBytes the maximum heap plus direct memory
     * @param thereBytes the physical memory or container limit
     */
    static void allMemory(long javaBytes, long thereBytes, Findings to) {
        String found = thereBytes / MIB + " MiB of memory available; the server may use up to "
                + (javaBytes + OTHER_BYTES) / MIB + " MiB";
        if (javaBytes + OTHER_BYTES > thereBytes) {
            to.warning(
                    "total memory",
                    found,
                    "the operating system may kill the server under load; add memory to the machine or"
                            + " container, or set a smaller -Xmx and -XX:MaxDirectMemorySize in"
                            + " HEADRACE_JAVA_OPTS");
        } else {
            to.ok("total memory", found);
        }
    }

    /** @param connections the connection limit per listener */
    static void openFiles(long limit, int connections, Findings to) {
        String found = "the open file limit is " + limit;
        long needed = FILES_BESIDE_CONNECTIONS + (long) PORTS * connections;
        if (limit < FILES_BESIDE_CONNECTIONS) {
            to.problem(
                    "open files", found, "raise the limit to at least " + needed + " with ulimit -n or LimitNOFILE=");
        } else if (limit < needed) {
            to.warning(
                    "open files",
                    found,
                    "raise the limit to at least " + needed + " with ulimit -n or LimitNOFILE=, or lower --"
                            + Settings.CONNECTIONS.name() + " to " + (limit - FILES_BESIDE_CONNECTIONS) / PORTS);
        } else {
            to.ok("open files", found);
        }
    }
}
