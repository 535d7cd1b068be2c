/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * The token signing keys, stored one per line. The first key signs and all keys verify, so tokens signed with the
 * previous key remain valid until they expire. As in Pravega's controller, a key is the raw bytes of its line.
 *
 * @param keys the keys, newest first; never empty
 */
record SigningKeys(List<byte[]> keys) {
    /** Minimum key length for HS512. */
    private static final int MIN_BYTES = 64;

    private static final int MAX_KEYS = 2;

    SigningKeys {
        keys = List.copyOf(keys);
    }

    /** @throws IOException if the file has no key, or a key is too short */
    static SigningKeys parse(byte[] file) throws IOException {
        List<byte[]> keys = new ArrayList<>();
        for (String line : lines(file)) {
            byte[] key = line.getBytes(StandardCharsets.UTF_8);
            if (key.length < MIN_BYTES) {
                throw new IOException("signing key must have at least " + MIN_BYTES + " characters, got " + key.length);
            }
            keys.add(key);
        }
        if (keys.isEmpty()) {
            throw new IOException("no signing key found");
        }
        return new SigningKeys(keys);
    }

    /** Returns the text with a new random key before the previous one, if any. */
    static String rotate(String text) {
        byte[] random = new byte[MIN_BYTES];
        new SecureRandom().nextBytes(random);
        List<String> lines = new ArrayList<>(List.of(HexFormat.of().formatHex(random)));
        lines.addAll(lines(text.getBytes(StandardCharsets.UTF_8)));
        return String.join("\n", lines.subList(0, Math.min(MAX_KEYS, lines.size()))) + "\n";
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

    /** Redacted to keep the keys out of logs. */
    @Override
    public String toString() {
        return keys.size() + " keys";
    }
}
