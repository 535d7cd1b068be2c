/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The marker file that records a storage's identity. It is stored with the chunks and consists of two ASCII lines:
 *
 * <pre>
 * headrace chunks 1                         1 is the layout version
 * 0b7c7e0c-4d0f-4f0e-9d9b-2f6f0c6a7a11      storage identity, generated on first use
 * </pre>
 */
public final class StorageMarker {
    /** The file name. It cannot collide with a chunk, because escaped chunk names never start with a dot. */
    public static final String NAME = ".headrace-chunks";

    static final ChunkName CHUNK = new ChunkName(NAME, List.of(NAME));
    static final int MAX_BYTES = 200;

    private static final String VERSION = "1";
    private static final Pattern TEXT = Pattern.compile("headrace chunks ([0-9]+)\n([0-9a-f-]{36})\n");

    private StorageMarker() {}

    /** Generates the marker contents for a new storage. */
    public static byte[] generate() {
        return ("headrace chunks " + VERSION + "\n" + UUID.randomUUID() + "\n").getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Parses the identity from the marker contents.
     *
     * @param location the marker location, for error messages
     * @throws StorageException CORRUPT if the contents are malformed, BAD_REQUEST if the layout version is unsupported
     */
    public static String parseIdentity(byte[] text, String location) {
        Matcher matcher = TEXT.matcher(new String(text, StandardCharsets.US_ASCII));
        if (!matcher.matches()) {
            throw new StorageException(
                    Kind.CORRUPT, NAME + " in " + location + " is corrupt; restore it, and do not delete any chunks");
        }
        if (!matcher.group(1).equals(VERSION)) {
            throw new StorageException(
                    Kind.BAD_REQUEST,
                    "unsupported layout version " + matcher.group(1) + " in " + location + ", expected " + VERSION
                            + "; use the Headrace version that wrote the chunks");
        }
        return matcher.group(2);
    }
}
