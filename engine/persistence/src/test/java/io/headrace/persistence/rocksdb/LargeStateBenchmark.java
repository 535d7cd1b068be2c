/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.Loop;
import io.headrace.engine.partition.Partition;
import io.headrace.engine.partition.PartitionListener;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.LoadOptions;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentLoadListener;
import io.headrace.engine.segments.SegmentMemoryLimits;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.engine.segments.tier.TierContext;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableKey;
import io.headrace.engine.tables.TableReply;
import io.headrace.testkit.log.InMemoryLogStore;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.MBeanOperationInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/**
 * Benchmarks a partition with a very large number of segments, table keys and writers on one segment. Measures memory
 * usage, recovery time, lookup latency and the impact of checkpoints on appends. The log is in memory, so only the
 * partition is measured. Run by {@code benchmarks/run state}; prints Markdown table rows.
 */
final class LargeStateBenchmark {
    private static final int BATCH = 250;
    private static final int IN_FLIGHT = 16;
    private static final int VALUE_BYTES = 32;
    private static final int WRITERS_PER_CONNECTION = 10_000;
    private static final String PARTITION = "segments-0";
    private static final String TABLE = "table";
    private static final String SHARED_SEGMENT = "s/written/0.#epoch.0";
    private static final String FRAGMENTED_SEGMENT = "s/pieces/0.#epoch.0";

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final Path directory;
    private final int segments;
    private final int keys;
    private final int writers;

    /** The number of iterations per measurement. */
    private final int iterations;

    private final InMemoryLogStore logs = new InMemoryLogStore();

    LargeStateBenchmark(Path directory, int segments, int keys, int writers, int iterations) {
        this.directory = directory;
        this.segments = segments;
        this.keys = keys;
        this.writers = writers;
        this.iterations = iterations;
    }

    public static void main(String[] arguments) throws Exception {
        Path directory = Files.createTempDirectory(Path.of(arguments[0]), "grown-state");
        try {
            new LargeStateBenchmark(
                            directory,
                            Integer.parseInt(arguments[1]),
                            Integer.parseInt(arguments[2]),
                            Integer.parseInt(arguments[3]),
                            10_000)
                    .measure();
        } finally {
            DatabaseDirectoryManager.delete(directory);
        }
    }

    /** A partition running on a dedicated thread. */
    private final class RunningPartition implements AutoCloseable {
        final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
        final CompletableFuture<Boolean> serving = new CompletableFuture<>();

        /** The maximum CPU time, in nanoseconds, of a completion callback such as for a row load or checkpoint. */
        private volatile long longestTurn;

        final RocksCheckpointStore store;
        final Partition<SegmentCommand, SegmentReply> partition;

        final SegmentsMachine machine = new SegmentsMachine(
                PooledByteBufAllocator.DEFAULT,
                LoadOptions.DEFAULT,
                SegmentLoadListener.NONE,
                TierContext.offline(),
                SegmentMemoryLimits.ofIdle(Math.min(32_768, 1 + segments / 10)));

        RunningPartition(ChunkStorage chunks, PartitionOptions options) {
            store = new RocksCheckpointStore(directory.resolve("rows"), chunks, RocksOptions.DEFAULT);
            Loop loop = new Loop() {
                @Override
                public void execute(Runnable task) {
                    thread.execute(() -> {
                        long startCpuNanos = THREADS.getCurrentThreadCpuTime();
                        task.run();
                        longestTurn = Math.max(longestTurn, THREADS.getCurrentThreadCpuTime() - startCpuNanos);
                    });
                }

                @Override
                public boolean inLoop() {
                    return true;
                }
            };
            partition = new Partition<>(
                    PARTITION,
                    machine,
                    logs,
                    store,
                    loop,
                    System::currentTimeMillis,
                    new Random(1),
                    options,
                    new PartitionListener() {
                        @Override
                        public void serving() {
                            serving.complete(true);
                        }

                        @Override
                        public void onFailure(Throwable cause) {
                            serving.completeExceptionally(cause);
                            cause.printStackTrace();
                        }
                    });
            thread.execute(partition::start);
            serving.join();
            var unused = thread.scheduleAtFixedRate(partition::tick, 100, 100, TimeUnit.MILLISECONDS);
        }

