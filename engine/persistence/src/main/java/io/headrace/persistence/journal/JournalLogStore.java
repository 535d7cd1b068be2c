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

/** The logs of all partitions of one process, in one journal. Thread-safe; opening and closing block. */
public final class JournalLogStore implements LogStore, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(JournalLogStore.class);

    /** How long all threads together may take to end: much more than a busy disk needs for what was under way. */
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
                // Whoever still asks when the store is closed gets no answer, like all logs then.
                new ThreadPoolExecutor.DiscardPolicy());
    }

    /**
     * Opens the journal in a directory, or makes a new one. Blocks while it is read.
     *
     * @param onFailure told, on any thread, why nothing can be written any more: the process should end, and recover at its next
     *     start what was acknowledged
     * @throws DamagedException if the journal is damaged or of another version; nothing has been changed then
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

    /** Whether there is a journal in a directory, or something that is left of one. */
    public static boolean exists(Path directory) throws IOException {
        return Files.isDirectory(directory)
                && new FileSystemDirectory(directory).list().stream().anyMatch(JournalRecovery::isOfJournal);
    }

    /** Deletes files that the journal keeps only to write over them. To be called before it is opened. */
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
            throw new IllegalArgumentException(
                    "a partition is named by letters, digits and -, not by \"" + partition + "\"");
        }
        if (!wanted.getAsBoolean()) {
            loop.execute(() -> opened.failed(
                    new LogException(LogException.Kind.UNAVAILABLE, "log " + partition + " is not wanted any more")));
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

    /** Replaces a descriptor, if {@code epoch} still owns the log. */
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

    /** Returns false if that fails, and says so. A full disk may have room later; one that fails a sync is not trusted again. */
    private boolean write(JournaledPartition partition, PartitionDescriptor descriptor, Callback<?> failed) {
        PartitionDescriptor whole = descriptor.withEnd(partition.end());
        try {
            whole.write(directory, partition.name());
            partition.changed(whole, journal.newestFile());
            return true;
        } catch (IOException e) {
            String what = "the descriptor of " + partition.name() + " cannot be written: " + e;
            if (e instanceof SyncFailedException) {
                onFailure.accept(what);
            }
            failed.failed(new LogException(LogException.Kind.LOCAL, what, e));
            return false;
        }
    }

    /** Reads frames from {@code frame} on, as {@link PartitionLog#read} says. */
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

    /** Whether new data should not stay here. */
    boolean isFilling() {
        return cleaner.isFilling();
    }

    JournalWriter writer() {
        return writer;
    }

    void closed(JournalPartitionLog log) {
        open.remove(log);
    }

    /** Only by a descriptor can a start notice that the newest file is missing. */
    private void fileBegun() {
        background.execute(() -> {
            partitions.values().stream()
                    .max(Comparator.comparingLong(JournaledPartition::newestFile))
                    .ifPresent(this::noteEnd);
            clean();
        });
    }

    /** Has a descriptor say where its log ends now: a start fails if that ends earlier. */
    private void noteEnd(JournaledPartition partition) {
        if (partition.end() > partition.descriptor().end()) {
            write(
                    partition,
                    partition.descriptor(),
                    Callback.of(done -> {}, cause -> LOG.warn("{}", cause.getMessage())));
        }
    }

    /** How much space the disk has, and what the journal is to do about it. */
    public enum Space {
        /** It keeps what its budget allows. */
        ENOUGH,
        /** It gives back the files that it does not need. */
        SHORT,
        /** It also has the data in its oldest file moved, whatever its budget, so that later files with deleted data can be freed. */
        RECLAIM
    }

    /** Says how much space the disk has; to be repeated for as long as that is not enough. May be called from any thread. */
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

    /** Append statistics of each open log. */
    public List<LogNumbers> numbers() {
        return open.stream().map(JournalPartitionLog::numbers).toList();
    }

    /** Size of the files that have frames, in bytes. */
    public long bytes() {
        return cleaner.bytes();
    }

    /** How long the disk has not answered the journal, in milliseconds; 0 if it has nothing to do. May be called from any thread. */
    public long unansweredMillis() {
        return writer.unansweredMillis();
    }

    /**
     * Writes what has been appended, and lets go of all files. Logs that are still open get no more answers. If the disk does
     * not answer, its files stay open, and that is a failure after which the process should end: only then is it certain that
     * nothing is written to them any more.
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
                onFailure.accept("the journal cannot be closed: the disk of " + directory + " does not answer");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
