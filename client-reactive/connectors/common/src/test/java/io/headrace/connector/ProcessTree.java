/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Kills a process and its descendants. */
public final class ProcessTree {
    private static final long EXIT_TIMEOUT_SECONDS = 30;

    private ProcessTree() {}

    /** Sends SIGKILL and waits for all processes to exit, so that none is still writing files. */
    public static void kill(Process process) {
        List<ProcessHandle> all = Stream.concat(Stream.of(process.toHandle()), process.descendants())
                .toList();
        all.forEach(ProcessHandle::destroyForcibly);
        all.forEach(handle -> handle.onExit()
                .orTimeout(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join());
    }
}
