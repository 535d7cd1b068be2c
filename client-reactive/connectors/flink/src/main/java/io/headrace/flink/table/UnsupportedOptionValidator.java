/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.flink.table.api.ValidationException;

/**
 * Rejects Kafka and Pravega connector options that are unsupported or named differently, and suggests a replacement.
 */
final class UnsupportedOptionValidator {
    private static final String NO_KEYS =
            "remove it (routing keys are not stored, so the payload contains all columns)";
    private static final String NO_GROUP = "remove it (no reader group is required)";

    private static final Map<String, String> HINTS = Map.ofEntries(
            Map.entry("topic", "use stream = 'scope/stream'"),
            Map.entry("topic-pattern", "use stream-pattern"),
            Map.entry("properties.bootstrap.servers", "use controller = 'tcp://host:port'"),
            Map.entry(
                    "properties.group.id",
                    "use scan.startup.group to start at a reader group's position, or " + NO_GROUP),
            Map.entry("scan.topic-partition-discovery.interval", "use scan.stream-discovery.interval"),
            Map.entry("key.format", NO_KEYS),
            Map.entry("key.fields-prefix", NO_KEYS),
            Map.entry("value.fields-include", NO_KEYS),
            Map.entry("sink.partitioner", "use key.fields or DISTRIBUTED BY to keep events with the same key in order"),
            Map.entry("controller-uri", "use controller"),
            Map.entry("scope", "use stream = 'scope/stream'"),
            Map.entry("scan.streams", "use stream"),
            Map.entry("sink.stream", "use stream"),
            Map.entry("scan.execution.type", "use scan.bounded.mode"),
            Map.entry("scan.start-streamcuts", "use scan.startup.specific-offsets"),
            Map.entry("scan.end-streamcuts", "use scan.bounded.specific-offsets"),
            Map.entry("scan.reader-group.name", NO_GROUP),
            Map.entry("sink.semantic", "use sink.delivery-guarantee"),
            Map.entry("sink.routing-key.field.name", "use key.fields"),
            Map.entry("sink.txn-lease-renewal-interval", "use sink.transaction-lease"),
            Map.entry("security.auth-type", "use user and password-file"),
            Map.entry("security.auth-token", "use token-file"),
            Map.entry("security.trust-store", "use trust"),
            Map.entry("password", "use password-file, because options appear in plans and are stored in catalogs"),
            Map.entry("token", "use token-file, because options appear in plans and are stored in catalogs"));

    private UnsupportedOptionValidator() {}

    /**
     * Validates option names.
     *
     * @throws ValidationException if an option belongs to another connector
     */
    static void validate(Set<String> optionNames) {
        for (String option : new TreeSet<>(optionNames)) {
            String hint = HINTS.get(option);
            if (hint != null) {
                throw new ValidationException("connector 'headrace' does not support option '" + option + "'; " + hint);
            }
            if (option.startsWith("properties.")) {
                throw new ValidationException(
                        "connector 'headrace' does not support client properties; remove '" + option + "'");
            }
        }
    }
}
