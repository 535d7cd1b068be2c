/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.pravega.client.BatchClientFactory;
import io.pravega.client.ByteStreamClientFactory;
import io.pravega.client.ClientConfig;
import io.pravega.client.EventStreamClientFactory;
import io.pravega.client.SynchronizerClientFactory;
import io.pravega.client.admin.ReaderGroupManager;
import io.pravega.client.admin.StreamManager;
import io.pravega.client.admin.impl.ReaderGroupManagerImpl;
import io.pravega.client.connection.impl.ConnectionPool;
import io.pravega.client.connection.impl.ConnectionPoolImpl;
import io.pravega.client.connection.impl.SocketConnectionFactoryImpl;
import io.pravega.client.control.impl.Controller;
import io.pravega.client.control.impl.ControllerImpl;
import io.pravega.client.control.impl.ControllerImplConfig;
import io.pravega.client.security.auth.DelegationTokenProviderFactory;
import io.pravega.client.segment.impl.Segment;
import io.pravega.client.segment.impl.SegmentMetadataClient;
import io.pravega.client.segment.impl.SegmentMetadataClientFactoryImpl;
import io.pravega.client.stream.Checkpoint;
import io.pravega.client.stream.EventRead;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.Position;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.ReaderGroup;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.ScalingPolicy;
import io.pravega.client.stream.Serializer;
import io.pravega.client.stream.Stream;
import io.pravega.client.stream.StreamConfiguration;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import io.pravega.client.stream.impl.ClientFactoryImpl;
import io.pravega.client.stream.impl.PositionImpl;
import io.pravega.client.stream.impl.UTF8StringSerializer;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A per-test Pravega client fixture with a unique scope and its factories. Closing the fixture closes all resources
 * opened through it, in reverse order.
 */
final class Client implements AutoCloseable {
    static final UTF8StringSerializer STRINGS = new UTF8StringSerializer();

    private static final AtomicInteger COUNTER = new AtomicInteger();

    private final Server server;
    private final String scope;
    private final ClientConfig config;
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private @Nullable StreamManager streams;
    private @Nullable ReaderGroupManager groups;
    private @Nullable EventStreamClientFactory events;
    private @Nullable Controller controller;
    private @Nullable ConnectionPool pool;
    private @Nullable ScheduledExecutorService executor;
    private @Nullable ExecutorService background;

    Client(Server server) {
        this(server, "scope-" + COUNTER.incrementAndGet() + "-" + Long.toString(System.nanoTime(), 36));
    }

    Client(Server server, String scope) {
        this(
                server,
                scope,
                ClientConfig.builder().controllerURI(server.controller()).build());
    }

    /** Creates a client with a custom configuration, such as credentials. */
    Client(Server server, String scope, ClientConfig config) {
        this.server = server;
        this.scope = scope;
        this.config = config;
    }

    /** Creates a client for the same server with a new scope. It is closed with this client. */
    Client newClientInNewScope() {
        return register(new Client(server));
    }

    /** Creates an independent client for the same server and scope, to simulate another process. */
    Client newClientInSameScope() {
        return register(new Client(server, scope));
    }

    String scope() {
        return scope;
    }

    URI uri() {
        return server.controller();
    }

    /** Returns the HTTP gateway URI. Requires a Headrace server started by the tests. */
    URI http() {
        return server.http();
    }

    ClientConfig config() {
        return config;
    }

    synchronized StreamManager streams() {
        if (streams == null) {
            streams = register(StreamManager.create(config));
        }
        return streams;
    }

    synchronized ReaderGroupManager groups() {
        if (groups == null) {
            groups = register(ReaderGroupManager.withScope(scope, config));
        }
        return groups;
    }

