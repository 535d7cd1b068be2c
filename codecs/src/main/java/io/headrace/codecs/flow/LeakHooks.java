/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Reports events to the leak check of the tests. Does nothing unless a listener is set. Thread-safe. */
public final class LeakHooks {
    /** Receives the events on the threads that cause them. */
    public interface Listener {
        default void onBudgetCreated(LongSupplier usage) {}

        default void onCompletionDropped() {}

        default void onStopFailed(Exception cause) {}

        default Duration stopTimeout(Duration standard) {
            return standard;
        }
    }

    private static volatile Listener listener = new Listener() {};

    private LeakHooks() {}

    /** Replaces the listener for the whole process. */
    public static void setListener(Listener newListener) {
        listener = newListener;
    }

    /** Reports a new root budget. Any thread may read its usage. */
    public static void budgetCreated(LongSupplier usage) {
        listener.onBudgetCreated(usage);
    }

    /** Reports that a completion found its event loop stopped. Its resources are freed only when the process exits. */
    public static void completionDropped() {
        listener.onCompletionDropped();
    }

    /** Reports that a component failed to stop, or did not stop in time. */
    public static void stopFailed(Exception cause) {
        listener.onStopFailed(cause);
    }

    /** Returns how long to wait for a component to stop: {@code standard}, unless the leak check extends it. */
    public static Duration stopTimeout(Duration standard) {
        return listener.stopTimeout(standard);
    }
}
