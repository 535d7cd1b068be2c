/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.process;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The line that a server prints once it is ready.
 *
 * @param text {@code READY}, followed by a flat JSON object
 */
public record ReadyLine(String text) {
    /** Returns the controller address: {@code host:port}, with the prefix {@code tls://} on a secured server. */
    public String controller() {
        return field("controller");
    }

    /** Returns the segment store address. */
    public String store() {
        return field("store");
    }

    /** Returns the HTTP address. */
    public String http() {
        return field("http");
    }

    /** Returns a string field, such as {@code trust}, {@code user} or {@code passwordFile}, or throws if it is absent. */
    public String field(String name) {
        Matcher value =
                Pattern.compile('"' + Pattern.quote(name) + "\":\"([^\"]*)\"").matcher(text);
        if (!value.find()) {
            throw new IllegalStateException("field " + name + " not found in: " + text);
        }
        return value.group(1);
    }
}
