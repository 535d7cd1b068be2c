/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

/** Runs callbacks on the caller's event loop. Tasks must run sequentially, in submission order. */
@FunctionalInterface
public interface CallbackExecutor {

    void execute(Runnable task);
}
