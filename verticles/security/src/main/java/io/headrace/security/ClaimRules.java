/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Maps access token claims to permissions, with one rule per line: {@code claim=value:pattern,LEVEL;pattern,LEVEL}.
 * Nested claims use dot notation, as in {@code realm_access.roles=operators}. A list claim matches if any element
 * equals the value. The grants of all matching rules apply, in file order. Lines starting with {@code #} are comments.
 *
 * @param version a hash of the rules, identical across processes
 */
record ClaimRules(List<Rule> rules, String version) {
    record Rule(List<String> claim, String value, Grants grants) {
        boolean matches(Map<String, Object> claims) {
            Object found = claims;
            for (String name : claim) {
                found = found instanceof Map<?, ?> map ? map.get(name) : null;
            }
            return matchesValue(found);
        }

        private boolean matchesValue(@Nullable Object found) {
            return found instanceof Collection<?> values
                    ? values.stream().anyMatch(this::matchesValue)
                    : found != null && found.toString().equals(value);
        }
    }

    ClaimRules {
        rules = List.copyOf(rules);
    }

    /** @throws IOException if a line is malformed; skipping it could drop a restriction and grant too much */
    static ClaimRules parse(byte[] file) throws IOException {
        List<Rule> rules = new ArrayList<>();
        List<String> lines = new String(file, StandardCharsets.UTF_8).lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).strip();
            if (!line.isEmpty() && !line.startsWith("#")) {
                int equals = line.indexOf('=');
                int colon = line.indexOf(":prn::");
                List<String> errors = new ArrayList<>();
                if (equals <= 0 || colon < equals) {
                    throw new IOException("line " + (i + 1) + ": malformed rule, expected claim=value:permissions");
                }
                Grants grants = Grants.parse(line.substring(colon + 1), errors);
                if (!errors.isEmpty()) {
                    throw new IOException("line " + (i + 1) + ": " + errors.get(0));
                }
                rules.add(new Rule(
                        List.of(line.substring(0, equals).strip().split("\\.", -1)),
                        line.substring(equals + 1, colon).strip(),
                        grants));
            }
        }
        return new ClaimRules(rules, version(rules));
    }

    private static String version(List<Rule> rules) {
        StringBuilder text = new StringBuilder();
        rules.forEach(
                rule -> text.append(String.join(".", rule.claim()) + "=" + rule.value() + ":" + rule.grants() + "\n"));
        return UUID.nameUUIDFromBytes(text.toString().getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    Grants grantsOf(Map<String, Object> claims) {
        List<Grant> grants = new ArrayList<>();
        for (Rule rule : rules) {
            if (rule.matches(claims)) {
                grants.addAll(rule.grants().grants());
            }
        }
        return new Grants(grants);
    }
}
