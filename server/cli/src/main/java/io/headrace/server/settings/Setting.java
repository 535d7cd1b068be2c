/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import io.headrace.codecs.node.Endpoint;
import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a setting, from which its parsing, help text and sample file entry are derived.
 *
 * @param name the name in the configuration file and on the command line (after {@code --})
 * @param label the value placeholder in help text, such as {@code PORT}
 * @param defaultText the default value, parsed like any other value
 * @param allowed a description of the valid values, including units
 * @param description a short description of the setting
 * @param parser parses a value, throwing {@link IllegalArgumentException} if it is invalid
 */
public record Setting<T>(
        String name, String label, String defaultText, String allowed, String description, Function<String, T> parser) {

    private static final Pattern ORIGIN = Pattern.compile("https?://[^/,\\s]+");
    private static final Pattern TIME = Pattern.compile("([0-9]{1,9})(ms|s|min|h)");

    /**
     * Compares by name, which is unique. The generated record methods would add 30 ms to startup before the ports are
     * open.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Setting<?> setting && name.equals(setting.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    /** Returns the name of the corresponding environment variable. */
    public String variable() {

        return variableFor(name);
    }

    static String variableFor(String name) {
        return "HEADRACE_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    T parse(String text, String origin) {
        try {
            return parser.apply(text);
        } catch (IllegalArgumentException e) {
            throw new SettingsException(name + ": invalid value \"" + text + "\" (from " + origin + "); must be "
                    + allowed + (e.getMessage() == null ? "" : ": " + e.getMessage()));
        }
    }

    /** Returns a copy that rejects a value of earlier versions, and states the remedy. */
    Setting<T> withRemovedValue(String value, String remedy) {
        return new Setting<>(name, label, defaultText, allowed, description, text -> {
            if (text.equals(value)) {
                throw new IllegalArgumentException(value + " is no longer supported; " + remedy);
            }
            return parser.apply(text);
        });
    }

    /**
     * Returns a copy that accepts {@code text} as an alias for the default value, for compatibility with other systems.
     */
    Setting<T> withDefaultAlias(String text) {
        return new Setting<>(
                name,
                label,
                defaultText,
                allowed + "; " + text + " selects the default",
                description,
                value -> parser.apply(value.equals(text) ? defaultText : value));
    }

    static Setting<Integer> number(String name, String label, int min, int max, int defaultValue, String description) {
        String allowed = "an integer from " + min + " to " + max;
        return new Setting<>(name, label, Integer.toString(defaultValue), allowed, description, text -> {
            int value;
            try {
                value = Integer.parseInt(text);
            } catch (NumberFormatException e) {
                throw new IllegalArgumentException();
            }
            if (value < min || value > max) {
                throw new IllegalArgumentException();
            }
            return value;
        });
    }

    /** Creates a number whose default depends on the context, and is therefore given in the description. */
    static Setting<Optional<Integer>> optionalNumber(String name, int min, int max, String description) {
        Setting<Integer> number = number(name, "N", min, max, min, description);
        return new Setting<>(
                name,
                number.label,
                "",
                number.allowed + ", or empty",
                description,
                text -> text.isEmpty() ? Optional.empty() : Optional.of(number.parser.apply(text)));
    }

    /** Units accepted by {@link #duration}, smallest first. */
    private enum Unit {
        MS(1),
        S(1_000),
        MIN(60_000),
        H(3_600_000);

        private final int millis;

        Unit(int millis) {
            this.millis = millis;
        }
    }

    static Setting<Duration> duration(
            String name, Duration min, Duration max, Duration defaultValue, String description) {
        String allowed =
                "a duration from " + text(min) + " to " + text(max) + ", as an integer followed by ms, s, min or h";
        return new Setting<>(name, "TIME", text(defaultValue), allowed, description, text -> {
            Matcher matcher = TIME.matcher(text);
            if (!matcher.matches()) {
                throw new IllegalArgumentException();
            }
            long number = Long.parseLong(matcher.group(1));
            Unit unit = Unit.valueOf(matcher.group(2).toUpperCase(Locale.ROOT));
            Duration time = Duration.ofMillis(number * unit.millis);
            if (time.compareTo(min) < 0 || time.compareTo(max) > 0) {
                throw new IllegalArgumentException();
            }
            return time;
        });
    }

    /** Formats a duration for {@link #duration}, using the largest unit that divides it evenly. */
    private static String text(Duration time) {
        String text = "";
        for (Unit unit : Unit.values()) {
            if (time.toMillis() % unit.millis == 0) {
                text = time.toMillis() / unit.millis + lowerCase(unit);
            }
        }
        return text;
    }

    static Setting<Integer> port(String name, int defaultValue, String description) {
        Setting<Integer> port = number(name, "PORT", 0, 65_535, defaultValue, description);
        return new Setting<>(
                name,
                port.label,
                port.defaultText,
                port.allowed + "; 0 selects a free port and reports it",
                description,
                port.parser);
    }

    static Setting<Path> directory(String name, String defaultValue, String description) {
        return new Setting<>(name, "DIR", defaultValue, "a directory path", description, text -> {
            if (text.isEmpty()) {
                throw new IllegalArgumentException();
            }
            try {
                return Path.of(text).toAbsolutePath().normalize();
            } catch (InvalidPathException e) {
                throw new IllegalArgumentException(e.getReason());
            }
        });
    }

    static Setting<Optional<Path>> file(String name, String description) {
        return new Setting<>(name, "FILE", "", "a file path, or empty", description, text -> {
            try {
                return text.isEmpty()
                        ? Optional.empty()
                        : Optional.of(Path.of(text).toAbsolutePath().normalize());
            } catch (InvalidPathException e) {
                throw new IllegalArgumentException(e.getReason());
            }
        });
    }

    static Setting<InetAddress> host(String name, String defaultValue, String description) {
        return new Setting<>(
                name, "HOST", defaultValue, "a host name or IP address of this machine", description, text -> {
                    if (text.isEmpty()) {
                        throw new IllegalArgumentException();
                    }
                    try {
                        return InetAddress.getAllByName(text)[0];
                    } catch (UnknownHostException e) {
                        throw new IllegalArgumentException("unknown host");
                    }
                });
    }

    static Setting<Optional<String>> text(String name, String label, String allowed, String description) {
        return new Setting<>(
                name,
                label,
                "",
                allowed + ", or empty",
                description,
                text -> text.isEmpty() ? Optional.empty() : Optional.of(text));
    }

    /** Creates a setting for the advertised address of a listener. */
    static Setting<Optional<Endpoint>> endpoint(String name, String description) {
        return new Setting<>(
                name, "HOST:PORT", "", "a host and a port from 1 to 65535, or empty", description, text -> {
                    if (text.isEmpty()) {
                        return Optional.empty();
                    }
                    Endpoint endpoint = Endpoint.parse(text);
                    if (endpoint.port() == 0) {
                        throw new IllegalArgumentException();
                    }
                    return Optional.of(endpoint);
                });
    }

    /** Creates a setting for web origins, each consisting of a scheme, a host and an optional non-default port. */
    static Setting<Set<String>> origins(String name, String description) {
        return new Setting<>(
                name,
                "ORIGINS",
                "",
                "comma-separated origins such as https://shop.example, or empty",
                description,
                text -> {
                    Set<String> origins = Arrays.stream(text.split(","))
                            .map(String::strip)
                            .filter(origin -> !origin.isEmpty())
                            .collect(Collectors.toCollection(TreeSet::new));
                    if (!origins.stream().allMatch(ORIGIN.asMatchPredicate())) {
                        throw new IllegalArgumentException();
                    }
                    return origins;
                });
    }

    /** Creates a setting for IP addresses and networks. Host names are not accepted. */
    static Setting<List<IpSubnetFilterRule>> networks(String name, String description) {
        return new Setting<>(
                name,
                "NETWORKS",
                "",
                "comma-separated IP addresses or networks such as 10.0.0.0/24, or empty",
                description,
                text -> Arrays.stream(text.split(","))
                        .map(String::strip)
                        .filter(network -> !network.isEmpty())
                        .map(Setting::network)
                        .toList());
    }

    private static IpSubnetFilterRule network(String text) {
        String[] parts = text.split("/", 2);
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(parts[0]);
        if (address == null) {
            throw new IllegalArgumentException();
        }
        int prefix = parts.length == 2 ? Integer.parseInt(parts[1]) : address.getAddress().length * Byte.SIZE;
        return new IpSubnetFilterRule(address, prefix, IpFilterRuleType.ACCEPT);
    }

    static Setting<Optional<URI>> uri(String name, List<String> schemes, String description) {
        String allowed = "a URI that starts with " + String.join(":, ", schemes) + ":, or empty";
        return new Setting<>(name, "URI", "", allowed, description, text -> {
            if (text.isEmpty()) {
                return Optional.empty();
            }
            try {
                URI uri = new URI(text);
                if (!schemes.contains(String.valueOf(uri.getScheme()))) {
                    throw new IllegalArgumentException();
                }
                return Optional.of(uri);
            } catch (URISyntaxException e) {
                throw new IllegalArgumentException(e.getReason());
            }
        });
    }

    /** Creates a setting for a URL whose content must be protected from tampering in transit. */
    static Setting<Optional<URI>> https(String name, String description) {
        return new Setting<>(name, "URL", "", "an https URL, an http URL on localhost, or empty", description, text -> {
            if (text.isEmpty()) {
                return Optional.empty();
            }
            URI url = URI.create(text);
            boolean isLocal = "127.0.0.1".equals(url.getHost()) || "localhost".equals(url.getHost());
            boolean isSafe = "https".equals(url.getScheme()) || (isLocal && "http".equals(url.getScheme()));
            if (url.getHost() == null || !isSafe) {
                throw new IllegalArgumentException();
            }
            return Optional.of(url);
        });
    }

    static <E extends Enum<E>> Setting<E> choice(String name, Set<E> choices, E defaultValue, String description) {
        String allowed = choices.stream().map(Setting::lowerCase).collect(Collectors.joining(" or "));
        return new Setting<>(
                name,
                "NAME",
                lowerCase(defaultValue),
                allowed,
                description,
                text -> Arrays.stream(choices.toArray(new Enum<?>[0]))
                        .filter(choice -> lowerCase(choice).equals(text))
                        .findFirst()
                        .map(defaultValue.getDeclaringClass()::cast)
                        .orElseThrow(IllegalArgumentException::new));
    }

    /** Creates a setting for a set of enum constants, which is empty by default. */
    static <E extends Enum<E>> Setting<Set<E>> choices(String name, Class<E> type, String description) {
        List<E> all = List.of(type.getEnumConstants());
        String names = all.stream().map(Setting::lowerCase).collect(Collectors.joining(","));
        String allowed = "a comma-separated list of one or more of " + names + ", or empty";
        return new Setting<>(name, "NAMES", "", allowed, description, text -> {
            Set<E> chosen = EnumSet.noneOf(type);
            for (String part : text.isEmpty() ? new String[0] : text.split(",", -1)) {
                chosen.add(all.stream()
                        .filter(constant -> lowerCase(constant).equals(part.strip()))
                        .findFirst()
                        .orElseThrow(IllegalArgumentException::new));
            }
            return chosen;
        });
    }

    private static String lowerCase(Enum<?> choice) {
        return choice.name().toLowerCase(Locale.ROOT);
    }
}
