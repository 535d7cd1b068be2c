/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.flink.table.api.ValidationException;

/** Options of the connectors for Kafka and Pravega that have other names here, or no meaning. */
final class ForeignOptions {
    private static final String NO_KEYS = "routing keys are not stored, so each event has all columns: leave it out";
    private static final String NO_GROUP = "no reader group is needed: leave it out";

    private static final Map<String, String> ADVICE = Map.ofEntries(
            Map.entry("topic", "use stream = 'scope/stream'"),
            Map.entry("topic-pattern", "use stream-pattern"),
            Map.entry("properties.bootstrap.servers", "use controller = 'tcp://host:port'"),
            Map.entry(
                    "properties.group.id", "use scan.startup.group to begin where a reader group is; else " + NO_GROUP),
            Map.entry("scan.topic-partition-discovery.interval", "use scan.stream-discovery.interval"),
            Map.entry("key.format", NO_KEYS),
            Map.entry("key.fields-prefix", NO_KEYS),
            Map.entry("value.fields-include", NO_KEYS),
            Map.entry("sink.partitioner", "use key.fields, or DISTRIBUTED BY: events with the same key stay in order"),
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
            Map.entry("password", "use password-file: options are shown in plans and stored in catalogs"),
            Map.entry("token", "use token-file: options are shown in plans and stored in catalogs"));

    private ForeignOptions() {}

    /** @throws ValidationException if there is one, with what to use instead */
    static void refuse(Set<String> given) {
        for (String option : new TreeSet<>(given)) {
            String advice = ADVICE.get(option);
            if (advice != null) {
                throw new ValidationException(
                        "The connector 'headrace' has no option '" + option + "': " + advice + ".");
            }
            if (option.startsWith("properties.")) {
                throw new ValidationException(
                        "The connector 'headrace' has no client properties such as '" + option + "'.");
            }
        }
    }
}
