/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import java.util.Set;
import java.util.function.Consumer;

/** The state that all sessions of a consumer share. Thread-safe. */
final class ConsumerState {

    /** Whether deliveries go to a handler, so that the client knows when their processing starts. */
    final boolean hasHandler;

    final int maxBatchEvents;

    volatile boolean isPaused;
    volatile boolean isClosing;

    private final Consumer<Set<String>> assignmentListener;

    /** Confined to the event loop. */
    private Set<String> assignment = Set.of();

    ConsumerState(boolean hasHandler, int maxBatchEvents, Consumer<Set<String>> assignmentListener) {
        this.hasHandler = hasHandler;
        this.maxBatchEvents = maxBatchEvents;
        this.assignmentListener = assignmentListener;
    }

    boolean isRunning() {
        return !isPaused && !isClosing;
    }

    /** Notifies the application if the segments have changed. */
    void setAssignment(Set<String> segments) {
        if (!segments.equals(assignment)) {
            assignment = Set.copyOf(segments);
            assignmentListener.accept(assignment);
        }
    }
}
