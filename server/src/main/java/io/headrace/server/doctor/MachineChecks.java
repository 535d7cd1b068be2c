/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import static io.headrace.server.ports.ConnectionLimits.STORAGE_FILES;

import com.sun.management.UnixOperatingSystemMXBean;
import io.headrace.server.Server;
import io.headrace.server.ports.ConnectionLimits;
import io.headrace.server.settings.EnvVariables;
import io.headrace.server.settings.Settings;
import io.netty.util.internal.PlatformDependent;
import java.lang.management.ManagementFactory;

/** Checks the Java version, available memory and open file limit on this machine. */
final class MachineChecks {
    private static final int MIN_JAVA_VERSION = 17;
    private static final long MIB = 1L << 20;

    private static final int PORTS = 3;

    /** Direct memory needed for in-flight requests, in addition to the caches. */
    private static final long REQUEST_DIRECT_BYTES = 256 * MIB;

    /** Native memory used by RocksDB and the JVM, in addition to heap and direct memory. */
    private static final long NATIVE_BYTES = 1_024 * MIB;

    private MachineChecks() {}

    static void run(Settings settings, Findings findings) {
        checkJavaVersion(Runtime.version().feature(), findings);
        long directBytes = PlatformDependent.estimateMaxDirectMemory();
        checkDirectMemory(Server.cacheBytes(settings), directBytes, findings);
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            checkTotalMemory(Runtime.getRuntime().maxMemory() + directBytes, system.getTotalMemorySize(), findings);
            checkOpenFiles(
                    system.getMaxFileDescriptorCount(),
                    ConnectionLimits.of(settings).total(),
                    findings);
        }
    }

    static void checkJavaVersion(int version, Findings findings) {
        if (version < MIN_JAVA_VERSION) {
            findings.problem(
                    "java", "Java " + version, "install JDK " + MIN_JAVA_VERSION + " or newer and set JAVA_HOME");
        } else {
            findings.ok("java", "Java " + version);
        }
    }

    static void checkDirectMemory(long cacheBytes, long directBytes, Findings findings) {
        String found = directBytes / MIB + " MiB of direct memory; caches may use " + cacheBytes / MIB + " MiB";
        if (cacheBytes + REQUEST_DIRECT_BYTES > directBytes) {
            findings.problem(
                    "memory",
                    found + " and connections " + REQUEST_DIRECT_BYTES / MIB + " MiB",
                    "lower --" + Settings.CACHE_MIB.name() + ", or set " + EnvVariables.JAVA_OPTS
                            + " to -XX:MaxDirectMemorySize=" + (cacheBytes + REQUEST_DIRECT_BYTES) / MIB + "m or more");
        } else {
            findings.ok("memory", found);
        }
    }

    /**
     * @param javaBytes the maximum heap plus direct memory
     * @param availableBytes the physical memory or container limit
     */
    static void checkTotalMemory(long javaBytes, long availableBytes, Findings findings) {
        String found = availableBytes / MIB + " MiB of memory available; the server may use up to "
                + (javaBytes + NATIVE_BYTES) / MIB + " MiB";
        if (javaBytes + NATIVE_BYTES > availableBytes) {
            findings.warning(
                    "total memory",
                    found,
                    "the operating system may kill the server under load; add memory to the machine or"
                            + " container, or set a smaller -Xmx and -XX:MaxDirectMemorySize in"
                            + " HEADRACE_JAVA_OPTS");
        } else {
            findings.ok("total memory", found);
        }
    }

    /** @param connections the sum of the connection limits of the controller, the segment store and HTTP */
    static void checkOpenFiles(long limit, long connections, Findings findings) {
        String found = "the open file limit is " + limit;
        long needed = STORAGE_FILES + connections;
        if (limit < STORAGE_FILES) {
            findings.problem(
                    "open files", found, "raise the limit to at least " + needed + " with ulimit -n or LimitNOFILE=");
        } else if (limit < needed) {
            findings.warning(
                    "open files",
                    found,
                    "raise the limit to at least " + needed + " with ulimit -n or LimitNOFILE=, or lower --"
                            + Settings.CONNECTIONS.name() + " and --" + Settings.HTTP_CONNECTIONS.name() + " to "
                            + (limit - STORAGE_FILES) / PORTS);
        } else {
            findings.ok("open files", found);
        }
    }
}
