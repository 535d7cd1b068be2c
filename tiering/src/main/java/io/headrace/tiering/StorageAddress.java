/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import io.headrace.tiering.StorageException.Kind;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Address parsing utilities shared by all storage backends. */
public final class StorageAddress {
    private StorageAddress() {}

    /**
     * Returns the decoded query parameters.
     *
     * @param supported the supported parameter names
     * @throws StorageException BAD_REQUEST if a parameter is unknown or has no value
     */
    public static Map<String, String> parameters(URI address, Set<String> supported) {
        Map<String, String> parameters = new HashMap<>();
        String query = address.getRawQuery();
        if (query == null || query.isEmpty()) {
            return parameters;
        }
        for (String parameter : query.split("&", -1)) {
            int equals = parameter.indexOf('=');
            String name = equals < 0 ? parameter : parameter.substring(0, equals);
            if (equals < 0 || !supported.contains(name)) {
                throw invalid(
                        address,
                        "parameter \"" + name + "\" is unknown or has no value; supported parameters: "
                                + (supported.isEmpty() ? "none" : sorted(supported)));
            }
            parameters.put(name, URLDecoder.decode(parameter.substring(equals + 1), StandardCharsets.UTF_8));
        }
        return parameters;
    }

    private static String sorted(Set<String> names) {
        return String.join(", ", names.stream().sorted().toList());
    }

    /** Creates the exception for an invalid address. */
    public static StorageException invalid(URI address, String reason) {
        return new StorageException(Kind.BAD_REQUEST, "invalid storage address \"" + address + "\": " + reason);
    }
}
