/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.partition;

import io.headrace.engine.partition.Loop;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.LoadOptions;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentMemoryLimits;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.engine.streams.StreamsMachine;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.InternalCommand.ReportLoad;
import io.headrace.engine.streams.api.ScaleLimits;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamsBudgets;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterPartitions;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.host.PartitionRouter;
import io.netty.buffer.PooledByteBufAllocator;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Opens and closes segments and streams partitions. Used by both standalone servers and cluster nodes. */
public final class NodePartitions {
    private static final String SEGMENTS = "segments";
    private static final String STREAMS = "streams";

    private final Settings settings;
    private final PartitionOpener opener;
    private final LongTermStorage tier2;
    private final PartitionRouter<SegmentCommand, SegmentReply> segments;
    private final PartitionRouter<StreamCommand, StreamReply> streams;
    private final Supplier<Optional<String>> diskShortage;
    private final SegmentMemoryLimits segmentMemory = PartitionMemory.segmentMemory();
    private final StreamsBudgets streamsHeap = PartitionMemory.streamsHeap();

    /**
     * Creates an instance without opening any partition.
     *
     * @param segments the partitions that store segments
     * @param streams the partitions that store scopes and streams
     * @param diskShortage supplies the reason why no streams may be created, if any; must be thread-safe
     */
    public NodePartitions(
            Settings settings,
            PartitionOpener opener,
            LongTermStorage tier2,
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            PartitionRouter<StreamCommand, StreamReply> streams,
            Supplier<Optional<String>> diskShortage) {
        this.settings = settings;
        this.opener = opener;
        this.tier2 = tier2;
        this.segments = segments;
        this.streams = streams;
        this.diskShortage = diskShortage;
    }

    public static String segmentsName(int index) {
        return SEGMENTS + "-" + index;
    }

    public static String streamsName(int index) {
        return STREAMS + "-" + index;
    }

    public static List<String> segmentsNames(int count) {
        return names(SEGMENTS, count);
    }

    public static List<String> streamsNames(int count) {
        return names(STREAMS, count);
    }

    public List<String> segmentsNames() {
        return segmentsNames(segments.count());
    }

    public List<String> streamsNames() {
        return streamsNames(streams.count());
    }

    public ClusterPartitions names() {
        return new ClusterPartitions(segmentsNames(), streamsNames());
    }

    /** Returns the names of all partitions in a cluster. */
    public static List<String> names(ClusterMetadata facts) {
        return Stream.concat(
                        segmentsNames(facts.segmentsPartitions()).stream(),
                        streamsNames(facts.streamsPartitions()).stream())
                .toList();
    }

    private static List<String> names(String kind, int count) {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            names.add(kind + "-" + i);
        }
        return names;
    }

    /** Starts opening a partition. Commands may be submitted immediately. */
    public void open(String name) {
        int index = indexOf(name);
        if (isSegmentsPartition(name)) {
            segments.setLocal(
                    index,
                    opener.open(
                            name,
                            (loop, self) -> createSegmentsMachine(name, loop, self),
                            PartitionRouter::estimateBytes));
        } else {
            streams.setLocal(
                    index,
                    opener.open(
                            name,
                            (loop, self) -> createStreamsMachine(index, loop, self),
                            PartitionRouter::estimateBytes));
        }
    }

    /**
     * Prepares a partition for handover while it keeps serving. The future never fails; it yields false if the next
     * owner would be unable to open the partition.
     */
    public Future<Boolean> drain(String name, boolean mayStay) {
        return opener.drain(name, mayStay);
    }

    /** Closes a partition. The future completes when the partition has been unloaded. */
    public Future<Void> close(String name) {
        unregister(name);
        return opener.close(name).onComplete(done -> tier2.removeStatus(name));
    }

    /** Drops a partition as if the process had crashed. The future completes when the partition has been unloaded. */
    public Future<Void> abandon(String name, String reason) {
        unregister(name);
        return opener.abandon(name, reason).onComplete(done -> tier2.removeStatus(name));
    }

    private void unregister(String name) {
        int index = indexOf(name);
        if (isSegmentsPartition(name)) {
            segments.setLocal(index, null);
        } else {
            streams.setLocal(index, null);
        }
    }

    public static boolean isSegmentsPartition(String name) {
        return name.startsWith(SEGMENTS);
    }

    private static int indexOf(String name) {
        return Integer.parseInt(name.substring(name.lastIndexOf('-') + 1));
    }

    private SegmentsMachine createSegmentsMachine(String name, Loop loop, Consumer<SegmentCommand> self) {
        SegmentsMachine machine = new SegmentsMachine(
                PooledByteBufAllocator.DEFAULT,
                LoadOptions.atPace(settings.get(Settings.SCALING_SPEEDUP)),
                (segment, load) -> ReportLoad.of(segment, load).ifPresent(report -> send(report, loop)),
                tier2.createTier(
                        name, loop, self, ((long) settings.get(Settings.TIER2_INLINE_MIB) << 20) / segments.count()),
                segmentMemory);
        long retentionMillis = settings.get(Settings.RETENTION_CHECK_INTERVAL).toMillis();
        machine.setWriteListener(
                StreamsOptions.writeReportMillis(retentionMillis),
                segment -> InternalCommand.ReportWrite.of(segment).ifPresent(report -> send(report, loop)));
        return machine;
    }

    /**
     * Sends a segment's report to the partition of its stream. A lost report is superseded by the next. Each is sent in a
     * separate turn, because the receiver may share this event loop.
     */
    private void send(StreamCommand report, Loop loop) {
        loop.execute(() -> streams.submit(report.scope(), report, ReplyTo.none()));
    }

    private StreamsMachine createStreamsMachine(int index, Loop loop, Consumer<StreamCommand> self) {
        StreamsMachine machine = new StreamsMachine(
                StreamsOptions.of(index, streams.count())
                        .withScaling(ScaleLimits.atPace(settings.get(Settings.SCALING_SPEEDUP)))
                        .withRetentionMillis(
                                settings.get(Settings.RETENTION_CHECK_INTERVAL).toMillis())
                        .withWatermarkMillis(
                                settings.get(Settings.WATERMARK_PERIOD).toMillis())
                        .withTransactionMillis(
                                settings.get(Settings.TRANSACTION_MAX_LIFETIME).toMillis())
                        .withLeaseMillis(
                                settings.get(Settings.TRANSACTION_LEASE).toMillis()),
                streamsHeap,
                // Submit in a separate turn, even if the target partition shares this event loop.
                (command, replyTo) -> loop.execute(() -> segments.submit(command.segment(), command, replyTo)),
                (command, replyTo) -> loop.execute(() -> streams.submit(command.scope(), command, replyTo)),
                self);
        machine.setDiskShortage(diskShortage);
        machine.setSegmentsPartitions(segments.routingNames());
        machine.setUpgraded(() -> streams.featureLevel().supports(FeatureLevel.V0_5));
        return machine;
    }
}
