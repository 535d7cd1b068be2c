/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.rebuild;

import io.headrace.engine.log.LogStore;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.persistence.rocksdb.RocksOptions;
import io.headrace.server.StartedComponents;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.claim.GuardedStorage;
import io.headrace.tiering.claim.StorageClaim;
import io.headrace.tiering.claim.TokenIssuer;
import io.headrace.verticles.cluster.ClusterMetadata;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The flow of a rebuild: finds the data in long-term storage, repairs the partitions and, unless it is a preview, stores them
 * under a new claim. Subclasses supply the steps that depend on the kind of log. An instance runs once.
 */
public abstract sealed class Rebuild permits ClusterRebuild, StandaloneRebuild {
    /**
     * The data of a cluster or server in long-term storage.
     *
     * @param storage holds the chunks and the claim
     * @param checkpointDirectory the prefix of the checkpoints in {@code checkpointStorage}
     */
    record Source(
            ClusterMetadata layout, ChunkStorage storage, ChunkStorage checkpointStorage, String checkpointDirectory) {}

    /**
     * Logs that may be replaced, because no running process uses them or the storage.
     *
     * @param issuer issues the new claim on the storage
     * @param intactLogs the logs of the partitions that are not rebuilt; may be null if there are none
     */
    record Target(TokenIssuer issuer, @Nullable LogStore intactLogs, Committer committer) {}

    /** Commits a plan to new logs, and only then allows servers to start. */
    interface Committer {
        void commit(RebuildPlan plan, RocksCheckpointStore checkpoints) throws IOException, InterruptedException;
    }

    final Settings settings;
    final Set<String> partitions;
    final boolean apply;
    final PrintStream out;
    final StartedComponents started = new StartedComponents();

    /** @param partitions the partitions to rebuild; empty for all */
    Rebuild(Settings settings, Set<String> partitions, boolean apply, PrintStream out) {
        this.settings = settings;
        this.partitions = partitions;
        this.apply = apply;
        this.out = out;
    }

    /** Opens the storage and identifies its owner. */
    abstract Source openSource(URI address);

    /** Checks the preconditions for replacing the logs. A preview calls this only if it needs intact logs. */
    abstract Target openTarget(Source source) throws IOException, InterruptedException;

    /** Names what the operator starts after the rebuild. */
    abstract String processes();

    /**
     * Reports the data loss and, unless this is a preview, rebuilds the partitions. A failed command can be repeated.
     *
     * @throws CommandException if a precondition is not met or a storage operation fails
     */
    public final void run() throws InterruptedException {
        try {
            rebuild();
        } catch (IOException | StorageException e) {
            throw CommandException.failed("the rebuild failed: " + e.getMessage());
        } finally {
            started.stop();
        }
        out.printf(
                "%n%s%n",
                apply
                        ? "Rebuild complete. Start " + processes() + ", then run headrace verify."
                        : RebuildReport.PREVIEW_NOTE);
    }

    private void rebuild() throws IOException, InterruptedException {
        URI address = LongTermStorage.configuredAddress(settings)
                .orElseThrow(() -> CommandException.badUsage(
                        "--tier2 is required: specify the long-term storage of " + processes()));
        Source source = openSource(address);
        if (!apply) {
            LogStore intact = partitions.isEmpty() ? null : openTarget(source).intactLogs();
            prepare(source, openCheckpoints(source, GuardedStorage::readOnly), intact);
            return;
        }
        Target target = openTarget(source);
        // A conflict needs no handler: it makes the guarded storage fail.
        StorageClaim claim = started.add(
                "claim",
                new StorageClaim(source.storage, target.issuer(), StorageClaim.RENEWAL_INTERVAL, reason -> {}),
                StorageClaim::close);
        RocksCheckpointStore checkpoints = openCheckpoints(source, claim::guard);
        target.committer().commit(prepare(source, checkpoints, target.intactLogs()), checkpoints);
    }

    private RocksCheckpointStore openCheckpoints(Source source, UnaryOperator<ChunkStorage> guard) throws IOException {
        Path rows = started.add(
                "temporary directory",
                Files.createTempDirectory("headrace-rebuild"),
                RocksCheckpointStore::deleteDirectory);
        return started.add(
                "rows",
                new RocksCheckpointStore(
                        rows, guard.apply(source.checkpointStorage), source.checkpointDirectory, RocksOptions.DEFAULT),
                RocksCheckpointStore::close);
    }

    private RebuildPlan prepare(Source source, RocksCheckpointStore checkpoints, @Nullable LogStore intactLogs) {
        Set<String> rebuilt = partitions.isEmpty() ? Set.copyOf(NodePartitions.names(source.layout)) : partitions;
        RebuildPlan plan = started.add(
                "partitions",
                new RebuildPlan(
                        source.layout, rebuilt, GuardedStorage.readOnly(source.storage), checkpoints, intactLogs, out),
                RebuildPlan::close);
        plan.prepare();
        return plan;
    }
}
