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
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a cluster's accounts, signing keys and quotas in one znode. Each process holds a copy in memory, so logins work
 * while ZooKeeper is unavailable. Thread-safe.
 *
 * <p>A change takes effect at once, so that a user can be removed during an outage of long-term storage. It is
 * acknowledged only after a node has copied it to that storage, because a rebuild would otherwise undo it.
 */
public final class ClusterSecurityStore implements SecurityStore, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSecurityStore.class);

    private static final String PATH = "/headrace/security";
    private static final int REFRESH_MILLIS = 100;
    private static final int COPY_RETRY_MILLIS = 1_000;
    private static final long COPY_CHECK_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final int MAX_LISTED_DIFFERENCES = 10;
    private static final int SESSION_MILLIS = 10_000;

    private final ScheduledExecutorService follower =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("cluster-accounts"));

    /** Has its own thread, because it may wait for long-term storage. */
    private final ScheduledExecutorService copier =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("cluster-accounts-backup"));

    private final SharedZnode znode;
    private final AccountBackupTracker backupTracker;
    private final AtomicReference<@Nullable SecurityState> latest = new AtomicReference<>();
    private volatile Supplier<FeatureLevel> featureLevel = () -> FeatureLevel.LATEST;

    /** Computes the next state from the current one. */
    @FunctionalInterface
    private interface Change {
        /** Returns empty to change nothing. */
        Optional<SecurityState> apply(Optional<SecurityState> current) throws IOException;
    }

    /** Starts connecting. The store is empty until it has been loaded, joined or changed. */
    public ClusterSecurityStore(String zooKeeper) throws IOException {
        this(new ZooKeeperSession(zooKeeper, SESSION_MILLIS));
    }

    /** Like {@link #ClusterSecurityStore(String)}, with a session that {@link #close} closes. */
    public ClusterSecurityStore(ZooKeeperSession session) {
        this.znode = new SharedZnode(session, PATH);
        this.backupTracker = new AccountBackupTracker(session.share());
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
     * @param readsBackup false to skip the search for a newer copy, which needs the storage
     * @throws IOException if there are no accounts, or the files contradict them during an upgrade
     */
    public void join(FileSecurityStore files, ChunkStorage storage, FeatureLevel storedLevel, boolean readsBackup)
            throws IOException {
        featureLevel = () -> storedLevel;
        AccountBackup backup = new AccountBackup(storage);
        change(current -> {
            Optional<SecurityState> copy = current.isPresent() && !readsBackup
                    ? Optional.empty()
                    : backup.readNewerThan(
                            current.map(SecurityState::generation).orElse(0L));
            if (copy.isPresent()) {
                LOG.warn(
                        "Restoring the accounts as of {} from long-term storage",
                        Instant.ofEpochMilli(copy.get().generation()));
                String keys =
                        current.map(state -> state.documents().signingKeys()).orElse("");
                // The generation must exceed that of the copy even if this node's clock is behind.
                return Optional.of(SecurityState.after(
                        copy,
                        copy.get().documents().with(Document.SIGNING_KEYS, keys).withSigningKey()));
            }
            if (current.isPresent()) {
                return Optional.empty();
            }
            backup.requireUnused();
            return Optional.of(SecurityState.after(current, readSeed(files)));
        });
        if (!storedLevel.supports(FeatureLevel.V0_5) && Files.exists(files.accounts())) {
            requireSameAs(files);
        }
        follow();
        var unused =
                copier.scheduleWithFixedDelay(new Maintenance(backup, files), 0, REFRESH_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Reports a change that no node has been able to copy to long-term storage. */
    public List<Problem> problems() {
        return !backupTracker.isOverdue()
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
     * @param listener receives the {@linkplain SecurityDocuments#changesSince changes} once they are in effect
     * @throws UnavailableException if ZooKeeper is unavailable, or no node copies the result to long-term storage
     */
    public void replace(SecurityDocuments documents, Consumer<String> listener) throws IOException {
        List<String> changes = new ArrayList<>();
        change(current -> {
            SecurityDocuments before = current.map(SecurityState::documents).orElse(new SecurityDocuments("", "", ""));
            String keys = (documents.signingKeys().isEmpty() ? before : documents).signingKeys();
            SecurityDocuments after =
                    documents.with(Document.SIGNING_KEYS, keys).withSigningKey();
            changes.clear();
            changes.addAll(after.changesSince(before));
            return Optional.of(SecurityState.after(current, after));
        });
        changes.forEach(listener);
        awaitBackup();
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
            return Optional.of(
                    SecurityState.after(current, documents.with(document, edit.apply(documents.get(document)))));
        });
        awaitBackup();
    }

    private void awaitBackup() throws IOException {
        try {
            if (backupTracker.await(current().generation())) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new UnavailableException(
                "the change is in effect, but is not in long-term storage yet, so a rebuild would undo it; the nodes"
                        + " copy it as soon as they are running and the storage is available, and until then"
                        + " headrace cluster status lists a problem",
                null);
    }

    private void change(Change change) throws IOException {
        try {
            Optional<byte[]> result = znode.update(bytes -> {
                Optional<SecurityState> next = change.apply(
                        bytes.isEmpty() ? Optional.empty() : Optional.of(SecurityState.decode(bytes.get())));
                return next.isEmpty() ? Optional.empty() : Optional.of(encode(next.get()));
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
        backupTracker.expect(state.generation());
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
            backupTracker.refresh();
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
        backupTracker.close();
        znode.close();
    }

    /** Updates the backup, and warns an operator who edits the files that a cluster reads only once. */
    private final class Maintenance implements Runnable {
        private final AccountBackup backup;
        private final FileSecurityStore files;
        private final Map<Document, Long> modified = new EnumMap<>(Document.class);
        private long backedUp;
        private long checkedAtNanos;
        private boolean hasFailed;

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
            try {
                copy();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        private void copy() throws InterruptedException {
            try {
                SecurityState state = current();
                // The periodic write replaces a copy that has been deleted or corrupted.
                if (state.generation() != backedUp || System.nanoTime() - checkedAtNanos > COPY_CHECK_NANOS) {
                    backup.write(state);
                    backupTracker.record(state.generation());
                    backedUp = state.generation();
                    checkedAtNanos = System.nanoTime();
                }
                hasFailed = false;
            } catch (IOException | RuntimeException e) {
                if (!hasFailed && !copier.isShutdown()) {
                    LOG.warn("Failed to copy the accounts to long-term storage, will retry: {}", e.getMessage());
                }
                hasFailed = true;
                TimeUnit.MILLISECONDS.sleep(COPY_RETRY_MILLIS);
            }
        }
    }
}