    /**
     * Replaces the client's default scheduler, which does not cope with the many connections that tests open. It retains
     * each closed connection (1 MB) for 20 seconds, and wakes all of its threads every 20 ms while connections are open.
     */
    private static ScheduledExecutorService newScheduler() {
        ScheduledThreadPoolExecutor scheduler = new ScheduledThreadPoolExecutor(8);
        scheduler.setRemoveOnCancelPolicy(true);
        scheduler.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return scheduler;
    }

    synchronized EventStreamClientFactory events() {
        if (events == null) {
            ScheduledExecutorService scheduler = newScheduler();
            Controller factoryController = new ControllerImpl(
                    ControllerImplConfig.builder().clientConfig(config).build(), scheduler);
            events = register(new ClientFactoryImpl(
                    scope, factoryController, config, new SocketConnectionFactoryImpl(config, scheduler)));
        }
        return events;
    }

    ByteStreamClientFactory bytes() {
        return register(ByteStreamClientFactory.withScope(scope, config));
    }

    SynchronizerClientFactory synchronizers() {
        return register(SynchronizerClientFactory.withScope(scope, config));
    }

    BatchClientFactory batches() {
        return register(BatchClientFactory.withScope(scope, config));
    }

    /**
     * Returns the internal controller client, for operations without a public API such as manual scaling and segment
     * queries.
     */
    synchronized Controller controller() {
        if (controller == null) {
            controller = register(new ControllerImpl(
                    ControllerImplConfig.builder()
                            .clientConfig(config)
                            .retryAttempts(10)
                            .initialBackoffMillis(1)
                            .backoffMultiple(10)
                            .maxBackoffMillis(20_000)
                            .timeoutMillis(60_000)
                            .build(),
                    executor()));
        }
        return controller;
    }

    synchronized ConnectionPool pool() {
        if (pool == null) {
            pool = register(new ConnectionPoolImpl(config, new SocketConnectionFactoryImpl(config, newScheduler())));
        }
        return pool;
    }

    synchronized ScheduledExecutorService executor() {
        if (executor == null) {
            ScheduledExecutorService created = Executors.newScheduledThreadPool(4);
            executor = created;
            register(created::shutdownNow);
        }
        return executor;
    }

    /** A test task that may throw. */
    interface Task {
        void run() throws Exception;
    }

    /**
     * Runs a task on a dedicated thread, which is interrupted on close. Does not use {@link #executor}, because the
     * Pravega client hangs if those threads are busy.
     */
    Future<?> runAsync(Task task) {
        return runAsync(() -> {
            task.run();
            return null;
        });
    }

    /** Runs a task on a dedicated thread and returns its future result. */
    synchronized <T> Future<T> runAsync(Callable<T> task) {
        if (background == null) {
            ExecutorService created = Executors.newCachedThreadPool();
            background = created;
            register(created::shutdownNow);
        }
        return background.submit(task);
    }

    /** Registers {@code resource} to be closed after the test. Closing it earlier or twice is harmless. */
    synchronized <T extends AutoCloseable> T register(T resource) {
        opened.push(resource);
        return resource;
    }

    /** Returns a segment metadata client, which can also truncate the segment without involving the controller. */
    SegmentMetadataClient segment(String stream, long id) {
        return register(new SegmentMetadataClientFactoryImpl(controller(), pool())
                .createSegmentMetadataClient(
                        new Segment(scope, stream, id), DelegationTokenProviderFactory.createWithEmptyToken()));
    }

    /** Creates the test's scope if it does not exist, and returns its name. */
    String createScope() {
        boolean created = streams().createScope(scope);
        assertThat(created || streams().checkScopeExists(scope)).isTrue();
        return scope;
    }

    /** Creates a stream with a fixed segment count in the test's scope. */
    String createStream(String name, int segments) {
        createScope();
        assertThat(streams().createStream(scope, name, fixed(segments))).isTrue();
        return name;
    }

    Stream scopedStream(String stream) {
        return Stream.of(scope, stream);
    }

    static StreamConfiguration fixed(int segments) {
        return StreamConfiguration.builder()
                .scalingPolicy(ScalingPolicy.fixed(segments))
                .build();
    }

