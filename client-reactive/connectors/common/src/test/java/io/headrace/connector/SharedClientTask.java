/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import java.time.Duration;

/** Simulates a job that uses a client from a disposable class loader. */
public final class SharedClientTask implements Runnable {
    private final String controller;

    public SharedClientTask(String controller) {
        this.controller = controller;
    }

    @Override
    public void run() {
        try (SharedClient client = SharedClient.of(ConnectionOptions.of(controller), Duration.ofHours(1))) {
            var unused = client.client().administration().scopeExists("s").blockingGet();
        }
        SharedClient.closeUnused();
    }
}
