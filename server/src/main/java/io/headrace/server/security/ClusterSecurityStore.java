/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.security;

import io.headrace.persistence.bookkeeper.SharedZnode;
import io.headrace.persistence.bookkeeper.ZooKeeperSession;
import io.headrace.platform.DaemonThreads;
import io.headrace.security.FileSecurityStore;
import io.headrace.security.SecurityDocuments;
import io.headrace.security.SecurityStore;
import io.headrace.server.health.Problem;
import io.headrace.tiering.ChunkStorage;
import io.headrace.verticles.host.FeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a cluster's accounts, signing keys and quotas in one znode. Each process holds a copy in memory, so logins work
 * while ZooKeeper is unavailable. Thread-safe.
 */
public final class ClusterSecurityStore implements SecurityStore, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSecurityStore.class);

    private static final String PATH = "/headrace/security";
    private static final int REFRESH_MILLIS = 100;
    private static final int MAINTENANCE_MILLIS = 1_000;
    private static final int MAX_LISTED_DIFFERENCES = 10;
    private static final int SESSION_MILLIS = 10_000;
    private static final int COPY_TIMEOUT_SECONDS = 10;

    private final ScheduledExecutorService follower =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("cluster-accounts"));

    /** Has its own thread, because it may wait for long-term storage. */
    private final ScheduledExecutorService copier =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("cluster-accounts-backup"));

    private final SharedZnode znode;
    private final AtomicReference<@Nullable SecurityState> latest = new AtomicReference<>();
    private volatile Supplier<FeatureLevel> featureLevel = () -> FeatureLevel.LATEST;

    /** Null unless this process is a node. */
    private volatile @Nullable Maintenance maintenance;

    /** Computes the next documents from the current ones. */
    @FunctionalInterface
    private interface Change {
        /** Returns empty to change nothing. */
        Optional<SecurityDocuments> apply(Optional<SecurityState> current) throws IOException;
    }

    /** Starts connecting. The store is empty until it has been loaded, joined or changed. */
    public ClusterSecurityStore(String zooKeeper) throws IOException {
        this(new ZooKeeperSession(zooKeeper, SESSION_MILLIS));
    }

    /** Like {@link #ClusterSecurityStore(String)}, with a session that {@link #close} closes. */
    public ClusterSecurityStore(ZooKeeperSession session) {
        this.znode = new SharedZnode(session, PATH);
    }

    /**
     * Reads the current state, and follows it from now on. Blocks.
     *
     * @throws IOException if ZooKeeper is unavailable or has no accounts
     */
    public SecurityDocuments load() throws IOException {
        change(current -> Optional.empty());
        SecurityDocuments documents = current().documents();
        follow();
        return documents;
    }

    /**
     * Loads the state for a node, and keeps its copy in long-term storage up to date. Without a state, restores that
     * copy, or else imports the node's files. Blocks.
     *
     * @param storedLevel the cluster's feature level. Nodes of version 0.4.0 read their own files, which must then match
     * @throws IOException if there are no accounts, or the files contradict them during an upgrade
     */
    public void join(FileSecurityStore files, ChunkStorage storage, FeatureLevel storedLevel) throws IOException {
        featureLevel = () -> storedLevel;
        AccountBackup backup = new AccountBackup(storage);
        change(current -> {
            Optional<SecurityState> copy =
                    backup.readNewerThan(current.map(SecurityState::generation).orElse(0L));
            if (copy.isPresent()) {
                LOG.warn(
                        "Restoring the accounts as of {} from long-term storage",
                        Instant.ofEpochMilli(copy.get().generation()));
                String keys =
                        current.map(state -> state.documents().signingKeys()).orElse("");
                return Optional.of(
                        copy.get().documents().with(Document.SIGNING_KEYS, keys).withSigningKey());
            }
            return current.isPresent() ? Optional.empty() : Optional.of(readSeed(files));
        });
        if (!storedLevel.supports(FeatureLevel.V0_5) && Files.exists(files.accounts())) {
            requireSameAs(files);
        }
        follow();
        maintenance = new Maintenance(backup, files);
        var unused = copier.scheduleWithFixedDelay(maintenance, 0, MAINTENANCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Reports a change that this node cannot copy to long-term storage. */
    public List<Problem> problems() {
        Maintenance running = maintenance;
        return running == null || !running.isBehind()
                ? List.of()
                : List.of(new Problem(
                        Problem.Kind.STORAGE_FAILS,
                        "accounts",
                        "the latest change of the accounts is not in long-term storage, so a rebuild would undo it"));
    }

    private static SecurityDocuments readSeed(FileSecurityStore files) throws IOException {
        if (Files.notExists(files.accounts())) {
            throw new IOException("the cluster has no accounts yet, and " + files.accounts()
                    + " does not exist: copy it from the directory created by headrace cluster certificate");
        }
        return SecurityDocuments.read(files).withSigningKey();
    }

    private void requireSameAs(FileSecurityStore files) throws IOException {
        List<String> differences =
                SecurityDocuments.read(files).changesSince(current().documents());
        if (!differences.isEmpty()) {
            throw new IOException(files.accounts()
                    + " and the files beside it differ from those that the first upgraded"
                    + " node has imported (" + summarize(differences) + "). If this node's files are correct, run"
                    + " headrace cluster accounts import with their directory; otherwise delete them");
        }
    }

    private static String summarize(List<String> differences) {
        return differences.stream().limit(MAX_LISTED_DIFFERENCES).collect(Collectors.joining(", "))
                + (differences.size() > MAX_LISTED_DIFFERENCES ? " and more" : "");
    }

    /** Sets the source of the level that all nodes support, which must not block. */
    public void setFeatureLevel(Supplier<FeatureLevel> level) {
        featureLevel = level;
    }

    /**
     * Replaces all documents. Keeps the signing keys if the given ones are empty. Blocks.
     *
     * @return the {@linkplain SecurityDocuments#changesSince changes}
     */
    public List<String> replace(SecurityDocuments documents) throws IOException {
        List<String> changes = new ArrayList<>();
        change(current -> {
            SecurityDocuments before = current.map(SecurityState::documents).orElse(new SecurityDocuments("", "", ""));
            String keys = (documents.signingKeys().isEmpty() ? before : documents).signingKeys();
            SecurityDocuments after =
                    documents.with(Document.SIGNING_KEYS, keys).withSigningKey();
            changes.clear();
            changes.addAll(after.changesSince(before));
            return Optional.of(after);
        });
        return changes;
    }

    @Override
    public String read(Document document) throws IOException {
        return current().documents().get(document);
    }

    @Override
    public void update(Document document, Edit edit) throws IOException {
        if (!featureLevel.get().supports(FeatureLevel.V0_5)) {
            throw new UnavailableException(
                    "accounts cannot change until the upgrade from 0.4.0 is complete, because those nodes read files;"
                            + " for an urgent change, edit their files and run headrace cluster accounts import",
                    null);
        }
        change(current -> {
            SecurityDocuments documents =
                    current.orElseThrow(ClusterSecurityStore::noAccounts).documents();
            return Optional.of(documents.with(document, edit.apply(documents.get(document))));
        });
        Maintenance running = maintenance;
        // The change comes first, so that a user can be removed during an outage of the storage.
        if (running != null && !awaitCopy(running)) {
            throw new UnavailableException(
                    "the change is in effect, but is not in long-term storage yet, so a rebuild would undo it;"
                            + " the nodes retry, and headrace cluster status lists a problem until they succeed",
                    null);
        }
    }

    private boolean awaitCopy(Maintenance running) {
        return CompletableFuture.supplyAsync(running::copy, copier)
                .completeOnTimeout(false, COPY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    private void change(Change change) throws IOException {
        try {
            Optional<byte[]> result = znode.update(bytes -> {
                Optional<SecurityState> current =
                        bytes.isEmpty() ? Optional.empty() : Optional.of(SecurityState.decode(bytes.get()));
                Optional<SecurityDocuments> next = change.apply(current);
                return next.isEmpty()
                        ? Optional.empty()
                        : Optional.of(encode(SecurityState.after(current, next.get())));
            });
            if (result.isPresent()) {
                accept(SecurityState.decode(result.get()));
            }
        } catch (SharedZnode.NoResponseException e) {
            throw new UnavailableException(String.valueOf(e.getMessage()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("interrupted while waiting for ZooKeeper", e);
        }
    }

    private static byte[] encode(SecurityState state) throws IOException {
        byte[] bytes = state.encode();
        if (bytes.length > SharedZnode.MAX_BYTES) {
            throw new IllegalArgumentException("the accounts and quotas would compress to " + bytes.length
                    + " bytes, but the limit is " + SharedZnode.MAX_BYTES
                    + ": remove users, or use OpenID Connect or tickets for large numbers of them");
        }
        return bytes;
    }

    /** A slow read must not undo a later change. */
    private void accept(SecurityState state) {
        latest.updateAndGet(known -> known == null || known.generation() < state.generation() ? state : known);
    }

    private SecurityState current() throws IOException {
        SecurityState state = latest.get();
        if (state == null) {
            throw noAccounts();
        }
        return state;
    }

    private static IOException noAccounts() {
        return new IOException("the cluster has no accounts: start a node of this version with --security on");
    }

    private void follow() {
        var unused = follower.scheduleWithFixedDelay(this::refresh, 0, REFRESH_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void refresh() {
        try {
            Optional<byte[]> bytes = znode.poll();
            if (bytes.isPresent()) {
                accept(SecurityState.decode(bytes.get()));
            }
        } catch (IOException | RuntimeException e) {
            LOG.error("Failed to load the cluster's accounts, keeping the previous version: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public String locationOf(Document document) {
        return "the cluster's " + document.fileName();
    }

    @Override
    public boolean isAtomic() {
        return true;
    }

    @Override
    public void close() {
        follower.shutdownNow();
        copier.shutdownNow();
        znode.close();
    }

    /** Updates the backup, and warns an operator who edits the files that a cluster reads only once. */
    private final class Maintenance implements Runnable {
        private final AccountBackup backup;
        private final FileSecurityStore files;
        private final Map<Document, Long> modified = new EnumMap<>(Document.class);
        private long backedUp;
        private volatile boolean hasFailed;

        /** The {@link System#nanoTime} at which the running copy started, if any. */
        private volatile OptionalLong copyStart = OptionalLong.empty();

        Maintenance(AccountBackup backup, FileSecurityStore files) {
            this.backup = backup;
            this.files = files;
        }

        @Override
        public void run() {
            for (Document document : Document.values()) {
                long millis = files.pathOf(document).toFile().lastModified();
                Long previous = modified.put(document, millis);
                if (previous != null && previous != millis && millis != 0) {
                    LOG.warn(
                            "{} has changed, which has no effect on a cluster; use headrace user, or headrace cluster"
                                    + " accounts import",
                            files.pathOf(document));
                }
            }
            var unused = copy();
        }

        /** Returns whether long-term storage now has the latest state. */
        boolean copy() {
            copyStart = OptionalLong.of(System.nanoTime());
            try {
                SecurityState state = current();
                if (state.generation() != backedUp) {
                    backup.write(state);
                    backedUp = state.generation();
                }
                hasFailed = false;
            } catch (IOException | RuntimeException e) {
                if (!hasFailed && !copier.isShutdown()) {
                    LOG.warn("Failed to copy the accounts to long-term storage, will retry: {}", e.getMessage());
                }
                hasFailed = true;
            }
            copyStart = OptionalLong.empty();
            return !hasFailed;
        }

        boolean isBehind() {
            return hasFailed
                    || copyStart.stream()
                            .anyMatch(start ->
                                    System.nanoTime() - start >= TimeUnit.SECONDS.toNanos(COPY_TIMEOUT_SECONDS));
        }
    }
}