    /**
     * Creates a reader group without bounds or automatic checkpoints. Its readers refresh the group state before each
     * read, so they see a checkpoint immediately.
     */
    ReaderGroup createGroup(String name, String... streamNames) {
        ReaderGroupConfig.ReaderGroupConfigBuilder builder =
                ReaderGroupConfig.builder().disableAutomaticCheckpoints().groupRefreshTimeMillis(1);
        for (String stream : streamNames) {
            builder.stream(scopedStream(stream));
        }
        return createGroup(name, builder.build());
    }

    /**
     * Creates an unbounded reader group with frequent checkpoints, so its readers advance to successor segments
     * automatically.
     */
    ReaderGroup createCheckpointedGroup(String name, String... streamNames) {
        ReaderGroupConfig.ReaderGroupConfigBuilder builder = ReaderGroupConfig.builder()
                .automaticCheckpointIntervalMillis(500)
                .groupRefreshTimeMillis(200);
        for (String stream : streamNames) {
            builder.stream(scopedStream(stream));
        }
        return createGroup(name, builder.build());
    }

    /**
     * Creates a reader group with a multi-threaded internal executor. The client polls for checkpoint completion twice
     * per second, and queued polls run on that executor. With the default single thread, a queued poll deadlocks until
     * it times out.
     */
    ReaderGroup createGroup(String name, ReaderGroupConfig groupConfig) {
        assertThat(groups().createReaderGroup(name, groupConfig)).isTrue();
        ClientFactoryImpl factory = new ClientFactoryImpl(scope, controller(), pool());
        return register(new ReaderGroupManagerImpl(scope, controller(), factory).getReaderGroup(name));
    }

    EventStreamReader<String> reader(String id, String group) {
        return register(
                events().createReader(id, group, STRINGS, ReaderConfig.builder().build()));
    }

    EventStreamWriter<String> writer(String stream) {
        return writer(stream, EventWriterConfig.builder().build());
    }

    EventStreamWriter<String> writer(String stream, EventWriterConfig writerConfig) {
        return writer(stream, STRINGS, writerConfig);
    }

    /**
     * Creates a writer with a custom serializer. All writers are created here so that they can be closed safely while a
     * stream scales.
     */
    <T> EventStreamWriter<T> writer(String stream, Serializer<T> serializer, EventWriterConfig writerConfig) {
        return register(new SafeClosingWriter<>(events().createEventWriter(stream, serializer, writerConfig)));
    }

    /** Creates a transactional writer whose lease does not expire when a busy machine delays its pings. */
    TransactionalEventStreamWriter<String> transactions(String stream) {
        return transactions(stream, Duration.ofMinutes(5));
    }

    /** Creates a transactional writer, which pings its transactions until they complete. */
    TransactionalEventStreamWriter<String> transactions(String stream, Duration lease) {
        return register(events().createTransactionalEventWriter(
                        stream,
                        STRINGS,
                        EventWriterConfig.builder()
                                .transactionTimeoutTime(lease.toMillis())
                                .build()));
    }

    /** Writes events with routing key {@code k} and waits for all acknowledgements. */
    void write(String stream, String... values) {
        try (EventStreamWriter<String> writer = writer(stream)) {
            for (String value : values) {
                writer.writeEvent("k", value).join();
            }
        }
    }

    /** Returns an event of exactly {@code size} bytes, including its 8-byte header. */
    static String sizedEvent(String prefix, int size) {
        return prefix + "x".repeat(size - 8 - prefix.length());
    }

    /** Returns the next event, skipping checkpoints. Fails on timeout. */
    static String next(EventStreamReader<String> reader) {
        return nextRead(reader).getEvent();
    }

    static EventRead<String> nextRead(EventStreamReader<String> reader) {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (System.nanoTime() < deadline) {
            EventRead<String> read = reader.readNextEvent(1000);
            if (read.getEvent() != null) {
                return read;
            }
        }
        return fail("no event received within " + HANG_LIMIT);
    }

