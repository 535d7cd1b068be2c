/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.stream.Stream;

/** What to look for where no secret may be, and where. */
public final class Secrets {
    private Secrets() {}

    /** A password and a token, and the password as it is sent to servers. */
    public static String[] of(String user, String password, String token) {
        byte[] login = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
        return new String[] {password, token, Base64.getEncoder().encodeToString(login)};
    }

    /** The bytes of all files in a folder and below it, each as a character. A job that has just ended may still delete some. */
    public static String contents(Path place) throws IOException {
        try {
            if (!Files.isDirectory(place)) {
                return Files.readString(place, StandardCharsets.ISO_8859_1);
            }
            StringBuilder contents = new StringBuilder();
            try (Stream<Path> entries = Files.list(place)) {
                for (Path entry : entries.toList()) {
                    contents.append(contents(entry));
                }
            }
            return contents.toString();
        } catch (NoSuchFileException e) {
            return "";
        }
    }
}