        CompletableFuture<SegmentReply> submit(SegmentCommand command) {
            CompletableFuture<SegmentReply> future = new CompletableFuture<>();
            thread.execute(() -> partition.submit(command, new ReplyTo<>() {
                @Override
                public void reply(SegmentReply reply) {
                    future.complete(reply);
                }

                @Override
                public void lost(String reason) {
                    future.completeExceptionally(new IllegalStateException(reason));
                }
            }));
            return future;
        }

        void closePartition() {
            CompletableFuture<Boolean> closed = new CompletableFuture<>();
            thread.execute(() -> partition.close(() -> closed.complete(true)));
            closed.join();
        }

        @Override
        public void close() {
            CompletableFuture<Boolean> ended = new CompletableFuture<>();
            thread.execute(() -> {
                partition.abort("end");
                ended.complete(true);
            });
            ended.join();
            thread.shutdown();
            store.close();
        }
    }

    private static ByteBuf key(int number) {
        return Unpooled.buffer(8).writeLong(number * 0x9E3779B97F4A7C15L);
    }

    private static ByteBuf value(int number) {
        return Unpooled.buffer(VALUE_BYTES).writeInt(number).writeZero(VALUE_BYTES - 4);
    }

    void measure() throws Exception {
        try (ChunkStorage chunks =
                ChunkStorages.open(directory.resolve("chunks").toUri())) {
            try (RunningPartition first = new RunningPartition(chunks, PartitionOptions.DEFAULT)) {
                first.submit(new SegmentCommand.CreateTable(TABLE, 8, 0)).get();
                first.submit(new SegmentCommand.Create(SHARED_SEGMENT, 0, 0, 0)).get();
                timed("Creating %,d segments", segments, () -> createAll(first));
                timed("Setting up %,d writers with one append each", writers, () -> writeAll(first));
                timed("Inserting %,d table keys", keys, () -> putAll(first));
                timed("Appending %,d pieces to one segment", writers, () -> appendAll(first));
                measureLookups(first, "");
                reportMemory(first, "after loading");
                double start = now();
                first.closePartition();
                report("Duration of the final checkpoint, without other load", "%.1f s", now() - start);
                report("Stored size of the latest checkpoints", "%,d MB", size("chunks") >> 20);
            }
            measureRecovery(chunks, "with local files");
            DatabaseDirectoryManager.delete(directory.resolve("rows"));
            measureRecovery(chunks, "without local files");
            measureReplay(chunks);
            measureAppendLatency(chunks, "no checkpoints", Long.MAX_VALUE);
            measureAppendLatency(chunks, "one checkpoint per second", 1000);
            measureBoundWriters(chunks);
        }
    }

    /** Measures the heap usage of concurrently bound writers. */
    private void measureBoundWriters(ChunkStorage chunks) throws Exception {
        int bound = Math.min(writers, 200_000);
        try (RunningPartition running = new RunningPartition(chunks, options(Long.MAX_VALUE))) {
            long before = usedHeapBytes();
            executeAll(
                    running,
                    bound,
                    i -> new SegmentCommand.SetupAppend(SHARED_SEGMENT, writer(i), 1L + i / WRITERS_PER_CONNECTION));
            report(
                    String.format(Locale.ROOT, "Heap usage of %,d writers bound to one segment", bound),
                    "%,d bytes each",
                    (usedHeapBytes() - before) / Math.max(1, bound));
        }
    }

    /** Appends one byte at a time to keep the log small. */
    private void appendAll(RunningPartition running) throws Exception {
        running.submit(new SegmentCommand.Create(FRAGMENTED_SEGMENT, 0, 0, 0)).get();
        running.submit(new SegmentCommand.SetupAppend(FRAGMENTED_SEGMENT, writer(-2), 1))
                .get();
        executeAll(
                running,
                writers,
                i -> new SegmentCommand.Append(
                        FRAGMENTED_SEGMENT,
                        writer(-2),
                        1,
                        i + 1L,
                        1,
                        SegmentCommand.UNCONDITIONAL,
                        Unpooled.wrappedBuffer(new byte[] {(byte) i})));
    }

