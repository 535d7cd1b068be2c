/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.settings.Setting;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Simple {@code --name value} arguments, parsed without picocli. Servers are almost always restarted with such
 * arguments, and loading picocli would delay startup.
 *
 * @param values the values by setting name
 * @param file the configuration file, or null if not specified
 */
record PlainArguments(Map<String, String> values, @Nullable Path file) {
    private static final String FILE = "config";
    private static final String OPTION = "--";

    /** Parses the arguments, or returns null if they require picocli. */
    static @Nullable PlainArguments of(List<String> arguments, List<Setting<?>> known) {
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i < arguments.size(); i += 2) {
            String option = arguments.get(i);
            if (i + 1 == arguments.size() || !option.startsWith(OPTION) || isSpecial(arguments.get(i + 1))) {
                return null;
            }
            String name = option.substring(OPTION.length());
            boolean isKnown = name.equals(FILE)
                    || known.stream().anyMatch(setting -> setting.name().equals(name));
            if (!isKnown || values.put(name, arguments.get(i + 1)) != null) {
                return null;
            }
        }
        String file = values.remove(FILE);
        return new PlainArguments(values, file == null ? null : Path.of(file));
    }

    /** Returns whether a value is empty, quoted, another option, or an argument file reference. */
    private static boolean isSpecial(String value) {
        return value.isEmpty() || "-@\"'".indexOf(value.charAt(0)) >= 0;
    }
}
