/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.tiering.compression.CompressionPolicy;
import java.util.function.BooleanSupplier;

/** Decides whether the logs of one store compress their entries, which they initially do not. Thread-safe. */
public final class LogCompression {
    private volatile BooleanSupplier condition = () -> false;
    private final CompressionPolicy policy = new CompressionPolicy(bytes -> isEnabled());

    LogCompression() {}

    /**
     * Makes all logs compress new entries while the condition holds. Version 0.3.0 cannot open such a log afterwards.
     *
     * @param condition must be thread-safe and must not block
     */
    public void setCondition(BooleanSupplier condition) {
        this.condition = condition;
    }

    /** Returns the policy, which counts the bytes of all appended frames once, regardless of the number of replicas. */
    public CompressionPolicy policy() {
        return policy;
    }

    boolean isEnabled() {
        return condition.getAsBoolean();
    }
}
