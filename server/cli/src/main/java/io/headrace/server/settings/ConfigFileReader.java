/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import java.io.IOException;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/** Reads the configuration file and rejects unknown settings. */
final class ConfigFileReader {
    private ConfigFileReader() {}

    /** Returns the values by setting name. */
    static Map<String, String> read(Path file) {
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            properties.load(reader);
        } catch (NoSuchFileException e) {
            throw new SettingsException(
                    "configuration file " + file + " does not exist; check --config or " + EnvVariables.CONFIG);
        } catch (IOException e) {
            throw new SettingsException(
                    "configuration file " + file + " cannot be read: " + IoErrorMessages.describe(e));
        } catch (IllegalArgumentException e) {
            throw new SettingsException("configuration file " + file + " cannot be read: " + e.getMessage()
                    + " (backslashes must be doubled)");
        }
        List<String> known = Settings.ALL.stream().map(Setting::name).toList();
        Map<String, String> texts = new TreeMap<>();
        properties.stringPropertyNames().forEach(name -> texts.put(name, properties.getProperty(name)));
        for (String name : texts.keySet()) {
            RemovedSettings.check(name, "configuration file " + file);
            if (!known.contains(name)) {
                String hint = NameSuggester.closest(name, known)
                        .map(near -> "; did you mean \"" + near + "\"?")
                        .orElse("; valid settings are " + String.join(", ", known));
                throw new SettingsException("configuration file " + file + ": unknown setting \"" + name + "\"" + hint);
            }
        }
        return texts;
    }
}
