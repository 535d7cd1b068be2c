/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import java.net.URI;

/** An externally managed server. Tests that kill or restart the server are skipped. */
record ExternalServer(URI controller) implements Server {
    @Override
    public boolean isAlive() {
        return true;
    }

    @Override
    public void kill() {
        throw new UnsupportedOperationException("cannot kill external server " + controller);
    }

    @Override
    public void restart() {
        throw new UnsupportedOperationException("cannot restart external server " + controller);
    }

    @Override
    public void close() {
        // Leave the external server running.
    }

    @Override
    public boolean isDurable() {
        return false;
    }
}
