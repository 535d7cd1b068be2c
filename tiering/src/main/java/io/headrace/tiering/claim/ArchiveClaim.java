/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.claim;

import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.SyncChunkClient;
import io.netty.buffer.Unpooled;
import java.util.Locale;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * One backup's claim on an archive. An archive contains its own metadata, so its numbered restore points serve as the
 * tokens: a backup acquires or renews the claim by creating the next point. If several backups start from the same
 * point, only the first to commit succeeds, because a chunk can be created only once. A crashed backup leaves no lock.
 *
 * <p>A backup may always write chunks under its own unique prefix. Only the claim holder may delete, and only earlier
 * points, its own chunks, and chunks that existed when it started. Any other chunk may belong to a backup that started
 * from the holder's point.
 *
 * <p>Confined to the callback executor's thread. Never blocks.
 */
public final class ArchiveClaim {
    private static final String POINTS = "points/";
    private static final String DATA = "data/";
    private static final String STATE = "state/";

    /** Distinguishes an archive that has lost its restore points from an interrupted first backup. */
    private static final String COMPLETED = STATE + "completed";

    private static final Predicate<String> IS_POINT =
            Pattern.compile(POINTS + "[01]\\d{9}").asMatchPredicate();

    /** Excludes unrelated files, such as those of a server whose storage is nested in the archive's location. */
    private static final Predicate<String> IS_DATA =
            Pattern.compile(DATA + "[0-9a-f-]{36}/\\d+").asMatchPredicate();

    private static final int PAGE_SIZE = 1_000;

    private final ChunkStorage storage;
    private final CallbackExecutor executor;
    private final Set<String> inherited;
    private final String ownPrefix = DATA + UUID.randomUUID() + "/";
    private int point;
    private long lastChunk;
    private boolean held;

    private ArchiveClaim(ChunkStorage storage, CallbackExecutor executor, int point, Set<String> inherited) {
        this.storage = storage;
        this.executor = executor;
        this.point = point;
        this.inherited = Set.copyOf(inherited);
    }

    /** Returns the name of the chunk that stores a restore point. Numbers start at 1. */
    public static String pointName(int number) {
        return POINTS + String.format(Locale.ROOT, "%010d", number);
    }

    /** Finds the number of the current restore point, or 0 if none exists. */
    public static void latestPoint(ChunkStorage storage, CallbackExecutor executor, Callback<Integer> found) {
        list(
                storage,
                POINTS,
                IS_POINT,
                executor,
                Callback.of(
                        points -> found.done(
                                points.isEmpty()
                                        ? 0
                                        : Integer.parseInt(points.last().substring(POINTS.length()))),
                        found::failed));
    }

    /** Finds out whether a restore point was ever committed. */
    public static void wasCompleted(ChunkStorage storage, CallbackExecutor executor, Callback<Boolean> found) {
        list(
                storage,
                STATE,
                COMPLETED::equals,
                executor,
                Callback.of(names -> found.done(!names.isEmpty()), found::failed));
    }

    /**
     * Prepares a claim without modifying the storage. Fails with BAD_REQUEST if the archive is new and a server has
     * claimed the storage.
     *
     * @param point the restore point that the caller has already read, or 0 if none exists
     */
    public static void open(ChunkStorage storage, int point, CallbackExecutor executor, Callback<ArchiveClaim> opened) {
        Callback<NavigableSet<String>> onData =
                Callback.of(data -> opened.done(new ArchiveClaim(storage, executor, point, data)), opened::failed);
        Consumer<NavigableSet<String>> onTokens = tokens -> {
            if (point == 0 && !tokens.isEmpty()) {
                opened.failed(new StorageException(
                        StorageException.Kind.BAD_REQUEST,
                        "a server uses this storage: back up to another directory or prefix"));
            } else {
                list(storage, DATA, IS_DATA, executor, onData);
            }
        };
        list(storage, ClaimToken.ROOT, name -> true, executor, Callback.of(onTokens, opened::failed));
    }

    /**
     * Returns whether a storage contains an archive and nothing else. Earlier versions allowed a server to share its
     * storage with an archive, and such a server must still start. Unlike the other methods, this one blocks.
     */
    static boolean isArchive(SyncChunkClient storage) {
        return !storage.list(POINTS).isEmpty()
                && storage.list("").stream().allMatch(IS_POINT.or(IS_DATA).or(COMPLETED::equals));
    }

