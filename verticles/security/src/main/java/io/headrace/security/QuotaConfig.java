/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

    private QuotaConfig(Map<String, Quota> byName) {
        this.byName = byName;
    }

    /** @throws IOException if a line is malformed */
    static QuotaConfig parse(byte[] file) throws IOException {
        Map<String, Quota> byName = new HashMap<>();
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
                byName.put(
                        line.substring(0, colon).strip(),
                        parseQuota(i, line.substring(colon + 1).strip()));
            }
        }
        return new QuotaConfig(byName);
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
