/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Environment variables that do not correspond to a setting. Variables for settings are derived from the setting names.
 */
public final class EnvVariables {
    /** Path of the configuration file. */
    public static final String CONFIG = "HEADRACE_CONFIG";

    /** Controller addresses for client commands. */
    public static final String CONTROLLER = "HEADRACE_CONTROLLER";

    /** HTTP address for client commands. */
    public static final String HTTP = "HEADRACE_HTTP";

    /** Name of the context to use. */
    public static final String CONTEXT = "HEADRACE_CONTEXT";

    /** Username for authentication. */
    public static final String USER = "HEADRACE_USER";

    /** Path of the password file. */
    public static final String PASSWORD_FILE = "HEADRACE_PASSWORD_FILE";

    /** Path of the server or CA certificate to trust. */
    public static final String TRUST = "HEADRACE_TRUST";

    /** Path of the file with the client certificate and private key. */
    public static final String CERTIFICATE = "HEADRACE_CERTIFICATE";

    /** JVM options, read by the launcher. */
    public static final String JAVA_OPTS = "HEADRACE_JAVA_OPTS";

    /** Set by the launcher if standard error is a terminal. */
    public static final String PROGRESS = "HEADRACE_PROGRESS";

    private static final String PREFIX = "HEADRACE_";
    private static final List<String> NON_SETTING_VARIABLES =
            List.of(CONFIG, CONTROLLER, HTTP, CONTEXT, USER, PASSWORD_FILE, CERTIFICATE, TRUST, JAVA_OPTS, PROGRESS);

    private static final Pattern SERVICE =
            Pattern.compile(".+_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_.+)?)");

    private static final Pattern SERVICE_ADDRESS = Pattern.compile("(tcp|udp|sctp)://.*");

    private EnvVariables() {}

    /**
     * Returns whether a variable was injected by Kubernetes for a service. For example, a service named headrace-http
     * defines HEADRACE_HTTP_PORT.
     */
    static boolean isSetByKubernetes(String name, String value) {
        return SERVICE.matcher(name).matches()
                || (name.endsWith("_PORT") && SERVICE_ADDRESS.matcher(value).matches());
    }

    /** Returns a warning for each unrecognized variable that appears to be intended for Headrace. */
    public static List<String> warnings(Map<String, String> environment) {
        List<String> known = Stream.concat(Settings.ALL.stream().map(Setting::variable), NON_SETTING_VARIABLES.stream())
                .toList();
        return environment.entrySet().stream()
                .filter(variable -> variable.getKey().startsWith(PREFIX)
                        && !known.contains(variable.getKey())
                        && !isSetByKubernetes(variable.getKey(), variable.getValue()))
                .map(variable -> warningFor(variable.getKey(), known))
                .sorted()
                .toList();
    }

    private static String warningFor(String name, List<String> known) {
        List<String> suffixes = known.stream()
                .map(variable -> variable.substring(PREFIX.length()))
                .toList();
        return "unknown environment variable " + name + " is ignored"
                + NameSuggester.closest(name.substring(PREFIX.length()), suffixes)
                        .map(near -> "; did you mean " + PREFIX + near + "?")
                        .orElse("; run headrace config to list the variables for all settings");
    }
}