    /** Returns the data chunks that existed when the claim was opened, including those of incomplete backups. */
    public Set<String> inheritedChunks() {
        return inherited;
    }

    /** Returns an unused name for a data chunk. */
    public String newChunkName() {
        return ownPrefix + ++lastChunk;
    }

    /** Returns a view of the storage that accepts only the changes this claim allows. */
    public ChunkStorage guarded() {
        return new GuardedStorage(storage, this::rejection);
    }

    private Optional<String> rejection(GuardedStorage.Change change, String chunk) {
        boolean isOwn = chunk.startsWith(ownPrefix);
        boolean isAllowed = switch (change) {
            case WRITE, SEAL -> isOwn;
            case DELETE -> held && (isOwn || inherited.contains(chunk) || isEarlierPoint(chunk));
        };
        return isAllowed ? Optional.empty() : Optional.of("this backup holds no claim on " + chunk);
    }

    private boolean isEarlierPoint(String chunk) {
        return IS_POINT.test(chunk) && chunk.compareTo(pointName(point)) < 0;
    }

    /**
     * Writes the next restore point, which acquires or renews the claim. Fails with ALREADY_EXISTS if another backup
     * committed first. After any other failure the outcome is unknown, and the caller must retry with the same content.
     *
     * @param committed receives the names of the earlier restore points
     */
    public void commit(byte[] content, Callback<Set<String>> committed) {
        new Commit(content, committed).write();
    }

    private final class Commit {
        private final int number = point + 1;
        private final String name = pointName(number);
        private final byte[] content;
        private final Callback<Set<String>> committed;

        Commit(byte[] content, Callback<Set<String>> committed) {
            this.content = content;
            this.committed = committed;
        }

        void write() {
            storage.put(
                    name, Unpooled.wrappedBuffer(content), executor, Callback.of(done -> verifyLatest(), failure -> {
                        if (failure.kind() == StorageException.Kind.ALREADY_EXISTS) {
                            storage.length(name, executor, then(this::verifyContent));
                        } else {
                            committed.failed(failure);
                        }
                    }));
        }

        /** The existing point may come from an earlier attempt whose response was lost. */
        private void verifyContent(long length) {
            if (length != content.length) {
                reject();
                return;
            }
            storage.read(name, 0, Unpooled.buffer(content.length, content.length), executor, then(stored -> {
                boolean isOwn = stored.equals(Unpooled.wrappedBuffer(content));
                stored.release();
                if (isOwn) {
                    verifyLatest();
                } else {
                    reject();
                }
            }));
        }

        /** The write also succeeds if a later backup has already deleted a conflicting point with this number. */
        private void verifyLatest() {
            list(storage, POINTS, IS_POINT, executor, then(points -> {
                if (points.higher(name) != null) {
                    reject();
                    return;
                }
                markCompleted(() -> {
                    point = number;
                    held = true;
                    committed.done(points.headSet(name));
                });
            }));
        }

        private void markCompleted(Runnable next) {
            storage.put(COMPLETED, Unpooled.EMPTY_BUFFER, executor, Callback.of(done -> next.run(), failure -> {
                if (failure.kind() == StorageException.Kind.ALREADY_EXISTS) {
                    next.run();
                } else {
                    committed.failed(failure);
                }
            }));
        }

        private void reject() {
            held = false;
            committed.failed(new StorageException(
                    StorageException.Kind.ALREADY_EXISTS,
                    "a concurrent backup to this archive completed first; the archive is intact, so retry"
                            + " and run only one backup at a time"));
        }

        private <T> Callback<T> then(Consumer<T> next) {
            return Callback.of(next, committed::failed);
        }
    }

    private static void list(
            ChunkStorage storage,
            String prefix,
            Predicate<String> filter,
            CallbackExecutor executor,
            Callback<NavigableSet<String>> listed) {
        NavigableSet<String> names = new TreeSet<>();
        storage.list(prefix, null, PAGE_SIZE, executor, new Callback<>() {
            @Override
            public void done(ChunkPage page) {
                page.chunks().stream().map(ChunkInfo::chunk).filter(filter).forEach(names::add);
                if (page.next() == null) {
                    listed.done(names);
                } else {
                    storage.list(prefix, page.next(), PAGE_SIZE, executor, this);
                }
            }

            @Override
            public void failed(StorageException failure) {
                listed.failed(failure);
            }
        });
    }
}