    /** Measures the first read of the heavily fragmented segment, which requires loading its rows. */
    private void measureFragmentedRead(RunningPartition running) throws Exception {
        double start = now();
        running.longestTurn = 0;
        SegmentReply reply = running.submit(new SegmentCommand.Read(FRAGMENTED_SEGMENT, 1, 1, 1))
                .get();
        if (writers > 1) {
            assertThat(((SegmentReply.Data) reply).data().readByte()).isEqualTo((byte) 1);
            ((SegmentReply.Data) reply).data().release();
        }
        report(
                String.format(Locale.ROOT, "Lookup of a segment with %,d pieces, after recovery", writers),
                "%.0f ms, max CPU time per turn %.1f ms",
                (now() - start) * 1000,
                running.longestTurn / 1e6);
    }

    /** Measures recovery from a log in which each record updates a segment that is not in memory. */
    private void measureReplay(ChunkStorage chunks) throws Exception {
        int records = segments / 10;
        try (RunningPartition running = new RunningPartition(chunks, options(Long.MAX_VALUE))) {
            Random random = new Random(8);
            IntFunction<SegmentCommand> change =
                    i -> new SegmentCommand.UpdatePolicy(name(random.nextInt(segments)), 0, i);
            timed("%,d random segment updates", records, () -> executeAll(running, records, change));
        }
        double start = now();
        try (RunningPartition running = new RunningPartition(chunks, options(Long.MAX_VALUE))) {
            report("Recovery time with the segment updates in the log", "%.2f s", now() - start);
            reportMemory(running, "after recovery");
        }
    }

    /** Returns options that trigger checkpoints only by time. */
    private static PartitionOptions options(long checkpointMillis) {
        PartitionOptions defaults = PartitionOptions.DEFAULT;
        return new PartitionOptions(
                defaults.maxFramesInFlight(),
                defaults.tailCacheBytes(),
                defaults.budgets(),
                defaults.readCacheBytes(),
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                checkpointMillis,
                false);
    }

    private interface Step {
        void run() throws Exception;
    }

    private static void timed(String label, int count, Step step) throws Exception {
        double start = now();
        step.run();
        double seconds = now() - start;
        report(String.format(Locale.ROOT, label, count), "%.1f s, %,.0f ops/s", seconds, count / seconds);
    }

    /** Executes commands with a bounded number in flight. */
    private static void executeAll(RunningPartition running, int count, IntFunction<SegmentCommand> command)
            throws Exception {
        executeAll(count, i -> running.submit(command.apply(i)));
    }

    private static void executeAll(int count, IntFunction<CompletableFuture<SegmentReply>> step) throws Exception {
        ArrayDeque<CompletableFuture<SegmentReply>> inFlight = new ArrayDeque<>();
        for (int i = 0; i < count; i++) {
            inFlight.add(step.apply(i));
            if (inFlight.size() == BATCH) {
                check(inFlight.remove());
            }
        }
        while (!inFlight.isEmpty()) {
            check(inFlight.remove());
        }
    }

    private static void check(CompletableFuture<SegmentReply> future) throws Exception {
        assertThat(future.get())
                .isInstanceOfAny(
                        SegmentReply.Ok.class,
                        SegmentReply.TableResult.class,
                        SegmentReply.AppendReady.class,
                        SegmentReply.Appended.class);
    }

    private static String name(int number) {
        return "scope/stream-" + number + "/0.#epoch.0";
    }

    private void createAll(RunningPartition running) throws Exception {
        executeAll(running, segments, i -> new SegmentCommand.Create(name(i), 0, 0, 0));
    }

    /** Sets up each writer and appends once. The appends are empty, so that the log can be truncated. */
    private void writeAll(RunningPartition running) throws Exception {
        for (int from = 0; from < writers; from += WRITERS_PER_CONNECTION) {
            int first = from;
            int count = Math.min(WRITERS_PER_CONNECTION, writers - from);
            long connection = 1L + from / WRITERS_PER_CONNECTION;
            executeAll(
                    running, count, i -> new SegmentCommand.SetupAppend(SHARED_SEGMENT, writer(first + i), connection));
            executeAll(running, count, i -> append(writer(first + i), connection, 7, Unpooled.EMPTY_BUFFER));
            var unused = running.submit(new SegmentCommand.Disconnected(connection));
        }
    }

    private static UUID writer(int number) {
        return new UUID(5, number);
    }

