/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

/** Registers JVM shutdown hooks. */
final class Shutdown {
    private Shutdown() {}

    /** Runs {@code end} on JVM shutdown. If shutdown has already begun, runs it immediately and returns false. */
    static boolean addHook(Runnable end) {
        try {
            Runtime.getRuntime().addShutdownHook(new Thread(end, "shutdown"));
            return true;
        } catch (IllegalStateException ending) {
            end.run();
            return false;
        }
    }
}
