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

/** The options of a table. They have the names that those of Kafka's connector have, where they mean the same. */
final class TableOptions {
    static final ConfigOption<String> CONTROLLER = key("controller")
            .stringType()
            .noDefaultValue()
            .withDescription(
                    "tcp://host:port, or tls://host:port with encryption; several of one cluster with commas.");
    static final ConfigOption<String> USER =
            key("user").stringType().defaultValue("").withDescription("Who the job acts for; with password-file.");
    static final ConfigOption<String> PASSWORD_FILE = key("password-file")
            .stringType()
            .defaultValue("")
            .withDescription("A file with the user's password in its first line, on each machine of the job.");
    static final ConfigOption<String> TOKEN_FILE = key("token-file")
            .stringType()
            .defaultValue("")
            .withDescription(
                    "A file with an access token in its first line, on each machine of the job; in place of a user.");
    static final ConfigOption<String> TRUST = key("trust")
            .stringType()
            .defaultValue("")
            .withDescription("A PEM file with the certificates that are trusted at tls addresses.");
    static final ConfigOption<List<String>> STREAM = key("stream")
            .stringType()
            .asList()
            .defaultValues()
            .withDescription("scope/stream; several to read with semicolons.");
    static final ConfigOption<String> STREAM_PATTERN = key("stream-pattern")
            .stringType()
            .defaultValue("")
            .withDescription("Reads all streams whose scope/stream matches this regular expression.");
    static final ConfigOption<String> VALUE_FORMAT =
            key("value.format").stringType().noDefaultValue().withDescription("The same as format.");
    static final ConfigOption<List<String>> KEY_FIELDS = key("key.fields")
            .stringType()
            .asList()
            .defaultValues()
            .withDescription("The columns that make the routing key of written events; the same as DISTRIBUTED BY.");

    static final ConfigOption<StartupMode> STARTUP_MODE =
            key("scan.startup.mode").enumType(StartupMode.class).defaultValue(StartupMode.EARLIEST_OFFSET);
    static final ConfigOption<List<String>> STARTUP_CUTS = key("scan.startup.specific-offsets")
            .stringType()
            .asList()
            .defaultValues()
            .withDescription("Stream cuts in their text form, with semicolons.");
    static final ConfigOption<Long> STARTUP_MILLIS =
            key("scan.startup.timestamp-millis").longType().noDefaultValue();
    static final ConfigOption<String> STARTUP_GROUP = key("scan.startup.group")
            .stringType()
            .noDefaultValue()
            .withDescription("scope/name of the reader group for group-offsets.");
    static final ConfigOption<BoundedMode> BOUNDED_MODE =
            key("scan.bounded.mode").enumType(BoundedMode.class).defaultValue(BoundedMode.UNBOUNDED);
    static final ConfigOption<List<String>> BOUNDED_CUTS =
            key("scan.bounded.specific-offsets").stringType().asList().defaultValues();
    static final ConfigOption<Long> BOUNDED_MILLIS =
            key("scan.bounded.timestamp-millis").longType().noDefaultValue();
    static final ConfigOption<Duration> DISCOVERY_INTERVAL = key("scan.stream-discovery.interval")
            .durationType()
            .noDefaultValue()
            .withDescription(
                    "How often to look for new streams of the pattern, and for sealed ones that were created again; 0 for never.");
    static final ConfigOption<Duration> HAND_OVER_WAIT = key("scan.hand-over-wait")
            .durationType()
            .noDefaultValue()
            .withDescription("How long a merged segment may wait for a checkpoint, which keeps its keys in order.");
    static final ConfigOption<Missing> TRUNCATED = key("scan.truncated")
            .enumType(Missing.class)
            .defaultValue(Missing.FAIL)
            .withDescription("What to do if retention was faster than the job: fail, or skip what is gone.");

    static final ConfigOption<String> RETENTION_GROUP = key("scan.retention-group")
            .stringType()
            .defaultValue("")
            .withDescription("scope/name of a reader group that keeps retention from deleting what was not read.");

    static final ConfigOption<DeliveryGuarantee> GUARANTEE = key("sink.delivery-guarantee")
            .enumType(DeliveryGuarantee.class)
            .defaultValue(DeliveryGuarantee.AT_LEAST_ONCE);
    static final ConfigOption<String> SINK_NAME = key("sink.transactional-id-prefix")
            .stringType()
            .defaultValue("")
            .withDescription("The name of the sink where the server lists transactions; no other sink may have it.");
    static final ConfigOption<Duration> LEASE = key("sink.transaction-lease")
            .durationType()
            .noDefaultValue()
            .withDescription("How long transactions outlive a failed job, on servers that cannot prepare them.");
    static final ConfigOption<Lost> LOST_TRANSACTION = key("sink.lost-transaction")
            .enumType(Lost.class)
            .defaultValue(Lost.FAIL)
            .withDescription("What to do if events are gone that have to be committed: fail, or ignore it.");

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
            HAND_OVER_WAIT,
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
            return inOptions(this);
        }
    }

    enum BoundedMode {
        UNBOUNDED,
        LATEST_OFFSET,
        TIMESTAMP,
        SPECIFIC_OFFSETS;

        @Override
        public String toString() {
            return inOptions(this);
        }
    }

    enum Missing {
        FAIL,
        SKIP;

        @Override
        public String toString() {
            return inOptions(this);
        }
    }

    enum Lost {
        FAIL,
        IGNORE;

        @Override
        public String toString() {
            return inOptions(this);
        }
    }

    private static String inOptions(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
