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
 * The hash of a password, in the form of Pravega's account files: PBKDF2 with HMAC-SHA-256 over a random salt, written as
 * {@code iterations:salt:result} with the last two in hexadecimal, and that text in hexadecimal again.
 *
 * @param iterations how often the function is applied: 1 to 10,000,000
 * @param salt in hexadecimal
 * @param result in hexadecimal
 */
record PasswordHash(int iterations, String salt, String result) {
    /** What OWASP advised for this function in 2023; takes some tenths of a second. */
    static final int ITERATIONS = 600_000;

    private static final int MOST_ITERATIONS = 10_000_000;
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

    /** @throws IllegalArgumentException if it has not the form of a hash */
    static PasswordHash parse(String text) {
        try {
            String[] parts = new String(HEX.parseHex(text), StandardCharsets.US_ASCII).split(":", -1);
            if (parts.length == 3) {
                int iterations = Integer.parseInt(parts[0]);
                boolean isWhole = HEX.parseHex(parts[1]).length > 0 && HEX.parseHex(parts[2]).length >= COMPARED_BYTES;
                if (isWhole && iterations > 0 && iterations <= MOST_ITERATIONS) {
                    return new PasswordHash(iterations, parts[1], parts[2]);
                }
            }
        } catch (IllegalArgumentException e) {
            // What was read must not get into a message.
        }
        throw new IllegalArgumentException("the password's hash is damaged");
    }

    /** Compares as many bytes as the function makes at a time: those behind them would cost as much again, and say nothing new. */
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
            throw new IllegalStateException("this Java has no PBKDF2", e);
        } finally {
            spec.clearPassword();
        }
    }

    /** The form of account files. */
    String text() {
        String parts = iterations + ":" + salt + ":" + result;
        return HEX.formatHex(parts.getBytes(StandardCharsets.US_ASCII));
    }

    /** Says nothing, so that no log can. */
    @Override
    public String toString() {
        return "a password's hash";
    }
}
