/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import io.headrace.tiering.ChunkName;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashSet;
import java.util.Set;

/** Gives one thread at a time access to the references of a chunk. Not reentrant. */
final class ChunkLocks {

    /** Work that needs a chunk's lock. */
    interface LockedWork<T> {
        T run() throws IOException;
    }

    private final Set<String> locked = new HashSet<>();

    <T> T call(ChunkName chunk, LockedWork<T> work) throws IOException {
        lock(chunk.name());
        try {
            return work.run();
        } finally {
            unlock(chunk.name());
        }
    }

    private synchronized void lock(String chunk) throws InterruptedIOException {
        while (!locked.add(chunk)) {
            try {
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while waiting for chunk " + chunk);
            }
        }
    }

    private synchronized void unlock(String chunk) {
        locked.remove(chunk);
        notifyAll();
    }
}
