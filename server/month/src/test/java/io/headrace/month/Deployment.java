/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** The servers under test. They run in this JVM, so that they can share its clock, and keep their ports. */
interface Deployment extends AutoCloseable {
    URI controller();

    URI gateway();

    boolean requiresTokens();

    /** Restarts one server. */
    void restart(Random random) throws Exception;

    /** Returns the data directories of the servers. */
    List<Path> dataDirectories();

    /** Returns the size of each durable file by its path. */
    Map<String, Long> files() throws IOException;

    /** Opens one of the {@link #files}. */
    InputStream open(String file) throws IOException;

    @Override
    void close() throws IOException;
}
