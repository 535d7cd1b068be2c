/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

/** The output format of a command. */
public enum OutputFormat {
    /** Human-readable columns with units. */
    TABLE,
    /** One JSON object per line, suitable for {@code jq}. Sizes are in bytes and durations in seconds. */
    JSON
}
