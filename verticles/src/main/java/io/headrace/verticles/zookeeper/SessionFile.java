/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import org.apache.zookeeper.ZooKeeper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a node's ZooKeeper session in its data directory, so that the next run can close the session after a kill.
 * Otherwise other nodes would have to wait for it to expire. The session is closed only by a process that holds the
 * same directory lock, because the original of a copied directory may still be running. In all other cases, the session
 * expires normally.
 */
public final class SessionFile {
    private static final Logger LOG = LoggerFactory.getLogger(SessionFile.class);

    private final Path path;
    private final String lock;

    /**
     * Creates a session file handle.
     *
     * @param path a file in a directory that this process uses exclusively
     * @param lock identifies the lock on that directory; contains no spaces
     */
    public SessionFile(Path path, String lock) {
        this.lock = lock;
        this.path = path;
    }

    void write(long id, byte[] password) {
        try {
            Files.writeString(
                    path,
                    Long.toHexString(id) + " " + HexFormat.of().formatHex(password) + " " + lock + "\n",
                    StandardCharsets.UTF_8);
        } catch (IOException e) {
            LOG.warn("Failed to write session file {}: {}", path, e.toString());
        }
    }

    /** Closes the session of the previous run under the same lock, if any. Blocks. */
    public void closePreviousSession(String servers, int sessionMillis) throws InterruptedException {
        try {
            String[] parts = Files.readString(path).strip().split(" ", -1);
            if (parts.length == 3 && parts[2].equals(lock)) {
                closeSession(
                        servers,
                        sessionMillis,
                        Long.parseUnsignedLong(parts[0], 16),
                        HexFormat.of().parseHex(parts[1]));
            }
            Files.deleteIfExists(path);
        } catch (NoSuchFileException e) {
            LOG.debug("No previous ZooKeeper session found");
        } catch (IOException | IllegalArgumentException e) {
            LOG.debug("Failed to close the previous ZooKeeper session; leaving it to expire", e);
        }
    }

    private static void closeSession(String servers, int sessionMillis, long id, byte[] password)
            throws IOException, InterruptedException {
        Optional<ZooKeeper> previous = ZooKeeperConnector.resume(servers, sessionMillis, id, password);
        if (previous.isPresent()) {
            previous.get().close();
        }
    }
}
