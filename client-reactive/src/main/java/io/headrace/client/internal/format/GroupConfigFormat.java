/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.StreamCut;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.codecs.versioned.VersionedReader;
import io.headrace.codecs.versioned.VersionedWriter;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;

/**
 * Serializes a reader group configuration.
 *
 * <p>Revision 0: i64 checkpoint interval in ms (-1 if disabled); i64 refresh interval in ms; a map from stream to
 * serialized start cut (empty if unbounded); an equivalent map of end cuts. Revision 1: all fields of revision 0; i32
 * maximum outstanding checkpoints. Revision 2: compact i32 retention type; i64 generation; uuid.
 */
final class GroupConfigFormat {
    private static final int VERSION = 0;
    private static final long NO_CHECKPOINTS = -1;
    private static final int DEFAULT_MAX_CHECKPOINTS = 3;

    private GroupConfigFormat() {}

    static void write(ByteBuf out, GroupConfig config) {
        ReaderGroupConfiguration settings = config.settings();
        VersionedWriter.write(
                out,
                VERSION,
                fields -> writeCommonFields(fields, settings),
                fields -> {
                    writeCommonFields(fields, settings);
                    fields.i32(settings.maxCheckpoints());
                },
                fields -> fields.compactInt(settings.retention().number())
                        .i64(config.generation())
                        .uuid(config.id()));
    }

    private static void writeCommonFields(VersionedWriter fields, ReaderGroupConfiguration settings) {
        long interval = settings.checkpointInterval().toMillis();
        fields.i64(interval == 0 ? NO_CHECKPOINTS : interval)
                .i64(settings.refreshInterval().toMillis());
        writeCuts(fields, settings, Bounds::from);
        writeCuts(fields, settings, Bounds::to);
    }

    private static void writeCuts(
            VersionedWriter fields, ReaderGroupConfiguration settings, Function<Bounds, Optional<StreamCut>> selector) {
        fields.map(settings.streams(), (stream, bounds) -> {
            byte[] cut = selector.apply(bounds)
                    .map(bound -> CutFormat.toBytes(bound.withHistory(OptionalLong.empty())))
                    .orElse(new byte[0]);
            fields.utf(stream).compactInt(cut.length).buffer().writeBytes(cut);
        });
    }

    static GroupConfig read(ByteBuf in) {
        VersionedReader.VersionedObject revisions = VersionedReader.read(in, VERSION);
        Optional<VersionedReader> revision1 = revisions.revision(1);
        VersionedReader fields = revision1.orElseGet(() -> revisions.required(0));
        long interval = fields.i64();
        long refresh = fields.i64();
        Map<String, Optional<StreamCut>> starts = readCuts(fields);
        Map<String, Optional<StreamCut>> ends = readCuts(fields);
        SortedMap<String, Bounds> streams = new TreeMap<>();
        starts.forEach((stream, start) ->
                streams.put(stream, new Bounds(start, ends.getOrDefault(stream, Optional.empty()))));
        int maxCheckpoints = revision1.isPresent() ? fields.i32() : DEFAULT_MAX_CHECKPOINTS;
        Retention retention = Retention.NONE;
        long generation = -1;
        UUID id = new UUID(0, 0);
        if (revisions.revision(2).isPresent()) {
            VersionedReader revision2 = revisions.required(2);
            retention = Retention.of(revision2.compactInt());
            generation = revision2.i64();
            id = revision2.uuid();
        }
        ReaderGroupConfiguration settings = ReaderGroupConfiguration.of(streams)
                .withCheckpointInterval(Duration.ofMillis(Math.max(0, interval)))
                .withRefreshInterval(Duration.ofMillis(Math.max(1, refresh)))
                .withMaxCheckpoints(Math.max(1, maxCheckpoints))
                .withRetention(retention);
        return new GroupConfig(settings, id, generation);
    }

    private static Map<String, Optional<StreamCut>> readCuts(VersionedReader fields) {
        Map<String, Optional<StreamCut>> cuts = new TreeMap<>();
        for (int remaining = fields.count(3); remaining > 0; remaining--) {
            String stream = fields.utf();
            ByteBuf cut = fields.bytes(fields.compactInt());
            cuts.put(stream, cut.isReadable() ? Optional.of(CutFormat.read(cut)) : Optional.empty());
        }
        return cuts;
    }
}
