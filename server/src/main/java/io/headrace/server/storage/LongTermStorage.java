/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import io.headrace.engine.partition.Loop;
import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.tier.FlushProgress;
import io.headrace.engine.segments.tier.InlineLimits;
import io.headrace.engine.segments.tier.TierBudgets;
import io.headrace.engine.segments.tier.TierContext;
import io.headrace.engine.segments.tier.TierLimits;
import io.headrace.engine.segments.tier.TierOptions;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.persistence.rocksdb.CheckpointReplicator;
import io.headrace.server.Await;
import io.headrace.server.FatalErrorHandler;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.server.settings.CompressionType;
import io.headrace.server.settings.Settings;
import io.headrace.tiering.Callback;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.StorageTraits;
import io.headrace.tiering.claim.StorageClaim;
import io.headrace.tiering.claim.TokenIssuer;
import io.headrace.tiering.compression.CompressionPolicy;
import io.headrace.tiering.retained.RetainedDirectory;
import io.headrace.tiering.retained.RetainedFileManager;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the long-term storage shared by a server's partitions, and tracks each partition's tiering status.
 * Thread-safe.
 */
public final class LongTermStorage implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LongTermStorage.class);
    private static final long MIB = 1L << 20;
    private static final long HEAP_PER_OPEN_CHUNK = 64 << 10;
    private static final int POLL_MILLIS = 10;

    /** How long startup waits for unresponsive storage before continuing without it. */
    private static final long IDENTITY_TIMEOUT_SECONDS = 10;

    private static final int FLUSH_BYTES = 4 << 20;

    /**
     * Flush size for storage whose chunks are readable only after sealing. Each flush creates a chunk, so fewer, larger
     * flushes are preferable.
     */
    private static final int SEALED_FLUSH_BYTES = 8 << 20;

    private static final int SEALED_FLUSH_DELAY_FACTOR = 6;

    private final URI address;
    private final ChunkStorage storage;
    private final StorageClaim claim;
    private final StorageCallMetrics calls;
    private final CompressionPolicy compression;
    private final TierOptions options;
    private final TierBudgets budgets;
    private final BacklogLimiter limiter;

    private final Optional<RetainedFileManager> retained;
    private final Map<String, TierStatus> partitions = new ConcurrentHashMap<>();
    private volatile boolean isLogLowOnSpace;

    private LongTermStorage(
            URI address,
            ChunkStorage storage,
            Function<ChunkStorage, TokenIssuer> issuer,
            StorageCallMetrics calls,
            CompressionPolicy compression,
            TierOptions options,
            TierBudgets budgets,
            BacklogLimiter limiter,
            Optional<RetainedFileManager> retained) {
        this.address = address;
        this.retained = retained;
        this.claim = new StorageClaim(
                storage, issuer.apply(storage), StorageClaim.RENEWAL_INTERVAL, FatalErrorHandler::halt);
        this.storage = claim.guard(storage);
        this.calls = calls;
        this.compression = compression;
        this.options = options;
        this.budgets = budgets;
        this.limiter = limiter;
    }

    /**
     * Opens the configured storage, which defaults to a subdirectory of the data directory.
     *
     * @param data the server's data directory
     * @param journal the local journal; empty on a cluster node
     * @param isLazy whether a cluster node starts during an outage; see {@link ChunkStorages#openLazily}
     * @param issuer returns the issuer of the ownership claim on the opened storage
     * @throws StartException if the storage cannot be opened
     */
    public static LongTermStorage open(
            Settings settings,
            Path data,
            Optional<LocalJournal> journal,
            boolean isLazy,
            Function<ChunkStorage, TokenIssuer> issuer)
            throws IOException {
        Optional<URI> configured = settings.get(Settings.TIER2);
        if (configured.isEmpty()) {
            Files.createDirectories(data.resolve("tier2"));
        }
        URI address = configured.orElse(data.resolve("tier2").toUri());
        StorageCallMetrics calls = new StorageCallMetrics();
        boolean compresses = settings.get(Settings.COMPRESSION) == CompressionType.ZSTD;
        CompressionPolicy compression = compresses && journal.isPresent()
                ? new CompressionPolicy(CompressionThrottle.forThisMachine())
                : CompressionPolicy.fixed(compresses);

        StorageOptions storageOptions = StorageOptions.DEFAULTS.withCompression(compression);
        ChunkStorages.Opened opened = isLazy
                ? new ChunkStorages.Opened(ChunkStorages.openLazily(address, storageOptions), Optional.empty())
                : open(address, storageOptions, journal, settings);
        ChunkStorage storage = new MeasuredStorage(opened.storage(), calls);
        long max = settings.get(Settings.TIER2_LAG_MIB) * MIB;
        long flushMillis = settings.get(Settings.TIER2_DELAY).toMillis();
        boolean isReadable = storage.traits().readableBeforeSeal();
        int openChunks = isReadable ? openChunks(storage.traits()) : 1;
        TierOptions options = new TierOptions(
                isReadable ? FLUSH_BYTES : SEALED_FLUSH_BYTES,
                isReadable ? flushMillis : SEALED_FLUSH_DELAY_FACTOR * flushMillis,
                max / 2,
                TierLimits.DEFAULT.withOpenChunks(openChunks));
        return new LongTermStorage(
                address,
                storage,
                issuer,
                calls,
                compression,
                options,
                budgets(Server.cacheBytes(settings), options),
                new BacklogLimiter(max),
                opened.retained());
    }

    /** Flushes mostly reference cached frames, and hold additional memory only while the storage is slow. */
    private static TierBudgets budgets(long cacheBytes, TierOptions options) {
        NodeBudget blocks = new NodeBudget(cacheBytes / 6);
        NodeBudget flushes = new NodeBudget(cacheBytes / 4 * 3);
        NodeBudget copies = new NodeBudget(cacheBytes / 2);
        return new TierBudgets(
                blocks,
                flushes,
                copies,
                new NodeBudget(options.pressureBytes()),
                new NodeBudget(options.limits().openChunks()));
    }

    /**
     * Returns the open chunk limit of the server. Each open chunk pins its segment in memory, so a small heap lowers
     * the limit.
     */
    private static int openChunks(StorageTraits traits) {
        long max = Math.min(traits.openChunks(), Runtime.getRuntime().maxMemory() / HEAP_PER_OPEN_CHUNK);
        return (int) Math.max(1, max);
    }

    /** Returns the URI of a child path within the storage. */
    public static URI resolve(URI storage, String name) {
        String path = storage.getRawPath().replaceAll("/+$", "") + "/" + name;
        String query = storage.getRawQuery() == null ? "" : "?" + storage.getRawQuery();
        String authority = storage.getRawAuthority() == null ? "" : storage.getRawAuthority();
        return URI.create(storage.getScheme() + "://" + authority + path + query);
    }

    private static ChunkStorages.Opened open(
            URI address, StorageOptions options, Optional<LocalJournal> journal, Settings settings) throws IOException {
        try {
            return journal.isPresent() && isDirectory(address)
                    ? journal.get().openStorage(ChunkStorages.directory(address), options, settings)
                    : new ChunkStorages.Opened(ChunkStorages.open(address, options), Optional.empty());
        } catch (StorageException e) {
            throw new StartException(
                    "cannot open the long-term storage (--" + Settings.TIER2.name() + "): " + e.getMessage(), e);
        }
    }

    /**
     * Returns the storage identity.
     *
     * @throws StartException if the storage does not respond
     */
    public String identity(Duration timeout) throws InterruptedException {
        Promise<String> identity = Promise.promise();
        storage.identity(Runnable::run, Callback.of(identity::complete, identity::fail));
        try {
            return Await.result("reading the identity of long-term storage " + address, identity.future(), timeout);
        } catch (StartException e) {
            throwIfConflict();
            throw e;
        }
    }

    private void throwIfConflict() {
        claim.conflict().ifPresent(reason -> {
            throw new StartException(reason);
        });
    }

    /** Returns the cluster label of this storage. It is writable once {@link #identity} has returned. */
    public ClusterLabel clusterLabel() {
        return new ClusterLabel(storage);
    }

    /** Returns the storage for small chunks of other components. It rejects writes without a valid claim. */
    public ChunkStorage chunks() {
        return storage;
    }

    /** Returns the value of {@code --tier2} if it is set. Only such a storage is expected to outlive a data directory. */
    public static Optional<URI> configuredAddress(Settings settings) {
        return settings.get(Settings.TIER2);
    }

    /** Creates the replicator for a standalone server's checkpoints. It waits until all partitions have accepted this storage. */
    public CheckpointReplicator createReplicator(ChunkStorage checkpoints, PartitionCounts counts) {
        ClusterMetadata layout = counts.layout(LocalClaims.serverId(checkpoints));
        StandaloneLabel label = new StandaloneLabel(storage, layout.id());
        return new CheckpointReplicator(checkpoints, storage, label.directory(), () -> {
            long accepted = partitions.values().stream()
                    .map(TierStatus::state)
                    .filter(state -> state == TierStatus.State.RUNNING || state == TierStatus.State.FAILING)
                    .count();
            if (accepted < counts.segmentsPartitions()) {
                return false;
            }
            label.write(layout);
            return true;
        });
    }

    /** Returns whether any partition is using the storage without failures. */
    boolean isWorking() {
        return partitions.values().stream().anyMatch(status -> status.state() == TierStatus.State.RUNNING)
                && problem().isEmpty();
    }

    /** Returns the ownership claim. */
    public StorageClaim claim() {
        return claim;
    }

    /** Returns the manager of the journal files that chunks refer to, if this server has one. */
    public Optional<RetainedFileManager> retainedFiles() {
        return retained;
    }

    /** Returns whether the storage contains retained files, whichever server manages them. Blocks. */
    boolean hasRetainedFiles() throws IOException {
        return isDirectory(address) && new RetainedDirectory(ChunkStorages.directory(address)).hasFiles();
    }

    /** Deletes the incomplete files that killed servers have left in a storage directory. Blocks. */
    void deleteTemporaryFiles(Instant cutoff) throws IOException {
        if (isDirectory(address)) {
            ChunkStorages.deleteTemporaryFiles(ChunkStorages.directory(address), cutoff);
        }
    }

    /** Frees the space of deleted files before the storage is opened. */
    static void emptyTrash(Settings settings, Path data) throws IOException {
        URI address = settings.get(Settings.TIER2).orElse(data.resolve("tier2").toUri());
        if (isDirectory(address)) {
            new RetainedDirectory(ChunkStorages.directory(address)).emptyTrash();
        }
    }

    private static boolean isDirectory(URI address) {
        return "file".equalsIgnoreCase(address.getScheme());
    }

    /** Creates a partition's view of the storage and resets the partition's status to starting. */
    public TierContext createTier(String partition, Loop loop, Consumer<SegmentCommand> self, long maxInlineBytes) {
        partitions.put(partition, TierStatus.NEW);
        return new TierContext(
                partition,
                storage,
                loop::execute,
                self,
                options,
                budgets,
                storage.traits().readableBeforeSeal()
                        ? InlineLimits.of(maxInlineBytes)
                        : InlineLimits.forObjectStorage(maxInlineBytes),
                () -> !isLogLowOnSpace,
                status -> partitions.put(partition, status));
    }

    /** Removes the status of a partition that this node no longer owns. */
    public void removeStatus(String partition) {
        partitions.remove(partition);
    }

    /**
     * Waits up to {@link #IDENTITY_TIMEOUT_SECONDS} for the storage identity. Startup continues on timeout, because the rest of
     * the server works without long-term storage.
     *
     * @throws StartException if the storage does not hold this server's data, or another copy of the data directory
     *     uses it
     */
    public void awaitIdentity() throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(IDENTITY_TIMEOUT_SECONDS);
        while (partitions.values().stream().anyMatch(status -> status.state() == TierStatus.State.STARTING)) {
            throwIfConflict();
            if (claim.isAwaitingPredecessor()) {
                deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(IDENTITY_TIMEOUT_SECONDS);
            } else if (System.nanoTime() > deadline) {
                if (claim.mayBeCopyOfRunningServer()) {
                    throw new StartException("the long-term storage " + address
                            + " is not responding, and only it can show that this data directory is"
                            + " not a copy of a running server's: restore access to the storage. " + problem());
                }
                LOG.warn(
                        "Long-term storage {} is not responding. Until it recovers, new data stays in"
                                + " the log and tiered data cannot be read. {}",
                        address,
                        problem());
                return;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        for (TierStatus status : partitions.values()) {
            if (status.state() == TierStatus.State.WRONG_STORAGE) {
                throw new StartException("the long-term storage " + address + " (--" + Settings.TIER2.name()
                        + ") does not hold this server's data: " + status.problem());
            }
        }
    }

    /**
     * Returns whether writers must be paused because of the backlog or a lack of space for the log.
     *
     * @param lowOnSpace whether the log lacks space, in which case flushes do not add inline data to it
     */
    public boolean shouldPauseWriters(BooleanSupplier lowOnSpace) {
        isLogLowOnSpace = lowOnSpace.getAsBoolean();
        long waiting =
                partitions.values().stream().mapToLong(TierStatus::backlogBytes).sum();
        return limiter.shouldPause(waiting, this::problem) || isLogLowOnSpace;
    }

    /** Returns the combined progress of all partitions. */
    public FlushProgress flushProgress() {
        return partitions.values().stream().map(TierStatus::progress).reduce(FlushProgress.NONE, FlushProgress::plus);
    }

    /** Returns the status of each partition. */
    public Map<String, TierStatus> statuses() {
        return Map.copyOf(partitions);
    }

    /** Returns the compression counters of the chunks that this process has written. */
    public CompressionPolicy compression() {
        return compression;
    }

    /** Returns the cumulative call statistics. */
    public StorageCallMetrics calls() {
        return calls;
    }

    /** Returns whether the storage is throttling writers; see {@link BacklogLimiter#throttling}. */
    public boolean isThrottlingWriters() {
        return limiter.isThrottling();
    }

    private long logBytes() {
        return partitions.values().stream().mapToLong(TierStatus::logBytes).sum();
    }

    private String problem() {
        return partitions.values().stream()
                .map(TierStatus::problem)
                .filter(problem -> !problem.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** Returns the most severe state of any partition. */
    private TierStatus.State state() {
        return partitions.values().stream()
                .map(TierStatus::state)
                .max((one, other) -> Integer.compare(severity(one), severity(other)))
                .orElse(TierStatus.State.STARTING);
    }

    private static int severity(TierStatus.State state) {
        return switch (state) {
            case RUNNING -> 0;
            case STARTING -> 1;
            case FAILING -> 2;
            case WRONG_STORAGE -> 3;
        };
    }

    /** Returns the data bytes per stored byte since startup, to two decimals, or null before the first write. */
    private @Nullable Double compressionRatio() {
        long stored = compression.outputBytes();
        return stored == 0 ? null : Math.round(100.0 * compression.inputBytes() / stored) / 100.0;
    }

    /** Returns the long-term storage section of {@code /health}. */
    public JsonObject report() {
        long waitingBytes = logBytes();
        long millis = partitions.values().stream()
                .mapToLong(TierStatus::waitingMillis)
                .max()
                .orElse(0);
        return new JsonObject()
                .put("address", address.toString())
                .put("state", state().name().toLowerCase(Locale.ROOT).replace('_', ' '))
                .put("logBytes", waitingBytes)
                .put("retainedBytes", retained.map(RetainedFileManager::bytes).orElse(0L))
                .put(
                        "obsoleteBytes",
                        retained.map(RetainedFileManager::obsoleteBytes).orElse(0L))
                .put(
                        "inlineBytes",
                        partitions.values().stream()
                                .mapToLong(TierStatus::inlineBytes)
                                .sum())
                .put("compressionRatio", compressionRatio())
                .put("waitingBytes", waitingBytes)
                .put("waitingSeconds", waitingBytes == 0 ? 0 : TimeUnit.MILLISECONDS.toSeconds(millis))
                .put("mostWaitingBytes", limiter.maxBytes())
                .put("writersWait", isThrottlingWriters())
                .put(
                        "chunks",
                        partitions.values().stream()
                                .mapToInt(TierStatus::chunks)
                                .sum())
                .put("problem", problem());
    }

    @Override
    public void close() {
        claim.close();
        storage.close();
    }
}
