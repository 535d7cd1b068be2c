/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import static org.apache.flink.configuration.ConfigOptions.key;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.table.factories.FactoryUtil;

/** Table options. Names match the Kafka connector's where the meaning is the same. */
final class TableOptions {
    static final ConfigOption<String> CONTROLLER = key("controller")
            .stringType()
            .noDefaultValue()
            .withDescription("Comma-separated controller addresses of one cluster, each tcp://host:port or"
                    + " tls://host:port.");
    static final ConfigOption<String> USER = key("user")
            .stringType()
            .defaultValue("")
            .withDescription("Username for authentication. Requires password-file.");
    static final ConfigOption<String> PASSWORD_FILE = key("password-file")
            .stringType()
            .defaultValue("")
            .withDescription("File with the password on its first line. Must exist on every host that runs the job.");
    static final ConfigOption<String> TOKEN_FILE = key("token-file")
            .stringType()
            .defaultValue("")
            .withDescription("File with an access token on its first line, used instead of user. Must exist on"
                    + " every host that runs the job.");
    static final ConfigOption<String> TRUST = key("trust")
            .stringType()
            .defaultValue("")
            .withDescription("PEM file with the CA certificates to trust for tls addresses.");
    static final ConfigOption<List<String>> STREAM = key("stream")
            .stringType()
            .asList()
            .defaultValues()
            .withDescription("Stream name as scope/stream. Sources accept a semicolon-separated list.");
    static final ConfigOption<String> STREAM_PATTERN = key("stream-pattern")
            .stringType()
            .defaultValue("")
            .withDescription("Regular expression for the scope/stream names to read.");
    static final ConfigOption<String> VALUE_FORMAT =
            key("value.format").stringType().noDefaultValue().withDescription("Alias for format.");
    static final ConfigOption<List<String>> KEY_FIELDS = key("key.fields")
            .stringType()
            .asList()
            .defaultValues()
            .withDescription("Columns that form the routing key of written events. Equivalent to DISTRIBUTED BY.");

    static final ConfigOption<StartupMode> STARTUP_MODE =
            key("scan.startup.mode").enumType(StartupMode.class).defaultValue(StartupMode.EARLIEST_OFFSET);
    static final ConfigOption<List<String>> STARTUP_CUTS = key("scan.startup.specific-offsets")
            .stringType()
            .asList()
            .defaultValues()
            .withDescription("Semicolon-separated stream cuts in text format.");
    static final ConfigOption<Long> STARTUP_MILLIS =
            key("scan.startup.timestamp-millis").longType().noDefaultValue();
    static final ConfigOption<String> STARTUP_GROUP = key("scan.startup.group")
            .stringType()
            .noDefaultValue()
            .withDescription("Reader group (scope/name) for the group-offsets startup mode.");
    static final ConfigOption<BoundedMode> BOUNDED_MODE =
            key("scan.bounded.mode").enumType(BoundedMode.class).defaultValue(BoundedMode.UNBOUNDED);
    static final ConfigOption<List<String>> BOUNDED_CUTS =
            key("scan.bounded.specific-offsets").stringType().asList().defaultValues();
    static final ConfigOption<Long> BOUNDED_MILLIS =
            key("scan.bounded.timestamp-millis").longType().noDefaultValue();
    static final ConfigOption<Duration> DISCOVERY_INTERVAL = key("scan.stream-discovery.interval")
            .durationType()
            .noDefaultValue()
            .withDescription("Interval for discovering new streams that match the pattern and sealed streams"
                    + " that were recreated. 0 disables discovery.");
    static final ConfigOption<Boolean> KEY_ORDER = key("scan.key-order")
            .booleanType()
            .defaultValue(true)
            .withDescription("Whether the rows of a routing key must stay in order when segments merge.");
    static final ConfigOption<Boolean> PER_SEGMENT_WATERMARKS = key("scan.per-segment-watermarks")
            .booleanType()
            .defaultValue(true)
            .withDescription(
                    "Whether to generate watermarks per segment. Disable only to restore a savepoint of version 0.3.0 or earlier.");
    static final ConfigOption<TruncationPolicy> TRUNCATED = key("scan.truncated")
            .enumType(TruncationPolicy.class)
            .defaultValue(TruncationPolicy.FAIL)
            .withDescription("Behavior when retention deletes unread data: fail or skip.");

    static final ConfigOption<String> RETENTION_GROUP = key("scan.retention-group")
            .stringType()
            .defaultValue("")
            .withDescription("Reader group (scope/name) that protects unread data from retention.");

    static final ConfigOption<DeliveryGuarantee> GUARANTEE = key("sink.delivery-guarantee")
            .enumType(DeliveryGuarantee.class)
            .defaultValue(DeliveryGuarantee.AT_LEAST_ONCE);
    static final ConfigOption<String> SINK_NAME = key("sink.transactional-id-prefix")
            .stringType()
            .defaultValue("")
            .withDescription("Name that identifies the sink's transactions on the server. Must be unique among sinks.");
    static final ConfigOption<Duration> LEASE = key("sink.transaction-lease")
            .durationType()
            .noDefaultValue()
            .withDescription("How long transactions stay open after a job failure on servers that do not support"
                    + " prepared transactions.");
    static final ConfigOption<LostTransactionPolicy> LOST_TRANSACTION = key("sink.lost-transaction")
            .enumType(LostTransactionPolicy.class)
            .defaultValue(LostTransactionPolicy.FAIL)
            .withDescription("Behavior when a transaction is lost before it is committed: fail or ignore.");

    static final Set<ConfigOption<?>> OPTIONAL = Set.of(
            USER,
            PASSWORD_FILE,
            TOKEN_FILE,
            TRUST,
            STREAM,
            STREAM_PATTERN,
            FactoryUtil.FORMAT,
            VALUE_FORMAT,
            KEY_FIELDS,
            STARTUP_MODE,
            STARTUP_CUTS,
            STARTUP_MILLIS,
            STARTUP_GROUP,
            BOUNDED_MODE,
            BOUNDED_CUTS,
            BOUNDED_MILLIS,
            DISCOVERY_INTERVAL,
            KEY_ORDER,
            PER_SEGMENT_WATERMARKS,
            TRUNCATED,
            RETENTION_GROUP,
            GUARANTEE,
            SINK_NAME,
            LEASE,
            LOST_TRANSACTION,
            FactoryUtil.SOURCE_PARALLELISM,
            FactoryUtil.SINK_PARALLELISM);

    private TableOptions() {}

    enum StartupMode {
        EARLIEST_OFFSET,
        LATEST_OFFSET,
        TIMESTAMP,
        SPECIFIC_OFFSETS,
        GROUP_OFFSETS;

        @Override
        public String toString() {
            return toOptionValue(this);
        }
    }

    enum BoundedMode {
        UNBOUNDED,
        LATEST_OFFSET,
        TIMESTAMP,
        SPECIFIC_OFFSETS;

        @Override
        public String toString() {
            return toOptionValue(this);
        }
    }

    enum TruncationPolicy {
        FAIL,
        SKIP;

        @Override
        public String toString() {
            return toOptionValue(this);
        }
    }

    enum LostTransactionPolicy {
        FAIL,
        IGNORE;

        @Override
        public String toString() {
            return toOptionValue(this);
        }
    }

    private static String toOptionValue(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
