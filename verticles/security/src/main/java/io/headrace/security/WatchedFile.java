/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small file whose content may change while the server runs. What was read last counts until something else can be read:
 * a damaged file leaves everything as it was, and is reported.
 *
 * <p>{@link #look} is for one thread, {@link #content} for all.
 */
public final class WatchedFile<T> {
    private static final Logger LOG = LoggerFactory.getLogger(WatchedFile.class);

    /** Makes something of the bytes of a file. */
    @FunctionalInterface
    public interface Parser<T> {
        /**
         * Makes it.
         *
         * @throws IOException if they are damaged; the message says how, and nothing secret
         */
        T parse(byte[] bytes) throws IOException;
    }

    private final Path path;
    private final Parser<T> parser;
    private final boolean mayBeMissing;
    private volatile T content;

    /** Of which {@link #content} was made, or which were found to be damaged. */
    private byte[] known;

    /** What was there at the last look. */
    private byte[] seen;

    private String problem = "";

    /**
     * Reads it for the first time.
     *
     * @throws IOException if it cannot be read, or is damaged; the message names it
     */
    public WatchedFile(Path path, Parser<T> parser) throws IOException {
        this(path, parser, false);
    }

    private WatchedFile(Path path, Parser<T> parser, boolean mayBeMissing) throws IOException {
        this.path = path;
        this.parser = parser;
        this.mayBeMissing = mayBeMissing;
        this.known = read();
        this.seen = known;
        try {
            this.content = parser.parse(known);
        } catch (IOException e) {
            throw new IOException(path + ": " + e.getMessage(), e);
        }
    }

    /**
     * As the constructor, for a file that is taken to be empty while there is none.
     *
     * @throws IOException if it cannot be read, or is damaged; the message names it
     */
    public static <T> WatchedFile<T> ofAny(Path path, Parser<T> parser) throws IOException {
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
     * Takes over what has changed, if it is the same as at the last look: somebody may just be writing it. To be called about
     * once a second.
     *
     * @return whether the content is another one now
     */
    public boolean look() {
        try {
            byte[] now = read();
            boolean isWritten = Arrays.equals(now, seen);
            seen = now;
            if (!isWritten || Arrays.equals(now, known)) {
                return false;
            }
            known = now;
            content = parser.parse(now);
            problem = "";
            LOG.info("{} has changed, and counts from now on", path);
            return true;
        } catch (IOException e) {
            String message = String.valueOf(e.getMessage());
            if (!message.equals(problem)) {
                problem = message;
                LOG.error("{} has changed, but what was there before still counts: {}", path, message);
            }
            return false;
        }
    }
}
