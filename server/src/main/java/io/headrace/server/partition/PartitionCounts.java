/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.partition;

import io.headrace.platform.AtomicFileWriter;
import io.headrace.server.StartException;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.host.PartitionRouter;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

/**
 * The partition counts, which are fixed at first startup. A standalone server stores them in its data directory, a
 * cluster in ZooKeeper.
 *
 * @param segmentsPartitions the number of partitions that store segments
 * @param streamsPartitions the number of partitions that store scopes and streams
 */
public record PartitionCounts(int segmentsPartitions, int streamsPartitions) {
    public static final String NAME = "cluster.properties";
    private static final String FORMAT_VERSION = "1";

    private static final PartitionCounts STANDALONE = new PartitionCounts(4, 1);

    /** The defaults for a new cluster, which suit up to eight nodes. More partitions make smaller frames and slower failovers. */
    public static final PartitionCounts CLUSTER = new PartitionCounts(24, 3);

    /** Returns the configured counts, using these counts as defaults. */
    public PartitionCounts overriddenBy(Settings settings) {
        return new PartitionCounts(
                settings.get(Settings.SEGMENTS_PARTITIONS).orElse(segmentsPartitions),
                settings.get(Settings.STREAMS_PARTITIONS).orElse(streamsPartitions));
    }

    /**
     * Reads the file, or creates it if the directory is new.
     *
     * @param directory a data directory locked by this process
     * @throws StartException if the file is corrupt, was written by a newer version, or conflicts with an explicit
     *     setting
     */
    public static PartitionCounts readOrCreate(Path directory, Settings settings) throws IOException {
        Path file = directory.resolve(NAME);
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            properties.load(reader);
        } catch (NoSuchFileException e) {
            PartitionCounts created = STANDALONE.overriddenBy(settings);
            created.write(file);
            return created;
        } catch (IllegalArgumentException e) {
            throw corruptFileError(file, "format", properties); // malformed escape sequence
        }
        String format = properties.getProperty("format", "");
        if (!FORMAT_VERSION.equals(format)) {
            if (format.matches("[1-9][0-9]*")) {
                throw new StartException(file.getParent()
                        + " was written by a newer version of Headrace: use that version; no data was modified");
            }
            throw corruptFileError(file, "format", properties);
        }
        return new PartitionCounts(
                readCount(file, properties, Settings.SEGMENTS_PARTITIONS, settings),
                readCount(file, properties, Settings.STREAMS_PARTITIONS, settings));
    }

    /** Returns the slot tables of a cluster or standalone server with these counts. */
    public ClusterMetadata layout(String id) {
        return new ClusterMetadata(id, slotTable(segmentsPartitions), slotTable(streamsPartitions));
    }

    private static List<Integer> slotTable(int partitions) {
        return Arrays.stream(PartitionRouter.evenTable(partitions)).boxed().toList();
    }

    private static int readCount(
            Path file, Properties properties, Setting<Optional<Integer>> setting, Settings settings) {
        int recorded;
        try {
            recorded = setting.parser()
                    .apply(properties.getProperty(setting.name(), ""))
                    .orElseThrow(IllegalArgumentException::new);
        } catch (IllegalArgumentException e) {
            throw corruptFileError(file, setting.name(), properties);
        }
        int configured = settings.get(setting).orElse(recorded);
        if (configured != recorded) {
            throw new StartException(
                    setting.name() + " is " + recorded + " in " + file.getParent() + " and cannot be changed to "
                            + configured + ": remove the setting, or use another data directory");
        }
        return recorded;
    }

    private static StartException corruptFileError(Path file, String name, Properties properties) {
        return new StartException(file + " is corrupt (" + name + "=" + properties.getProperty(name)
                + "): restore it from a backup; no data was modified");
    }

    /** Writes the counts atomically, in the format of {@link #NAME}. */
    public void write(Path file) throws IOException {
        Properties properties = new Properties();
        properties.setProperty("format", FORMAT_VERSION);
        properties.setProperty(Settings.SEGMENTS_PARTITIONS.name(), Integer.toString(segmentsPartitions));
        properties.setProperty(Settings.STREAMS_PARTITIONS.name(), Integer.toString(streamsPartitions));
        StringWriter text = new StringWriter();
        properties.store(text, "Written by Headrace when this directory was first used. Do not edit.");
        AtomicFileWriter.write(file, text.toString().getBytes(StandardCharsets.UTF_8));
    }
}
