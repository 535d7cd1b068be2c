/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

/** Registers JVM shutdown hooks. */
final class ShutdownHooks {
    private ShutdownHooks() {}

    /** Runs {@code hook} on JVM shutdown. If shutdown has already begun, runs it immediately and returns false. */
    static boolean addHook(Runnable hook) {
        try {
            Runtime.getRuntime().addShutdownHook(new Thread(hook, "shutdown"));
            return true;
        } catch (IllegalStateException e) {
            hook.run();
            return false;
        }
    }
}
