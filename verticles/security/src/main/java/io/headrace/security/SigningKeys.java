/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * The keys that sign tokens, one in each line of a file. The first signs, and all of them are accepted, so that tokens of the
 * former key count until they expire. A key is the bytes of its line as they are, as with Pravega's controllers.
 *
 * @param keys the newest first; at least one
 */
record SigningKeys(List<byte[]> keys) {
    /** What HS512 needs at least. */
    private static final int MIN_BYTES = 64;

    private static final int MOST = 2;

    SigningKeys {
        keys = List.copyOf(keys);
    }

    /** @throws IOException if there is none, or one is too short */
    static SigningKeys parse(byte[] file) throws IOException {
        List<byte[]> keys = new ArrayList<>();
        for (String line : lines(file)) {
            byte[] key = line.getBytes(StandardCharsets.UTF_8);
            if (key.length < MIN_BYTES) {
                throw new IOException("a key has " + key.length + " characters, and needs at least " + MIN_BYTES);
            }
            keys.add(key);
        }
        if (keys.isEmpty()) {
            throw new IOException("there is no key in it");
        }
        return new SigningKeys(keys);
    }

    /** Puts a new random key in front, and keeps the one before it. Makes the file if there is none. */
    static void rotate(Path path) throws IOException {
        byte[] random = new byte[MIN_BYTES];
        new SecureRandom().nextBytes(random);
        List<String> lines = new ArrayList<>(List.of(HexFormat.of().formatHex(random)));
        if (Files.exists(path)) {
            lines.addAll(lines(Files.readAllBytes(path)));
        }
        String kept = String.join("\n", lines.subList(0, Math.min(MOST, lines.size()))) + "\n";
        SecretFiles.replace(path, kept.getBytes(StandardCharsets.UTF_8));
    }

    private static List<String> lines(byte[] file) {
        return new String(file, StandardCharsets.UTF_8)
                .lines()
                .filter(line -> !line.isBlank())
                .toList();
    }

    byte[] newest() {
        return keys.get(0);
    }

    /** Says nothing, so that no log can. */
    @Override
    public String toString() {
        return keys.size() + " keys";
    }
}
