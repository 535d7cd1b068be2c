/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import io.headrace.tiering.StorageException;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Gives one worker at a time access to an {@link OpenChunk} and closes the chunk exactly once: immediately if it is
 * idle, otherwise when the worker returns.
 */
final class OpenChunkHandle {
    private final OpenChunk open;
    private final Executor workers;
    private final Set<OpenChunkHandle> openHandles;

    /** Guarded by this. */
    private boolean inUse;

    private boolean retired;

    /** @param openHandles the storage's thread-safe set of open handles, which contains this handle until it is closed */
    OpenChunkHandle(OpenChunk open, Executor workers, Set<OpenChunkHandle> openHandles) {
        this.open = open;
        this.workers = workers;
        this.openHandles = openHandles;
        openHandles.add(this);
    }

    /** An action on the open chunk. */
    interface ChunkAction {
        void run(OpenChunk open) throws IOException;
    }

    /** Runs an action on the chunk. Must be called on a worker. */
    void use(ChunkAction use) throws IOException {
        synchronized (this) {
            if (retired) {
                throw new StorageException(
                        StorageException.Kind.BAD_REQUEST, "writer is closed; write to another chunk");
            }
            inUse = true;
        }
        try {
            use.run(open);
        } finally {
            boolean shouldClose;
            synchronized (this) {
                inUse = false;
                shouldClose = retired;
            }
            if (shouldClose) {
                close();
            }
        }
    }

    /** Closes the chunk on a worker as soon as it is idle. Never blocks. */
    void retire() {
        if (!markRetired()) {
            return;
        }
        try {
            workers.execute(this::close);
        } catch (RejectedExecutionException e) {
            // The storage is shutting down and closes the remaining chunks itself.
        }
    }

    /** Closes the chunk on the calling thread, unless a worker is still using it. */
    void closeNow() {
        markRetired();
        synchronized (this) {
            if (inUse) {
                return;
            }
        }
        close();
    }

    /** Marks the chunk as no longer needed. Returns whether the caller must close it now. */
    private synchronized boolean markRetired() {
        boolean first = !retired;
        retired = true;
        return first && !inUse;
    }

    private void close() {
        if (openHandles.remove(this)) {
            open.close();
        }
    }
}
