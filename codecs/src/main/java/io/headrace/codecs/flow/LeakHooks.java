/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import java.util.function.LongSupplier;

/** Reports events to the leak check of the tests. Does nothing unless a listener is set. Thread-safe. */
public final class LeakHooks {
    /** Receives the events on the threads that cause them. */
    public interface Listener {
        default void onBudgetCreated(LongSupplier usage) {}

        default void onCleanupAbandoned(Exception cause) {}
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

    /** Reports that a shutdown did not wait for some work, whose resources are then freed only when the process exits. */
    public static void cleanupAbandoned(Exception cause) {
        listener.onCleanupAbandoned(cause);
    }
}
