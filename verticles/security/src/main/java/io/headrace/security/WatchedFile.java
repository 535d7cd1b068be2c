/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small file that is reloaded while the server runs. If a new version is malformed, the error is logged and the
 * previous content stays in effect.
 *
 * <p>{@link #poll} must be called from a single thread; {@link #content} is thread-safe.
 */
public final class WatchedFile<T> {
    private static final Logger LOG = LoggerFactory.getLogger(WatchedFile.class);

    /** A parser for file contents. */
    @FunctionalInterface
    public interface Parser<T> {
        /**
         * Parses the contents.
         *
         * @throws IOException if they are malformed; the message must not contain secrets
         */
        T parse(byte[] bytes) throws IOException;
    }

    private final Path path;
    private final Parser<T> parser;
    private final boolean mayBeMissing;
    private volatile T content;

    /** The bytes last passed to the parser, whether or not parsing succeeded. */
    private byte[] lastParsed;

    /** The bytes read by the previous poll. */
    private byte[] lastRead;

    private String lastError = "";

    /**
     * Loads the file.
     *
     * @throws IOException if the file is unreadable or malformed; the message includes the path
     */
    public WatchedFile(Path path, Parser<T> parser) throws IOException {
        this(path, parser, false);
    }

    private WatchedFile(Path path, Parser<T> parser, boolean mayBeMissing) throws IOException {
        this.path = path;
        this.parser = parser;
        this.mayBeMissing = mayBeMissing;
        this.lastParsed = read();
        this.lastRead = lastParsed;
        try {
            this.content = parser.parse(lastParsed);
        } catch (IOException e) {
            throw new IOException(path + ": " + e.getMessage(), e);
        }
    }

    /**
     * Loads a file that is treated as empty while it does not exist.
     *
     * @throws IOException if the file is unreadable or malformed; the message includes the path
     */
    public static <T> WatchedFile<T> optional(Path path, Parser<T> parser) throws IOException {
        return new WatchedFile<>(path, parser, true);
    }

    private byte[] read() throws IOException {
        return mayBeMissing && Files.notExists(path) ? new byte[0] : Files.readAllBytes(path);
    }

    public Path path() {
        return path;
    }

    public T content() {
        return content;
    }

    /**
     * Reloads the file if it has changed. A change must be seen by two consecutive polls, to avoid loading a partially
     * written file. Call about once a second.
     *
     * @return whether the content was replaced
     */
    public boolean poll() {
        try {
            byte[] current = read();
            boolean isStable = Arrays.equals(current, lastRead);
            lastRead = current;
            if (!isStable || Arrays.equals(current, lastParsed)) {
                return false;
            }
            lastParsed = current;
            content = parser.parse(current);
            lastError = "";
            LOG.info("Reloaded {}", path);
            return true;
        } catch (IOException e) {
            String message = String.valueOf(e.getMessage());
            if (!message.equals(lastError)) {
                lastError = message;
                LOG.error("Failed to reload {}, keeping the previous version: {}", path, message);
            }
            return false;
        }
    }
}
