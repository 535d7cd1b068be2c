/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

/** Generates the sample configuration file, which documents every setting with its default value commented out. */
public final class SampleConfigFile {
    private static final int WIDTH = 100;

    private SampleConfigFile() {}

    /** Returns the file contents. */
    public static String text() {
        StringBuilder out = new StringBuilder();
        comment(out, "Headrace configuration. Lines starting with # are comments. The values shown are the defaults.");
        comment(out, "Load this file with --config FILE, or set " + EnvVariables.CONFIG + ".");
        comment(out, "Command-line options override environment variables, which override this file.");
        for (Setting<?> setting : Settings.ALL) {
            out.append('\n');
            comment(out, setting.description());
            comment(out, "Allowed: " + setting.allowed() + ".");
            comment(out, "Override with --" + setting.name() + " or " + setting.variable() + ".");
            out.append('#')
                    .append(setting.name())
                    .append('=')
                    .append(setting.defaultText())
                    .append('\n');
        }
        return out.toString();
    }

    private static void comment(StringBuilder out, String text) {
        int column = 0;
        for (String word : text.split(" ", -1)) {
            if (column == 0 || column + 1 + word.length() > WIDTH) {
                out.append(column == 0 ? "# " : "\n# ").append(word);
                column = 2 + word.length();
            } else {
                out.append(' ').append(word);
                column += 1 + word.length();
            }
        }
        out.append('\n');
    }
}
