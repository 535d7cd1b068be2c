/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** The previous names of renamed settings, which remain valid in options, environment variables and files. */
public final class DeprecatedNames {
    /** Previous names by current name. */
    private static final Map<String, String> PREVIOUS = Map.of(
            "token-ttl", "token-life",
            "reader-permission", "readers-need",
            "audit-retention", "audit-life",
            "transaction-max-lifetime", "transaction-life",
            "scaling-speedup", "scaling-pace",
            "retention-check-interval", "retention-period");

    private DeprecatedNames() {}

    /** Returns the previous name of a setting, or empty if it was never renamed. */
    public static Optional<String> of(Setting<?> setting) {
        return Optional.ofNullable(PREVIOUS.get(setting.name()));
    }

    static boolean isDeprecatedVariable(String variable) {
        return PREVIOUS.values().stream().map(Setting::variableFor).anyMatch(variable::equals);
    }

    /**
     * Returns a copy of {@code values} with current names only. If both names are present, the current one wins.
     *
     * @param toKey converts a setting name to its key in {@code values}
     * @param warnings receives at most one warning per setting, by setting name
     */
    static Map<String, String> replace(
            Map<String, String> values, UnaryOperator<String> toKey, Map<String, String> warnings) {
        Map<String, String> replaced = new TreeMap<>(values);
        PREVIOUS.forEach((current, previous) -> {
            String value = replaced.remove(toKey.apply(previous));
            if (value != null) {
                replaced.putIfAbsent(toKey.apply(current), value);
                warnings.putIfAbsent(current, toKey.apply(previous) + " is deprecated; use " + toKey.apply(current));
            }
        });
        return replaced;
    }
}