    private static SegmentCommand append(UUID writer, long connection, long number, ByteBuf data) {
        return new SegmentCommand.Append(
                SHARED_SEGMENT, writer, connection, number, 1, SegmentCommand.UNCONDITIONAL, data);
    }

    /** Measures sequential append latency while concurrent updates modify checkpointed state. */
    private void measureAppendLatency(ChunkStorage chunks, String scenario, long checkpointMillis) throws Exception {
        try (RunningPartition running = new RunningPartition(chunks, options(checkpointMillis))) {
            running.submit(new SegmentCommand.SetupAppend(SHARED_SEGMENT, writer(-1), 1))
                    .get();
            Random random = new Random(5);
            double[] millis = new double[iterations];
            for (int i = 0; i < iterations; i++) {
                int number = random.nextInt(Math.max(1, segments));
                var others = List.of(
                        put(running, random.nextInt(Math.max(1, keys)), 20),
                        running.submit(new SegmentCommand.UpdatePolicy(name(number), 0, i)));
                double start = now();
                check(running.submit(append(writer(-1), 1, System.nanoTime(), Unpooled.EMPTY_BUFFER)));
                millis[i] = (now() - start) * 1000;
                for (var each : others) {
                    each.get();
                }
            }
            Arrays.sort(millis);
            report(
                    iterations + " sequential appends with concurrent segment and key updates; " + scenario,
                    "median %.3f ms, p99 %.2f ms, max %.1f ms",
                    millis[iterations / 2],
                    millis[iterations * 99 / 100],
                    millis[iterations - 1]);
        }
    }

    private void putAll(RunningPartition running) throws Exception {
        ArrayDeque<CompletableFuture<SegmentReply>> inFlight = new ArrayDeque<>();
        for (int from = 0; from < keys; from += BATCH) {
            inFlight.add(put(running, from, Math.min(BATCH, keys - from)));
            if (inFlight.size() == IN_FLIGHT) {
                check(inFlight.remove());
            }
        }
        while (!inFlight.isEmpty()) {
            check(inFlight.remove());
        }
    }

    private CompletableFuture<SegmentReply> put(RunningPartition running, int from, int count) {
        List<TableEntry> entries = new ArrayList<>();
        for (int i = from; i < from + count; i++) {
            entries.add(new TableEntry(key(i), TableKey.ANY_VERSION, value(i)));
        }
        return running.submit(
                new SegmentCommand.TableOperation(TABLE, new TableCommand.Put(entries, TableCommand.ANY_LENGTH)));
    }

    /** Measures the latency of random lookups, one at a time. */
    private void measureLookups(RunningPartition running, String phase) throws Exception {
        measureKeyLookups(running, phase);
        Random random = new Random(4);
        if (segments > 0) {
            double start = now();
            for (int i = 0; i < iterations; i++) {
                SegmentReply reply = running.submit(new SegmentCommand.GetInfo(name(random.nextInt(segments))))
                        .get();
                assertThat(reply).isInstanceOf(SegmentReply.Info.class);
            }
            report("Random segment lookup" + phase, "%.3f ms", (now() - start) * 1000 / iterations);
        }
        if (writers > 0) {
            double start = now();
            for (int i = 0; i < iterations; i++) {
                SegmentReply reply = running.submit(
                                new SegmentCommand.GetAttribute(SHARED_SEGMENT, writer(random.nextInt(writers))))
                        .get();
                assertThat(reply).isEqualTo(new SegmentReply.Attribute(7));
            }
            report("Random writer lookup (last event number)" + phase, "%.3f ms", (now() - start) * 1000 / iterations);
        }
    }

    private void measureKeyLookups(RunningPartition running, String phase) throws Exception {
        if (keys == 0) {
            return;
        }
        Random random = new Random(3);
        double start = now();
        for (int i = 0; i < iterations; i++) {
            int number = random.nextInt(keys);
            SegmentReply reply = running.submit(
                            new SegmentCommand.TableOperation(TABLE, new TableCommand.Get(List.of(key(number)))))
                    .get();
            TableReply.Entries found = (TableReply.Entries) ((SegmentReply.TableResult) reply).reply();
            assertThat(found.entries().get(0).value().getInt(0)).isEqualTo(number);
        }
        report("Random key lookup" + phase, "%.3f ms", (now() - start) * 1000 / iterations);
    }

