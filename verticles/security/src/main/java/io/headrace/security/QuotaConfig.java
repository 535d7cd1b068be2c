/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The parsed contents of a quotas file, with one principal per line:
 * {@code user: in=20MB/s out=50MB/s connections=100 streams=1000}. Omitted limits are unlimited. {@code *} is the
 * default for unlisted principals, and {@code token:NAME} identifies the bearer of an access token. Lines starting with
 * {@code #} are comments.
 */
final class QuotaConfig {
    private static final String DEFAULT_ENTRY = "*";
    private static final Pattern RATE = Pattern.compile("([0-9]{1,9})([KMG]?)(I?)B/S");
    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}");

    private final Map<String, Quota> byName;
    private final SortedMap<String, String> limits;

    private QuotaConfig(Map<String, Quota> byName, SortedMap<String, String> limits) {
        this.byName = byName;
        this.limits = Collections.unmodifiableSortedMap(limits);
    }

    /** @throws IOException if a line is malformed */
    static QuotaConfig parse(byte[] file) throws IOException {
        Map<String, Quota> byName = new HashMap<>();
        SortedMap<String, String> limits = new TreeMap<>();
        List<String> lines = new String(file, StandardCharsets.UTF_8).lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).strip();
            if (!line.isEmpty() && !line.startsWith("#")) {
                int colon = line.lastIndexOf(':');
                if (colon < 1) {
                    throw parseError(
                            i,
                            "malformed quota, expected a line such as \"user: in=20MB/s out=50MB/s"
                                    + " connections=100 streams=1000\"");
                }
                String name = nameOf(line.substring(0, colon));
                String text = line.substring(colon + 1).strip();
                byName.put(name, parseQuota(i, text));
                limits.put(name, text);
            }
        }
        return new QuotaConfig(byName, limits);
    }

    /**
     * Returns the text with another line for one principal.
     *
     * @param limits such as {@code in=20MB/s connections=50}, or empty to remove the line
     * @throws IllegalArgumentException if the name or the limits are invalid, or there is no line to remove
     */
    static String withEntry(String text, String principal, String limits) {
        String name = nameOf(principal);
        String entry = name + ": " + limits.strip();
        if (name.isBlank()
                || name.startsWith("#")
                || entry.chars().anyMatch(Character::isISOControl)
                || limits.contains(":")) {
            throw new IllegalArgumentException("invalid quota \"" + entry + "\": expected a user name, token:NAME or *,"
                    + " with limits such as in=20MB/s connections=50");
        }
        List<String> lines = new ArrayList<>(text.lines().toList());
        boolean existed = lines.removeIf(line -> line.contains(":")
                && nameOf(line.substring(0, line.lastIndexOf(':'))).equals(name));
        if (!limits.isBlank()) {
            try {
                var unused = parse(entry.getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new IllegalArgumentException(
                        String.valueOf(e.getMessage()).replaceFirst("^line 1: ", ""), e);
            }
            lines.add(entry);
        } else if (!existed) {
            throw new IllegalArgumentException(name + " has no quota");
        }
        return lines.stream().map(line -> line + "\n").collect(Collectors.joining());
    }

    /** Accepts a user also by the ID under which the audit trail names it. */
    private static String nameOf(String principal) {
        String name = principal.strip();
        return name.startsWith(AccessControl.USER_PREFIX) ? name.substring(AccessControl.USER_PREFIX.length()) : name;
    }

    /** Returns the limits as they were written, by name. */
    SortedMap<String, String> limits() {
        return limits;
    }

    private static Quota parseQuota(int line, String text) throws IOException {
        long in = Long.MAX_VALUE;
        long out = Long.MAX_VALUE;
        long connections = Long.MAX_VALUE;
        long streams = Long.MAX_VALUE;
        for (String limit : text.split("\\s+", -1)) {
            int equals = limit.indexOf('=');
            String value = limit.substring(equals + 1);
            switch (limit.substring(0, Math.max(0, equals))) {
                case "in" -> in = parseRate(line, value);
                case "out" -> out = parseRate(line, value);
                case "connections" -> connections = parseNumber(line, value);
                case "streams" -> streams = parseNumber(line, value);
                default ->
                    throw parseError(
                            line, "unknown limit \"" + limit + "\", expected in=, out=, connections= or streams=");
            }
        }
        return new Quota(in, out, connections, streams);
    }

    private static long parseRate(int line, String text) throws IOException {
        Matcher matcher = RATE.matcher(text.toUpperCase(Locale.ROOT));
        if (!matcher.matches() || Long.parseLong(matcher.group(1)) == 0) {
            throw parseError(line, "invalid rate \"" + text + "\", expected a value such as 500kB/s, 20MB/s or 1GiB/s");
        }
        long unit = matcher.group(3).isEmpty() ? 1000 : 1024;
        long rate = Long.parseLong(matcher.group(1));
        for (int i = " KMG".indexOf(matcher.group(2).isEmpty() ? " " : matcher.group(2)); i > 0; i--) {
            rate *= unit;
        }
        return rate;
    }

    private static long parseNumber(int line, String text) throws IOException {
        if (!NUMBER.matcher(text).matches()) {
            throw parseError(line, "invalid number \"" + text + "\"");
        }
        return Long.parseLong(text);
    }

    private static IOException parseError(int line, String message) {
        return new IOException("line " + (line + 1) + ": " + message);
    }

    /** @param principal the ID from {@link Principal#id} */
    Quota quotaOf(String principal) {
        if (principal.equals(Principal.NODE)) {
            return Quota.UNLIMITED;
        }
        String name = principal.startsWith(AccessControl.USER_PREFIX)
                ? principal.substring(AccessControl.USER_PREFIX.length())
                : principal;
        return byName.getOrDefault(name, byName.getOrDefault(DEFAULT_ENTRY, Quota.UNLIMITED));
    }
}
