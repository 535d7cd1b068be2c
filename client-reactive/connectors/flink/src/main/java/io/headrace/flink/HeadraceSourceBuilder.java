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

/** Settings of a {@link HeadraceSource}. Needed are a controller, the streams, and a deserializer. */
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
    private @Nullable Duration handOverWait;
    private boolean watermarksFromWriters;
    private String retentionGroup = "";

    HeadraceSourceBuilder() {}

    /** Where the server is: {@code tcp://host:port}, or {@code tls://host:port} with encryption; several with commas, of one cluster. */
    public HeadraceSourceBuilder<T> controller(String addresses) {
        controller = addresses;
        return this;
    }

    /**
     * Who the job acts for, if the server asks for that.
     *
     * @param file whose first line is his password; on each machine where the job may run
     */
    public HeadraceSourceBuilder<T> user(String name, String file) {
        user = name;
        passwordFile = file;
        return this;
    }

    /** A file whose first line is an access token of an OpenID provider, in place of a user. It is read anew for each call. */
    public HeadraceSourceBuilder<T> tokenFile(String file) {
        tokenFile = file;
        return this;
    }

    /** A PEM file with the certificates of authorities that are trusted; without it, those that Java trusts. */
    public HeadraceSourceBuilder<T> trust(String pemFile) {
        trust = pemFile;
        return this;
    }

    /** The streams to read, each as {@code scope/stream}. */
    public HeadraceSourceBuilder<T> streams(String... names) {
        streams = List.of(names);
        return this;
    }

    /**
     * Reads all streams whose {@code scope/stream} matches a regular expression. One that appears while the job runs is read from
     * its beginning, see {@link #discoveryInterval}.
     */
    public HeadraceSourceBuilder<T> streamPattern(String expression) {
        streamPattern = expression;
        return this;
    }

    /** Where to begin; without this at the oldest data. */
    public HeadraceSourceBuilder<T> startingAt(StartingPosition position) {
        start = position;
        return this;
    }

    /** Where to end; without this the job goes on for ever. */
    public HeadraceSourceBuilder<T> boundedBy(StoppingPosition position) {
        end = position;
        return this;
    }

    /** Reads the values of events by one of Flink's formats. */
    public HeadraceSourceBuilder<T> deserializer(DeserializationSchema<T> format) {
        deserializer = new ValueDeserializer<>(format);
        return this;
    }

    /** Reads events with their streams and places. */
    public HeadraceSourceBuilder<T> deserializer(EventDeserializer<T> events) {
        deserializer = events;
        return this;
    }

    /**
     * What to do if data was deleted before the job had read it, because retention was faster: fail, which is the default, or go on
     * behind it. The metric {@code truncatedBytes} counts what was skipped.
     */
    public HeadraceSourceBuilder<T> failOnDataLoss(boolean fail) {
        failOnDataLoss = fail;
        return this;
    }

    /** How often to look for new streams of the pattern, and whether a sealed stream was deleted and created again; one minute by default, zero for never. */
    public HeadraceSourceBuilder<T> discoveryInterval(Duration interval) {
        discoveryInterval = interval;
        return this;
    }

    /**
     * How long a segment may wait for a checkpoint when several subtasks have read what came before, as after a merge. Before that
     * checkpoint their last events may still be on their way through the job, and newer ones of the same keys could overtake them. The
     * source asks for that checkpoint at once. One minute by default. Zero for no wait, which is the default of bounded jobs that take no
     * checkpoints.
     */
    public HeadraceSourceBuilder<T> handOverWait(Duration longest) {
        handOverWait = longest;
        return this;
    }

    /**
     * Whether the source emits watermarks by the times that writers have noted in the stream; not by default. Use it with {@code
     * WatermarkStrategy.noWatermarks()}.
     */
    public HeadraceSourceBuilder<T> watermarksFromWriters(boolean emit) {
        watermarksFromWriters = emit;
        return this;
    }

    /**
     * Keeps retention from deleting what the job has not read: with each checkpoint it tells this reader group how far it is. Nobody
     * may read with the group, and the group outlives the job.
     *
     * @param group {@code scope/name} of a group that exists, has the streams, and holds back their retention
     */
    public HeadraceSourceBuilder<T> retentionGroup(String group) {
        retentionGroup = group;
        return this;
    }

    /**
     * The source.
     *
     * @throws IllegalArgumentException if something is missing, or does not go together
     */
    public HeadraceSource<T> build() {
        EventDeserializer<T> events = deserializer;
        if (events == null) {
            throw new IllegalArgumentException("a source needs deserializer(...), such as new SimpleStringSchema()");
        }
        if (controller.isBlank()) {
            throw new IllegalArgumentException("a source needs controller(...), such as tcp://127.0.0.1:9090");
        }
        checkStreams();
        if (discoveryInterval.isNegative() || (handOverWait != null && handOverWait.isNegative())) {
            throw new IllegalArgumentException("discoveryInterval and handOverWait must not be negative");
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
                handOverWait,
                watermarksFromWriters,
                retentionGroup);
        return new HeadraceSource<>(settings, events);
    }

    private void checkStreams() {
        if (streams.isEmpty() == streamPattern.isEmpty()) {
            throw new IllegalArgumentException("a source needs either streams(...) or streamPattern(...)");
        }
        try {
            Pattern.compile(streamPattern);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException("streamPattern(...) is no regular expression: " + e.getMessage(), e);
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
                        "boundedBy(...) needs a cut for each stream; there is none for " + missing);
            }
        }
    }

    /** The streams that the cuts are of. */
    private List<String> checkCuts(List<String> cuts, String option) {
        List<String> cutStreams = new ArrayList<>();
        for (String cut : cuts) {
            cutStreams.add(StreamCut.parse(cut).stream().toString());
        }
        if (!streams.isEmpty() && !streams.containsAll(cutStreams)) {
            throw new IllegalArgumentException(
                    option + "(...) has cuts of " + cutStreams + ", but the streams to read are " + streams);
        }
        if (new TreeSet<>(cutStreams).size() < cutStreams.size()) {
            throw new IllegalArgumentException(option + "(...) has more than one cut of a stream: " + cutStreams);
        }
        return cutStreams;
    }
}
