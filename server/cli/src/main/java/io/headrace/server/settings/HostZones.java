/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The value of {@link Settings#ZONE}: one zone, or a zone per host, which lets machines share one configuration.
 *
 * @param common the zone of any host; empty if the hosts are listed
 */
public record HostZones(Optional<String> common, Map<String, String> byHost) {
    private static final String ZONE = "[\\w.-]+(?:/[\\w.-]+)?";
    private static final Pattern PAIR = Pattern.compile("([^=;\\s]+)=(" + ZONE + ")");

    public HostZones {
        byHost = Map.copyOf(byHost);
    }

    static HostZones parse(String text) {
        if (text.matches(ZONE)) {
            return new HostZones(Optional.of(text), Map.of());
        }
        Map<String, String> zones = new HashMap<>();
        for (String part : text.isEmpty() ? new String[0] : text.split(",", -1)) {
            Matcher pair = PAIR.matcher(part.strip());
            if (!pair.matches()) {
                throw new IllegalArgumentException();
            }
            zones.put(pair.group(1), pair.group(2));
        }
        return new HostZones(Optional.empty(), zones);
    }

    /** Returns the zone of the process that advertises a host, if it has one. */
    public Optional<String> of(String host) {
        return common.or(() -> Optional.ofNullable(byHost.get(host)));
    }
}
