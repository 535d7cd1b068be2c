/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.connector.ConnectionOptions;
import io.headrace.flink.source.SourceSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link HeadraceSource}. A controller, a deserializer, and either streams or a stream pattern are required.
 * Values are validated by {@link #build}. Not thread-safe.
 *
 * @param <T> the record type
 */
public final class HeadraceSourceBuilder<T> {
    private static final Duration DISCOVERY_INTERVAL = Duration.ofMinutes(1);

    private String controller = "";
    private String user = "";
    private String passwordFile = "";
    private String tokenFile = "";
    private String trust = "";
    private List<String> streams = List.of();
    private String streamPattern = "";
    private StartingPosition start = StartingPosition.earliest();
    private @Nullable StoppingPosition end;
    private @Nullable EventDeserializer<T> deserializer;
    private boolean failOnDataLoss = true;
    private Duration discoveryInterval = DISCOVERY_INTERVAL;
    private boolean keyOrder = true;
    private boolean watermarksFromWriters;
    private String retentionGroup = "";

    HeadraceSourceBuilder() {}

    /**
     * Sets the controller addresses. Required.
     *
     * @param addresses comma-separated addresses of one cluster, each {@code tcp://host:port} or
     *     {@code tls://host:port}
     */
    public HeadraceSourceBuilder<T> controller(String addresses) {
        controller = addresses;
        return this;
    }

    /**
     * Enables password authentication. Cannot be combined with {@link #tokenFile(String)}.
     *
     * @param name the username
     * @param file a file with the password on its first line, available on every host that may run the job
     */
    public HeadraceSourceBuilder<T> user(String name, String file) {
        user = name;
        passwordFile = file;
        return this;
    }

    /**
     * Enables authentication with an OpenID access token. Cannot be combined with {@link #user(String, String)}.
     *
     * @param file a file with the token on its first line, available on every host. It is reread for each request, so
     *     the token can be rotated.
     */
    public HeadraceSourceBuilder<T> tokenFile(String file) {
        tokenFile = file;
        return this;
    }

    /**
     * Sets the PEM file with the CA certificates to trust for {@code tls} addresses. Defaults to the JVM's trust store.
     */
    public HeadraceSourceBuilder<T> trust(String pemFile) {
        trust = pemFile;
        return this;
    }

    /**
     * Sets the streams to read, each as {@code scope/stream}. Cannot be combined with {@link #streamPattern(String)}.
     */
    public HeadraceSourceBuilder<T> streams(String... names) {
        streams = List.of(names);
        return this;
    }

    /**
     * Subscribes to all streams whose {@code scope/stream} name matches a regular expression. Streams created while the
     * job is running are read from the beginning; see {@link #discoveryInterval(Duration)}.
     */
    public HeadraceSourceBuilder<T> streamPattern(String expression) {
        streamPattern = expression;
        return this;
    }

    /** Sets the starting position. Defaults to {@link StartingPosition#earliest()}. */
    public HeadraceSourceBuilder<T> startingAt(StartingPosition position) {
        start = position;
        return this;
    }

    /** Sets the stopping position, which makes the source bounded. By default, the source is unbounded. */
    public HeadraceSourceBuilder<T> boundedBy(StoppingPosition position) {
        end = position;
        return this;
    }

    /** Sets a Flink schema that deserializes event payloads. A deserialization error fails the job. */
    public HeadraceSourceBuilder<T> deserializer(DeserializationSchema<T> format) {
        deserializer = new ValueDeserializer<>(format);
        return this;
    }

    /**
     * Sets a deserializer that also has access to each event's stream and position. A deserialization error fails the
     * job.
     */
    public HeadraceSourceBuilder<T> deserializer(EventDeserializer<T> eventDeserializer) {
        deserializer = eventDeserializer;
        return this;
    }

    /**
     * Sets whether the job fails if retention deletes unread data. Defaults to true. If false, the source skips the
     * missing data and counts it in the {@code truncatedBytes} and {@code truncatedSegments} metrics.
     */
    public HeadraceSourceBuilder<T> failOnDataLoss(boolean fail) {
        failOnDataLoss = fail;
        return this;
    }

    /**
     * Sets how often to check for new streams that match the pattern, and for sealed streams that were deleted and
     * recreated. Must not be negative; zero disables discovery. Defaults to one minute.
     */
    public HeadraceSourceBuilder<T> discoveryInterval(Duration interval) {
        discoveryInterval = interval;
        return this;
    }

    /**
     * Sets whether the events of a routing key must stay in order when segments merge. Defaults to true.
     *
     * <p>A segment whose predecessors were read by other subtasks then waits for a checkpoint, which the source triggers. In a job
     * without checkpoints, one subtask reads all segments that can share a key. A source with several subtasks fails at its start if
     * checkpoints do not flush the earlier events, because they are unaligned or an ordered asynchronous operator precedes the
     * first exchange.
     *
     * <p>Event time and exactly-once delivery do not depend on this setting.
     */
    public HeadraceSourceBuilder<T> keyOrder(boolean required) {
        keyOrder = required;
        return this;
    }

    /**
     * Sets whether the source emits watermarks based on the times that writers report through {@code noteTime}.
     * Defaults to false. Use with {@code WatermarkStrategy.noWatermarks()}.
     */
    public HeadraceSourceBuilder<T> watermarksFromWriters(boolean emit) {
        watermarksFromWriters = emit;
        return this;
    }

    /**
     * Sets a reader group that protects unread data from retention. The source reports its position to the group after
     * each checkpoint; a failed report is only logged. The group must have no readers and is not deleted when the job
     * ends.
     *
     * @param group the {@code scope/name} of an existing group that includes the streams and has retention enabled
     */
    public HeadraceSourceBuilder<T> retentionGroup(String group) {
        retentionGroup = group;
        return this;
    }

    /**
     * Builds the source. Does not connect to the server.
     *
     * @throws IllegalArgumentException if settings are missing, invalid or conflicting
     */
    public HeadraceSource<T> build() {
        EventDeserializer<T> eventDeserializer = deserializer;
        if (eventDeserializer == null) {
            throw new IllegalArgumentException("deserializer(...) is required, for example new SimpleStringSchema()");
        }
        if (controller.isBlank()) {
            throw new IllegalArgumentException("controller(...) is required, for example tcp://127.0.0.1:9090");
        }
        checkStreams();
        if (discoveryInterval.isNegative()) {
            throw new IllegalArgumentException("discoveryInterval must not be negative, got " + discoveryInterval);
        }
        ConnectionOptions connection = new ConnectionOptions(controller, user, passwordFile, tokenFile, trust);
        SourceSettings settings = new SourceSettings(
                connection,
                streams,
                streamPattern,
                start,
                end,
                failOnDataLoss,
                discoveryInterval,
                keyOrder,
                watermarksFromWriters,
                retentionGroup);
        return new HeadraceSource<>(settings, eventDeserializer);
    }

    private void checkStreams() {
        if (streams.isEmpty() == streamPattern.isEmpty()) {
            throw new IllegalArgumentException("set either streams(...) or streamPattern(...), but not both");
        }
        try {
            Pattern.compile(streamPattern);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(
                    "streamPattern(...) is not a valid regular expression: " + e.getMessage(), e);
        }
        streams.forEach(StreamName::of);
        if (start instanceof StartingPosition.Cuts cuts) {
            checkCuts(cuts.cuts(), "startingAt");
        }
        if (start instanceof StartingPosition.Group group) {
            StreamName.of(group.group());
        }
        if (!retentionGroup.isEmpty()) {
            StreamName.of(retentionGroup);
        }
        if (end instanceof StoppingPosition.Cuts cuts) {
            Set<String> missing = new TreeSet<>(streams);
            missing.removeAll(checkCuts(cuts.cuts(), "boundedBy"));
            if (!missing.isEmpty()) {
                throw new IllegalArgumentException(
                        "boundedBy(...) requires a stream cut for every stream; missing cuts for " + missing);
            }
        }
    }

    /** Validates the stream cuts and returns their stream names. */
    private List<String> checkCuts(List<String> cuts, String option) {
        List<String> cutStreams = new ArrayList<>();
        for (String cut : cuts) {
            cutStreams.add(StreamCut.parse(cut).stream().toString());
        }
        if (!streams.isEmpty() && !streams.containsAll(cutStreams)) {
            throw new IllegalArgumentException(
                    option + "(...) has stream cuts for " + cutStreams + ", but the configured streams are " + streams);
        }
        if (new TreeSet<>(cutStreams).size() < cutStreams.size()) {
            throw new IllegalArgumentException(option + "(...) has multiple cuts for the same stream: " + cutStreams);
        }
        return cutStreams;
    }
}