    private void measureRecovery(ChunkStorage chunks, String scenario) throws Exception {
        double start = now();
        try (RunningPartition running = new RunningPartition(chunks, PartitionOptions.DEFAULT)) {
            report("Recovery time " + scenario, "%.2f s", now() - start);
            measureFragmentedRead(running);
            Random random = new Random(6);
            IntFunction<CompletableFuture<SegmentReply>> puts =
                    i -> put(running, random.nextInt(Math.max(1, keys - 1)), Math.min(1, keys));
            timed("First %,d random single-key puts after recovery", iterations, () -> executeAll(iterations, puts));
            timed("Next %,d random single-key puts", iterations, () -> executeAll(iterations, puts));
            SegmentReply info = running.submit(new SegmentCommand.TableOperation(TABLE, new TableCommand.GetInfo()))
                    .get();
            assertThat(((TableReply.Info) ((SegmentReply.TableResult) info).reply()).entries())
                    .isEqualTo(keys);
            measureLookups(running, ", after recovery");
            reportMemory(running, "after recovery");
        }
    }

    private long size(String name) throws IOException {
        try (var files = Files.walk(directory.resolve(name))) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private void reportMemory(RunningPartition running, String phase) throws Exception {
        long log = logs.heapBytes(PARTITION);
        report("Heap usage " + phase + ", excluding the in-memory log", "%,d MB", (usedHeapBytes() - log) >> 20);
        report("Segments cached on the heap", "%,d", running.machine.cachedSegmentCount());
        long resident = residentBytes("VmRSS");
        long files = residentBytes("RssFile");
        report("Resident memory " + phase, "%,d MB, of which %,d MB are mapped files", resident >> 20, files >> 20);
        long jvmBytes = jvmCommittedBytes();
        if (jvmBytes > 0) {
            report(
                    "Resident memory excluding JVM memory and mapped files",
                    "%,d MB",
                    (resident - files - jvmBytes) >> 20);
        }
        if (running.machine.rows().base() instanceof RocksStateBase rows) {
            report(
                    "Memory reported by RocksDB " + phase,
                    "%,d MB in the cache, including %,d MB of unflushed rows; %,d MB outside the cache",
                    running.store.memory().usedBytes() >> 20,
                    rows.database().unflushedBytes() >> 20,
                    rows.database().tableReaderBytes() >> 20);
        }
        String trimmed = runDiagnosticCommand("systemTrimNativeHeap");
        if (!trimmed.isEmpty()) {
            report("Resident memory after trimming the native heap", "%,d MB", residentBytes("VmRSS") >> 20);
        }
    }

    private static long usedHeapBytes() {
        System.gc();
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }

    private static long residentBytes(String name) throws IOException {
        return 1024
                * Files.readAllLines(Path.of("/proc/self/status")).stream()
                        .filter(line -> line.startsWith(name))
                        .map(line -> line.replaceAll("\\D", ""))
                        .mapToLong(Long::parseLong)
                        .sum();
    }

    /** Runs a diagnostic command. Returns an empty string if the JVM does not support it. */
    private static String runDiagnosticCommand(String command, String... arguments) throws JMException {
        MBeanServer server = ManagementFactory.getPlatformMBeanServer();
        ObjectName commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
        for (MBeanOperationInfo operation : server.getMBeanInfo(commands).getOperations()) {
            if (operation.getName().equals(command)) {
                boolean hasParameters = operation.getSignature().length > 0;
                return String.valueOf(server.invoke(
                        commands,
                        command,
                        hasParameters ? new Object[] {arguments} : new Object[0],
                        hasParameters ? new String[] {String[].class.getName()} : new String[0]));
            }
        }
        return "";
    }

    /** Returns the JVM's committed memory in bytes, or 0 if native memory tracking is disabled. */
    private static long jvmCommittedBytes() throws JMException {
        String summary = runDiagnosticCommand("vmNativeMemory", "summary");
        Matcher total = Pattern.compile("Total: .*committed=(\\d+)KB").matcher(summary);
        return total.find() ? 1024 * Long.parseLong(total.group(1)) : 0;
    }

    private static double now() {
        return System.nanoTime() / 1e9;
    }

    private static void report(String label, String format, Object... values) {
        System.out.println("| " + label + " | " + String.format(Locale.ROOT, format, values) + " |");
    }
}