    static List<String> next(EventStreamReader<String> reader, int count) {
        List<String> events = new ArrayList<>();
        while (events.size() < count) {
            events.add(next(reader));
        }
        return events;
    }

    /** Asserts that neither an event nor a checkpoint is available. */
    static void assertNothingToRead(EventStreamReader<String> reader) {
        EventRead<String> read = reader.readNextEvent(300);
        assertThat(read.getEvent()).isNull();
        assertThat(read.isCheckpoint()).isFalse();
    }

    /** Asserts that no event is available, ignoring an automatic checkpoint. */
    static void assertNoEvent(EventStreamReader<String> reader) {
        EventRead<String> read = reader.readNextEvent(300);
        assertThat((read.isCheckpoint() ? reader.readNextEvent(300) : read).getEvent())
                .isNull();
    }

    /**
     * Polls the reader until {@code future} completes, asserting that no events arrive. Readers take part in group
     * operations only while polled.
     */
    static <T> T pollUntilDone(EventStreamReader<String> reader, CompletableFuture<T> future) throws Exception {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (!future.isDone() && System.nanoTime() < deadline) {
            assertNothingToRead(reader);
        }
        return future.get(0, TimeUnit.SECONDS);
    }

    /**
     * Returns the remaining events in the reader's segments, which must all be sealed. At the next checkpoint, the
     * reader advances only past segments that it has fully read.
     */
    static List<String> readToEnd(EventStreamReader<String> reader) {
        long deadline = System.nanoTime() + HANG_NANOS;
        List<String> events = new ArrayList<>();
        EventRead<String> read = reader.readNextEvent(100);
        while (read.getEvent() != null || !isAtEnd(read.getPosition())) {
            assertThat(System.nanoTime())
                    .as("waiting for the end of all segments, at %s", read.getPosition())
                    .isLessThan(deadline);
            if (read.getEvent() != null) {
                events.add(read.getEvent());
            }
            read = reader.readNextEvent(100);
        }
        return events;
    }

    private static boolean isAtEnd(Position position) {
        Collection<Long> offsets =
                ((PositionImpl) position).getOwnedSegmentsWithOffsets().values();
        return !offsets.isEmpty() && offsets.stream().allMatch(offset -> offset < 0);
    }

    /** Takes a checkpoint in a single-reader group, asserting that no events arrive in the meantime. */
    Checkpoint checkpoint(ReaderGroup group, EventStreamReader<String> reader, String name) {
        CompletableFuture<Checkpoint> checkpoint = group.initiateCheckpoint(name, executor());
        EventRead<String> read = reader.readNextEvent(10_000);
        assertThat(read.isCheckpoint()).isTrue();
        assertThat(read.getCheckpointName()).isEqualTo(name);
        assertThat(reader.readNextEvent(100).getEvent()).isNull();
        return checkpoint.orTimeout(HANG_SECONDS, TimeUnit.SECONDS).join();
    }

    /** Reads the streams with a new single-reader group, expecting exactly {@code count} events. */
    List<String> readAll(int count, String... streamNames) {
        String group = "all" + COUNTER.incrementAndGet();
        createGroup(group, streamNames);
        EventStreamReader<String> reader = reader("r", group);
        List<String> events = next(reader, count);
        assertNothingToRead(reader);
        reader.close();
        return events;
    }

    @Override
    public void close() {
        AutoCloseable resource = poll();
        while (resource != null) {
            try {
                resource.close();
            } catch (Exception e) {
                // Cleanup failures must not mask the test result.
                System.err.printf(
                        Locale.ROOT,
                        "Failed to close %s: %s%n",
                        resource.getClass().getSimpleName(),
                        e);
            }
            resource = poll();
        }
    }

    private synchronized @Nullable AutoCloseable poll() {
        return opened.poll();
    }
}
