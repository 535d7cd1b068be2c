/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A validated chunk name: 1 to {@value #MAX_SEGMENTS} path segments, separated by {@code /}. A segment may contain any
 * character and is stored percent-encoded: a leading {@code .}, and each UTF-8 byte other than a letter, a digit,
 * {@code -}, {@code _} or {@code .}, is written as {@code %} and two upper-case hexadecimal digits. After escaping, a
 * segment is limited to {@value #MAX_SEGMENT_LENGTH} characters and the full name to {@value #MAX_LENGTH}.
 *
 * <p>An escaped chunk name never starts with {@code .}. Avoid names that differ only in case, because some file systems
 * are case-insensitive.
 *
 * @param name the unescaped name
 * @param segments the escaped path segments
 */
public record ChunkName(String name, List<String> segments) {
    /** Name suffix of checksummed chunks; see {@link ChunkStorage}. */
    public static final String CHECKSUM_SUFFIX = ".rec";

    public static final int MAX_SEGMENTS = 16;
    static final int MAX_SEGMENT_LENGTH = 200;
    static final int MAX_LENGTH = 800;

    private static final String SAFE_CHARACTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    private static final String HEX = "0123456789ABCDEF";

    public ChunkName {
        segments = List.copyOf(segments);
    }

    /**
     * Validates and escapes a name.
     *
     * @throws StorageException BAD_REQUEST if the name is invalid
     */
    public static ChunkName of(String name) {
        return new ChunkName(name, escapeSegments("chunk name", name));
    }

    /**
     * Validates a listing prefix and returns its escaped segments.
     *
     * @throws StorageException BAD_REQUEST if a non-empty prefix does not end with {@code /}
     */
    public static List<String> ofPrefix(String prefix) {
        if (prefix.isEmpty()) {
            return List.of();
        }
        if (!prefix.endsWith("/")) {
            throw invalidName("prefix", prefix, "must be empty or end with /");
        }
        return escapeSegments("prefix", prefix.substring(0, prefix.length() - 1));
    }

    /** Returns the storage path: the escaped segments, separated by {@code /}. */
    public String path() {
        return String.join("/", segments);
    }

    /** Returns all escaped segments except the last. */
    public List<String> directory() {
        return segments.subList(0, segments.size() - 1);
    }

    /** Returns whether the chunk is stored with checksums. */
    public boolean hasChecksums() {
        return name.endsWith(CHECKSUM_SUFFIX);
    }

    /** Returns the last escaped segment. */
    public String last() {
        return segments.get(segments.size() - 1);
    }

    /**
     * Decodes an escaped segment.
     *
     * @return the segment, or an empty string if the encoding is not canonical, which means that the file or object is
     *     not a chunk
     */
    public static String unescape(String escaped) {
        byte[] bytes = new byte[escaped.length()];
        int length = 0;
        for (int i = 0; i < escaped.length(); i++) {
            char c = escaped.charAt(i);
            if (c == '%' && i + 2 < escaped.length()) {
                bytes[length++] =
                        (byte) ((HEX.indexOf(escaped.charAt(i + 1)) << 4) + HEX.indexOf(escaped.charAt(i + 2)));
                i += 2;
            } else {
                bytes[length++] = (byte) c;
            }
        }
        String segment = new String(bytes, 0, length, StandardCharsets.UTF_8);
        return escaped.equals(escape(segment.getBytes(StandardCharsets.UTF_8))) ? segment : "";
    }

    private static List<String> escapeSegments(String label, String name) {
        List<String> segments = new ArrayList<>();
        int length = -1;
        for (String segment : name.split("/", -1)) {
            if (segment.isEmpty()) {
                throw invalidName(label, name, "path segments must not be empty");
            }
            String escaped = escape(utf8(label, name, segment));
            if (escaped.length() > MAX_SEGMENT_LENGTH) {
                throw invalidName(
                        label,
                        name,
                        "path segments must be at most " + MAX_SEGMENT_LENGTH + " characters when escaped");
            }
            segments.add(escaped);
            length += 1 + escaped.length();
        }
        if (segments.size() > MAX_SEGMENTS) {
            throw invalidName(label, name, "must have at most " + MAX_SEGMENTS + " path segments");
        }
        if (length > MAX_LENGTH) {
            throw invalidName(label, name, "must be at most " + MAX_LENGTH + " characters when escaped");
        }
        return segments;
    }

    private static byte[] utf8(String label, String name, String segment) {
        try {
            var bytes = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(segment));
            byte[] utf8 = new byte[bytes.remaining()];
            bytes.get(utf8);
            return utf8;
        } catch (CharacterCodingException e) {
            throw invalidName(label, name, "must not contain unpaired surrogates");
        }
    }

    private static String escape(byte[] segment) {
        StringBuilder escaped = new StringBuilder(segment.length);
        for (byte b : segment) {
            char c = (char) (b & 0xFF);
            if (SAFE_CHARACTERS.indexOf(c) >= 0 || (c == '.' && !escaped.isEmpty())) {
                escaped.append(c);
            } else {
                escaped.append('%').append(HEX.charAt(c >> 4)).append(HEX.charAt(c & 15));
            }
        }
        return escaped.toString();
    }

    private static StorageException invalidName(String label, String name, String reason) {
        return new StorageException(
                StorageException.Kind.BAD_REQUEST, "invalid " + label + " \"" + name + "\": " + reason);
    }
}
