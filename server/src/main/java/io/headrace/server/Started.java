/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks started components and stops them in reverse order. Not thread-safe. */
public final class Started {
    private static final Logger LOG = LoggerFactory.getLogger(Started.class);

    /** Stops one component. May block. */
    @FunctionalInterface
    public interface Ending<T> {
        void end(T what) throws Exception;
    }

    private record Part(String name, Runnable ending) {}

    private final Deque<Part> parts = new ArrayDeque<>();

    /** Registers a running component for shutdown and returns it. */
    public <T> T add(String name, T what, Ending<T> ending) {
        parts.push(new Part(name, () -> {
            try {
                ending.end(what);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (Exception e) {
                // Acknowledged data is durable, so an unclean shutdown loses nothing.
                LOG.warn("Failed to stop {} cleanly: {}", name, e.toString());
                LOG.debug("Failed to stop {} cleanly", name, e);
            }
        }));
        return what;
    }

    /**
     * Stops all components in reverse start order. A failure does not prevent the remaining components from being
     * stopped.
     */
    public void end() {
        while (!parts.isEmpty()) {
            Part part = parts.pop();
            long start = System.nanoTime();
            part.ending.run();
            LOG.debug("Stopped {} in {} ms", part.name, (System.nanoTime() - start) / 1_000_000);
        }
    }
}
