/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import io.headrace.codecs.flow.LeakHooks;
import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks started components and stops them in reverse order. Not thread-safe. */
public final class StartedComponents {
    private static final Logger LOG = LoggerFactory.getLogger(StartedComponents.class);

    /** Stops one component. May block. */
    @FunctionalInterface
    public interface StopAction<T> {
        void stop(T component) throws Exception;
    }

    private record Entry(String name, Runnable stopAction) {}

    private final Deque<Entry> entries = new ArrayDeque<>();

    /** Registers a running component for shutdown and returns it. */
    public <T> T add(String name, T component, StopAction<T> stopAction) {
        entries.push(new Entry(name, () -> {
            try {
                stopAction.stop(component);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (Exception e) {
                // Acknowledged data is durable, so an unclean shutdown loses nothing.
                LOG.warn("Failed to stop {} cleanly: {}", name, e.toString());
                LOG.debug("Failed to stop {} cleanly", name, e);
                LeakHooks.stopFailed(e);
            }
        }));
        return component;
    }

    /**
     * Stops all components in reverse start order. A failure does not prevent the remaining components from being
     * stopped.
     */
    public void stop() {
        while (!entries.isEmpty()) {
            Entry entry = entries.pop();
            long start = System.nanoTime();
            entry.stopAction.run();
            LOG.debug("Stopped {} in {} ms", entry.name, (System.nanoTime() - start) / 1_000_000);
        }
    }
}
