/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.LogNumbers;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Loop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the logs of all partitions in this process in a single journal. Thread-safe; opening and closing the store
 * block.
 */
public final class JournalLogStore implements LogStore, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(JournalLogStore.class);

    /** Total shutdown timeout for all threads, well above the time a busy disk needs to complete in-flight I/O. */
    private static final long END_MILLIS = 30_000;

    private static final Pattern PARTITION = Pattern.compile("[A-Za-z0-9-]{1," + EntryHeader.MAX_NAME + "}");

    private final JournalDirectory directory;
    private final Consumer<String> onFailure;
    private final Journal journal;
    private final JournalWriter writer;
    private final JournalCleaner cleaner;
    private final Map<String, JournaledPartition> partitions = new ConcurrentHashMap<>();
    private final Set<JournalPartitionLog> open = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isCleanQueued = new AtomicBoolean();
    private final ExecutorService reader = thread("journal-reader");
    private final ExecutorService background = thread("journal-background");

    private JournalLogStore(
            JournalDirectory directory,
            JournalRecovery.Recovered recovered,
            long budgetBytes,
            LongSupplier nanoClock,
            Consumer<String> onFailure) {
        this.directory = directory;
        this.onFailure = onFailure;
        recovered.partitions().forEach(partition -> partitions.put(partition.name(), partition));
        this.journal = recovered.journal();
        this.writer = new JournalWriter(journal, thread("journal-sync"), this::fileBegun, onFailure);
        this.cleaner = new JournalCleaner(
                directory, journal, budgetBytes, partitions.values(), writer, reader, nanoClock, onFailure);
    }

    private static ExecutorService thread(String name) {
        return new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                },
                // Discard requests submitted after close; a closed store invokes no callbacks.
                new ThreadPoolExecutor.DiscardPolicy());
    }

    /**
     * Opens or creates the journal in a directory, blocking until recovery completes.
     *
     * @param onFailure called on any thread with the reason when the journal can no longer be written. The process
     *     should then exit; acknowledged data is recovered on restart
     * @throws DamagedException if the journal is corrupt or has an unsupported version; no files are modified in that
     *     case
     * @throws IOException if the directory cannot be read or written
     */
    public static JournalLogStore open(JournalOptions options, Consumer<String> onFailure) throws IOException {
        return open(new FileSystemDirectory(options.directory()), options, onFailure);
    }

    static JournalLogStore open(JournalDirectory directory, JournalOptions options, Consumer<String> onFailure)
            throws IOException {
        return open(directory, options, System::nanoTime, onFailure);
    }

    static JournalLogStore open(
            JournalDirectory directory, JournalOptions options, LongSupplier nanoClock, Consumer<String> onFailure)
            throws IOException {
        JournalRecovery.Recovered recovered = JournalRecovery.open(directory, options.fileBytes());
        return new JournalLogStore(directory, recovered, options.budgetBytes(), nanoClock, onFailure);
    }

    /** Returns whether a directory contains a journal, even an incomplete one. */
    public static boolean exists(Path directory) throws IOException {
        return Files.isDirectory(directory)
                && new FileSystemDirectory(directory).list().stream().anyMatch(JournalRecovery::isOfJournal);
    }

    /** Deletes the spare files kept for reuse. Must be called before the journal is opened. */
    public static void deleteSpares(JournalOptions options) throws IOException {
        JournalDirectory directory = new FileSystemDirectory(options.directory());
        for (String name : directory.list()) {
            if (JournalFile.isSpareName(name)) {
                directory.delete(name);
            }
        }
    }

    @Override
    public void open(String partition, Loop loop, BooleanSupplier wanted, Callback<PartitionLog> opened) {
        if (!PARTITION.matcher(partition).matches()) {
            throw new IllegalArgumentException("partition name must consist of 1 to " + EntryHeader.MAX_NAME
                    + " letters, digits or '-', got \"" + partition + "\"");
        }
        if (!wanted.getAsBoolean()) {
            loop.execute(() -> opened.failed(
                    new LogException(LogException.Kind.UNAVAILABLE, "opening log " + partition + " was cancelled")));
            return;
        }
        Callback<PartitionLog> answer = Callback.of(
                log -> loop.execute(() -> opened.done(log)), cause -> loop.execute(() -> opened.failed(cause)));
        background.execute(() -> takeOver(partition, loop, answer));
    }

    private void takeOver(String name, Loop loop, Callback<PartitionLog> opened) {
        JournaledPartition partition = partitions.computeIfAbsent(
                name, key -> new JournaledPartition(key, new FrameIndex(), PartitionDescriptor.NEW));
        PartitionDescriptor taken = partition.descriptor().ofNextOwner();
        if (write(partition, taken, opened)) {
            writer.takeOver(
                    partition,
                    taken.epoch(),
                    Callback.of(
                            nextFrame -> {
                                JournalPartitionLog log =
                                        new JournalPartitionLog(this, partition, taken, nextFrame, loop);
                                open.add(log);
                                opened.done(log);
                            },
                            opened::failed));
        }
    }

    /** Updates a descriptor if {@code epoch} is still the log's current epoch. */
    void change(
            JournaledPartition partition,
            long epoch,
            UnaryOperator<PartitionDescriptor> edit,
            Callback<PartitionDescriptor> changed) {
        background.execute(() -> {
            PartitionDescriptor before = partition.descriptor();
            if (before.epoch() != epoch) {
                changed.failed(partition.fenced(epoch));
                return;
            }
            PartitionDescriptor after = edit.apply(before);
            if (write(partition, after, changed)) {
                changed.done(partition.descriptor());
                if (after.firstFrame() > before.firstFrame()) {
                    clean();
                }
            }
        });
    }

    /**
     * Writes a descriptor. On error, fails the callback and returns false. A full disk is recoverable, but a failed
     * sync is fatal.
     */
    private boolean write(JournaledPartition partition, PartitionDescriptor descriptor, Callback<?> failed) {
        PartitionDescriptor whole = descriptor.withEnd(partition.end());
        try {
            whole.write(directory, partition.name());
            partition.changed(whole, journal.newestFile());
            return true;
        } catch (IOException e) {
            String what = "failed to write the descriptor of " + partition.name() + ": " + e;
            if (e instanceof SyncFailedException) {
                onFailure.accept(what);
            }
            failed.failed(new LogException(LogException.Kind.LOCAL, what, e));
            return false;
        }
    }

    /** Reads frames starting at {@code frame}, as specified by {@link PartitionLog#read}. */
    void read(JournaledPartition partition, long frame, long end, int maxBytes, Callback<List<ByteBuf>> read) {
        reader.execute(() -> {
            List<ByteBuf> frames = new ArrayList<>();
            try {
                long bytes = 0;
                for (long next = frame; next < end; next++) {
                    FrameRun run = partition.frames().find(next);
                    if (run == null) {
                        throw new DamagedException("frame " + next + " of " + partition.name() + " is missing");
                    }
                    bytes += run.length(next);
                    if (next > frame && bytes > maxBytes) {
                        break;
                    }
                    frames.add(run.read(partition.name(), next, PooledByteBufAllocator.DEFAULT));
                }
            } catch (IOException e) {
                frames.forEach(ByteBuf::release);
                LogException.Kind kind =
                        e instanceof DamagedException ? LogException.Kind.CORRUPT : LogException.Kind.LOCAL;
                read.failed(new LogException(kind, String.valueOf(e.getMessage()), e));
                return;
            }
            read.done(frames);
        });
    }

    /** Returns whether new data should be moved out of the journal promptly. */
    boolean isFilling() {
        return cleaner.isFilling();
    }

    JournalWriter writer() {
        return writer;
    }

    void closed(JournalPartitionLog log) {
        open.remove(log);
    }

    /** Updates one descriptor after a rollover, so that recovery can detect a missing newest file. */
    private void fileBegun() {
        background.execute(() -> {
            partitions.values().stream()
                    .max(Comparator.comparingLong(JournaledPartition::newestFile))
                    .ifPresent(this::noteEnd);
            clean();
        });
    }

    /** Records the log's current end in its descriptor. Recovery fails if the log turns out to be shorter. */
    private void noteEnd(JournaledPartition partition) {
        if (partition.end() > partition.descriptor().end()) {
            write(
                    partition,
                    partition.descriptor(),
                    Callback.of(done -> {}, cause -> LOG.warn("{}", cause.getMessage())));
        }
    }

    /** The disk space status, which determines how aggressively the journal frees space. */
    public enum Space {
        /** The journal may use its full budget. */
        ENOUGH,
        /** The journal deletes its spare files. */
        SHORT,
        /**
         * The journal also requests that the data in its oldest file be moved, regardless of the budget, so that later
         * files containing deleted data can be freed.
         */
        RECLAIM
    }

    /** Updates the disk space status. Must be called periodically while space is low. Thread-safe. */
    public void spaceIs(Space space) {
        if (cleaner.spaceIs(space)) {
            cleanLater();
        }
    }

    private void cleanLater() {
        if (!isCleanQueued.getAndSet(true)) {
            background.execute(() -> {
                isCleanQueued.set(false);
                clean();
            });
        }
    }

    private void clean() {
        if (cleaner.clean()) {
            reader.execute(this::cleanLater);
        }
    }

    /** Returns the append statistics for each open log. */
    public List<LogNumbers> numbers() {
        return open.stream().map(JournalPartitionLog::numbers).toList();
    }

    /** Returns the total size of the files that contain frames, in bytes. */
    public long bytes() {
        return cleaner.bytes();
    }

    /**
     * Returns how long the current journal write or sync has been pending, in milliseconds, or 0 if the journal is
     * idle. Thread-safe.
     */
    public long unansweredMillis() {
        return writer.unansweredMillis();
    }

    /**
     * Flushes pending appends and closes all files. Logs that are still open receive no further callbacks. If the disk
     * is unresponsive, the files remain open and a failure is reported. The process should then exit, which is the only
     * way to rule out further writes.
     */
    @Override
    public void close() {
        close(END_MILLIS);
    }

    void close(long millis) {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        try {
            background.execute(() -> partitions.values().forEach(this::noteEnd));
            background.shutdown();
            boolean ended = background.awaitTermination(millis, TimeUnit.MILLISECONDS);
            ended &= writer.stop(deadline);
            reader.shutdown();
            ended &= reader.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (ended) {
                journal.close();
            } else {
                onFailure.accept("failed to close the journal in " + directory + ": the disk is not responding");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
