/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Captures the outcome of an operation: null on success, otherwise the failure kind. */
public final class StorageOutcome {
    private StorageOutcome() {}

    public static StorageException.@Nullable Kind of(CompletableFuture<?> result) {
        return of(() -> TestChunkClient.await(result));
    }

    public static StorageException.@Nullable Kind of(Runnable step) {
        try {
            step.run();
            return null;
        } catch (StorageException e) {
            return e.kind();
        }
    }
}
