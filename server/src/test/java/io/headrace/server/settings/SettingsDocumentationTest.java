/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Generates the last section of the settings page. Run with {@code -Dheadrace.updateDocs=true} to rewrite it. */
final class SettingsDocumentationTest {
    private static final Path PAGE = Path.of("../docs/reference/settings.md");
    private static final String MARKER = "<!-- SettingsDocumentationTest generates the rest of this page. -->\n";
    private static final String HEADER = "| Setting | Default | Description | Allowed values |\n|---|---|---|---|\n";

    @Test
    void documentsEverySetting() throws IOException {
        String page = Files.readString(PAGE);
        assertThat(page).contains(MARKER);
        String expected = page.substring(0, page.indexOf(MARKER))
                + MARKER
                + table("General settings", Settings.STANDALONE)
                + table("Cluster settings", Settings.CLUSTER_ONLY);
        if (Boolean.getBoolean("headrace.updateDocs")) {
            Files.writeString(PAGE, expected);
        }
        assertThat(PAGE)
                .as("run: mvn -q test -pl server -am -Dtest=SettingsDocumentationTest -Dheadrace.updateDocs=true")
                .usingCharset(StandardCharsets.UTF_8)
                .hasContent(expected);
    }

    private static String table(String title, List<Setting<?>> settings) {
        return settings.stream()
                .map(SettingsDocumentationTest::row)
                .collect(Collectors.joining("", "\n### " + title + "\n\n" + HEADER, ""));
    }

    private static String row(Setting<?> setting) {
        String defaultValue = setting.defaultText().isEmpty() ? "" : "`" + setting.defaultText() + "`";
        return "| `%s` | %s | %s | %s |\n"
                .formatted(setting.name(), defaultValue, escape(setting.description()), escape(setting.allowed()));
    }

    private static String escape(String text) {
        return text.replaceAll("[|*<]", "\\\\$0");
    }
}
