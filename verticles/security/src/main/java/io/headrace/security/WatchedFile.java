/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small file, or a document of a {@link SecurityStore}, that is reloaded while the server runs. If a new version is malformed, the error is logged and the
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

    private interface Source {
        byte[] read() throws IOException;
    }

    private final String location;
    private final Source source;
    private final boolean isAtomic;
    private final Parser<T> parser;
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
        this(path.toAbsolutePath().toString(), () -> Files.readAllBytes(path), false, parser);
    }

    private WatchedFile(String location, Source source, boolean isAtomic, Parser<T> parser) throws IOException {
        this.location = location;
        this.source = source;
        this.isAtomic = isAtomic;
        this.parser = parser;
        this.lastParsed = source.read();
        this.lastRead = lastParsed;
        try {
            this.content = parser.parse(lastParsed);
        } catch (IOException e) {
            throw new IOException(location + ": " + e.getMessage(), e);
        }
    }

    /**
     * Loads a file that is treated as empty while it does not exist.
     *
     * @throws IOException if the file is unreadable or malformed; the message includes the path
     */
    public static <T> WatchedFile<T> optional(Path path, Parser<T> parser) throws IOException {
        return new WatchedFile<>(
                path.toAbsolutePath().toString(),
                () -> Files.notExists(path) ? new byte[0] : Files.readAllBytes(path),
                false,
                parser);
    }

    /**
     * Loads a document of a store.
     *
     * @throws IOException if it is unreadable or malformed; the message includes the location
     */
    static <T> WatchedFile<T> of(SecurityStore store, SecurityStore.Document document, Parser<T> parser)
            throws IOException {
        return new WatchedFile<>(
                store.locationOf(document),
                () -> store.read(document).getBytes(StandardCharsets.UTF_8),
                store.isAtomic(),
                parser);
    }

    /** Returns the absolute path, or the store's description. */
    public String location() {
        return location;
    }

    /** Returns the absolute path of a file. */
    public Path path() {
        return Path.of(location);
    }

    public T content() {
        return content;
    }

    /**
     * Reloads the file if it has changed. A change of a file must be seen by two consecutive polls, to avoid loading
     * a partially written one. Call about once a second.
     *
     * @return whether the content was replaced
     */
    public boolean poll() {
        return poll(false);
    }

    /** Like {@link #poll()}, but loads a change at once if the caller knows that the file is complete. */
    boolean poll(boolean isComplete) {
        try {
            byte[] current = source.read();
            boolean isStable = isComplete || isAtomic || Arrays.equals(current, lastRead);
            lastRead = current;
            if (!isStable || Arrays.equals(current, lastParsed)) {
                return false;
            }
            lastParsed = current;
            content = parser.parse(current);
            lastError = "";
            LOG.info("Reloaded {}", location);
            return true;
        } catch (IOException e) {
            String message = String.valueOf(e.getMessage());
            if (!message.equals(lastError)) {
                lastError = message;
                LOG.error("Failed to reload {}, keeping the previous version: {}", location, message);
            }
            return false;
        }
    }
}
