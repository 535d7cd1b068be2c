/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;

import io.headrace.server.cluster.FaultType.Context;
import io.headrace.server.cluster.FaultType.Layer;
import io.headrace.server.cluster.FaultType.Steps;
import io.headrace.server.cluster.HdfsProcess.Command;
import io.headrace.server.cluster.Workload.Work;
import java.io.File;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.hadoop.fs.SafeModeAction;
import org.apache.hadoop.hdfs.protocol.HdfsConstants;

/** Long-term storage faults: corrupt or missing chunks and checkpoints, and HDFS outages. */
final class SharedStorageFaults {
    /** Suffix of the faults that each use up one of the {@link ColdStreamFixture}. */
    static final String CHUNK = "-chunk";

    /** The checkpoint directories that have lost a single copy. An idle partition may still depend on the other checkpoint. */
    private static final Set<org.apache.hadoop.fs.Path> WEAKENED = ConcurrentHashMap.newKeySet();

    private interface StorageAction {
        void run(SharedStorage storage) throws Exception;
    }

    private SharedStorageFaults() {}

    static List<FaultType> all() {
        List<FaultType> faults = new ArrayList<>();
        for (FileDamage damage : FileDamage.values()) {
            faults.add(new FaultType(
                    damage + CHUNK,
                    Layer.CLUSTER,
                    context -> context.coldStreams().damageNext(damage)));
            faults.add(new FaultType(
                    damage + "-checkpoint", Layer.CLUSTER, context -> damageCheckpoints(context, damage)));
        }
        faults.add(outage(
                "killed-hdfs",
                storage -> storage.hdfs().close(),
                storage -> storage.hdfs().restart()));
        faults.add(outage(
                "stopped-hdfs",
                storage -> storage.hdfs().signal("STOP"),
                storage -> storage.hdfs().signal("CONT")));
        faults.add(outage("restarted-namenode", command(Command.STOP_NAMENODE), command(Command.START_NAMENODE)));
        faults.add(outage("restarted-datanode", command(Command.STOP_DATANODE), command(Command.START_DATANODE)));
        faults.add(outage("hdfs-safe-mode", safeMode(SafeModeAction.ENTER), safeMode(SafeModeAction.LEAVE)));
        faults.add(outage("hdfs-quota", quota(1), quota(HdfsConstants.QUOTA_RESET)));
        faults.add(new FaultType(
                "corrupt-hdfs-replicas",
                Layer.HDFS,
                context -> new Steps(() -> corruptReplicas(context), context.traffic()::awaitProgress, () -> {})));
        return faults;
    }

    private static FaultType outage(String name, StorageAction begin, StorageAction end) {
        return new FaultType(name, Layer.HDFS, context -> {
            SharedStorage storage = context.cluster().storage();
            return new Steps(() -> begin.run(storage), context.traffic()::runDuringOutage, () -> end.run(storage));
        });
    }

    private static StorageAction command(Command command) {
        return storage -> storage.hdfs().run(command);
    }

    private static StorageAction safeMode(SafeModeAction action) {
        return storage -> storage.admin().setSafeMode(action);
    }

    private static StorageAction quota(long bytes) {
        return storage -> storage.admin().setQuota(storage.root(), HdfsConstants.QUOTA_DONT_SET, bytes);
    }

    /** Always affects the same DataNode, so that repeated faults stay within the replication factor. */
    private static void corruptReplicas(Context context) throws IOException {
        int corrupted = 0;
        for (File block : finalizedBlocks(
                        context.cluster().storage().hdfs().volume().toFile())
                .toList()) {
            try {
                FileDamage.CORRUPT.apply(block.toPath(), context.random());
                corrupted++;
            } catch (NoSuchFileException e) {
                // The DataNode has deleted the block.
            }
        }
        context.note().accept(corrupted + " blocks");
    }

    /** Unlike {@code ArchiveFileStore.walk}, tolerates concurrent deletions. */
    private static Stream<File> finalizedBlocks(File root) {
        File[] children = root.listFiles();
        return children == null
                ? Stream.of(root)
                        .filter(file -> file.getPath().matches(".*/finalized/.*/blk_\\d+") && file.length() > 0)
                : Stream.of(children).flatMap(SharedStorageFaults::finalizedBlocks);
    }

    /** Damages as many checkpoint files of one partition as it can lose, and forces its recovery. */
    private static Steps damageCheckpoints(Context context, FileDamage damage) throws IOException {
        SharedStorage storage = context.cluster().storage();
        eventually("a checkpoint exists", () -> !firstCopies(storage, "*").isEmpty());
        String partition = context.anyOf(firstCopies(storage, "*")).getParent().getName();
        Work inject = () -> context.cluster().failOverAfter(() -> {
            var files = redundantFiles(storage, partition);
            context.note().accept(files.size() + " files of " + partition);
            for (var file : files) {
                storage.damage(file, damage, content -> context.random().nextInt(content.length));
            }
        });
        return new Steps(inject, context.traffic()::awaitProgress, () -> {});
    }

    private static List<org.apache.hadoop.fs.Path> firstCopies(SharedStorage storage, String partition)
            throws IOException {
        return storage.list("checkpoints/checkpoints/" + partition + "/*").stream()
                .filter(file -> !file.getName().endsWith(".copy"))
                .toList();
    }

    /** Returns the first of all pairs of copies, and the newest checkpoint that has only the previous one as a fallback. */
    private static List<org.apache.hadoop.fs.Path> redundantFiles(SharedStorage storage, String partition)
            throws IOException {
        var all = storage.list("checkpoints/checkpoints/" + partition + "/*");
        var files = new ArrayList<>(all);
        files.removeIf(file -> !all.contains(file.suffix(".copy")));
        all.stream()
                .filter(file -> file.getName().endsWith(".manifest") && !files.contains(file))
                .max(Comparator.comparing(file -> epochAndNumber(file.getName()), Arrays::compare))
                .filter(newest -> WEAKENED.add(newest.getParent()))
                .ifPresent(files::add);
        return files;
    }

    private static long[] epochAndNumber(String name) {
        return Stream.of(name.split("[-.]", -1))
                .limit(2)
                .mapToLong(Long::parseLong)
                .toArray();
    }
}
