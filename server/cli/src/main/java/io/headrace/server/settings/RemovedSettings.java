/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import java.util.Map;
import java.util.Optional;

/** Rejects the settings of earlier versions, and says what replaces them. */
public final class RemovedSettings {
    private static final Map<String, String> REMEDIES =
            Map.of("bookie-racks", "give the same value to zone (--zone or HEADRACE_ZONE) on all bookies and nodes");

    private RemovedSettings() {}

    /** Returns the error message for the name of a removed setting, or empty for any other name. */
    public static Optional<String> describe(String name) {
        return Optional.ofNullable(REMEDIES.get(name))
                .map(remedy -> "the setting " + name + " has been removed; " + remedy);
    }

    /** Accepts empty variables, which templates set in place of an absent value. */
    static void checkEnvironment(Map<String, String> environment) {
        for (String name : REMEDIES.keySet()) {
            String variable = Setting.variableFor(name);
            if (!environment.getOrDefault(variable, "").isBlank()) {
                check(name, "environment variable " + variable);
            }
        }
    }

    static void check(String name, String source) {
        describe(name).ifPresent(message -> {
            throw new SettingsException(source + ": " + message);
        });
    }
}
