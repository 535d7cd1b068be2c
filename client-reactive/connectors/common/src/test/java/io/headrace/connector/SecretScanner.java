/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.stream.Stream;

/** Helpers for detecting leaked secrets. */
public final class SecretScanner {
    private SecretScanner() {}

    /** Returns the strings to search for: the password, the token and the Base64-encoded credentials. */
    public static String[] searchTerms(String user, String password, String token) {
        byte[] login = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
        return new String[] {password, token, Base64.getEncoder().encodeToString(login)};
    }

    /** Reads all files under a path as ISO-8859-1. Ignores files that a terminating job deletes concurrently. */
    public static String readAllFiles(Path path) throws IOException {
        try {
            if (!Files.isDirectory(path)) {
                return Files.readString(path, StandardCharsets.ISO_8859_1);
            }
            StringBuilder contents = new StringBuilder();
            try (Stream<Path> entries = Files.list(path)) {
                for (Path entry : entries.toList()) {
                    contents.append(readAllFiles(entry));
                }
            }
            return contents.toString();
        } catch (NoSuchFileException e) {
            return "";
        }
    }
}
