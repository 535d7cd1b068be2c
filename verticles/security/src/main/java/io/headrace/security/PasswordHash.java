/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * A password hash in Pravega's accounts file format: PBKDF2 with HMAC-SHA-256 and a random salt. It is serialized as
 * {@code iterations:salt:result} with the last two fields in hex, and that string is hex-encoded again.
 *
 * @param iterations the iteration count, from 1 to 10,000,000
 * @param salt the hex-encoded salt
 * @param result the hex-encoded derived key
 */
record PasswordHash(int iterations, String salt, String result) {
    /** The 2023 OWASP recommendation for this function. Takes a few hundred milliseconds. The property is for tests. */
    static final int ITERATIONS = Integer.getInteger("headrace.test.hashIterations", 600_000);

    private static final int MAX_ITERATIONS = 10_000_000;
    private static final int SALT_BYTES = 32;
    private static final int RESULT_BYTES = 64;
    private static final int COMPARED_BYTES = 32;
    private static final HexFormat HEX = HexFormat.of();
    private static final SecureRandom RANDOM = new SecureRandom();

    static PasswordHash of(String password, int iterations) {
        byte[] salt = new byte[SALT_BYTES];
        RANDOM.nextBytes(salt);
        return new PasswordHash(
                iterations, HEX.formatHex(salt), HEX.formatHex(derive(password, salt, iterations, RESULT_BYTES)));
    }

    /** @throws IllegalArgumentException if the hash is malformed */
    static PasswordHash parse(String text) {
        try {
            String[] parts = new String(HEX.parseHex(text), StandardCharsets.US_ASCII).split(":", -1);
            if (parts.length == 3) {
                int iterations = Integer.parseInt(parts[0]);
                boolean isComplete =
                        HEX.parseHex(parts[1]).length > 0 && HEX.parseHex(parts[2]).length >= COMPARED_BYTES;
                if (isComplete && iterations > 0 && iterations <= MAX_ITERATIONS) {
                    return new PasswordHash(iterations, parts[1], parts[2]);
                }
            }
        } catch (IllegalArgumentException e) {
            // Drop the cause: its message could leak the input.
        }
        throw new IllegalArgumentException("password hash is malformed");
    }

    /** Compares only the first PBKDF2 block. Deriving the second would double the cost without adding security. */
    boolean matches(String password) {
        byte[] expected = Arrays.copyOf(HEX.parseHex(result), COMPARED_BYTES);
        return MessageDigest.isEqual(expected, derive(password, HEX.parseHex(salt), iterations, COMPARED_BYTES));
    }

    private static byte[] derive(String password, byte[] salt, int iterations, int bytes) {
        PBEKeySpec spec = new PBEKeySpec(password.toCharArray(), salt, iterations, bytes * Byte.SIZE);
        try {
            return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(spec)
                    .getEncoded();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM does not support PBKDF2", e);
        } finally {
            spec.clearPassword();
        }
    }

    /** Returns the hash in accounts file format. */
    String text() {
        String parts = iterations + ":" + salt + ":" + result;
        return HEX.formatHex(parts.getBytes(StandardCharsets.US_ASCII));
    }

    /** Redacted to keep the hash out of logs. */
    @Override
    public String toString() {
        return "PasswordHash[redacted]";
    }
}
