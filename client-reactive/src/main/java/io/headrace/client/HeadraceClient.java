/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.admin.DeadLetterStream;
import io.headrace.client.admin.StreamTransactions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.headrace.client.spi.SegmentReader;
import io.reactivex.rxjava3.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.URI;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The entry point of the client API. Connects to a server or cluster and creates writers, readers and other API
 * objects. These share the client's connections and event loops. Vert.x applications use {@link #create}, typically
 * once per verticle. Other applications use {@link #connect} and need only one instance. Thread-safe.
 */
public final class HeadraceClient implements AutoCloseable {
    private static final long CLOSE_TIMEOUT_SECONDS = 35;
    private static final long IDLE_WRITER_BYTES = 4 << 20;

    private final ClientLoopGroup loops;
    private final List<LoopResources> resources;
    private final AtomicInteger next = new AtomicInteger();

    private HeadraceClient(ClientLoopGroup loops, ClientOptions options) {
        this.loops = loops;
        try {
            this.resources = loops.callDetached(() -> LoopResources.createAll(loops, options));
        } catch (RuntimeException e) {
            var unused = loops.close();
            throw e;
        }
    }

    /**
     * Creates a client with default options and its own threads. Connections are opened on demand, so this method
     * neither blocks nor fails if the server is unavailable.
     *
     * @param controller the controller address, {@code tcp://host:port} or {@code tls://host:port}
     * @throws IllegalArgumentException if the address is malformed
     */
    public static HeadraceClient connect(URI controller) {
        return connect(ClientOptions.of(controller));
    }

    /** Creates a client with the given options and its own threads. Connections are opened on demand. */
    public static HeadraceClient connect(ClientOptions options) {
        return new HeadraceClient(ClientLoopGroup.start(options.loops()), options);
    }

    /**
     * Creates a client that runs on {@code vertx}. It starts no threads and never closes {@code vertx}. Connections are
     * opened on demand.
     *
     * <p>Results and events are signalled on the Vert.x context on which the subscriber subscribed, whether that is an
     * event loop, worker or duplicated context. A subscriber must therefore not block its context while waiting for a
     * result, not even in a worker verticle. Subscribers without a context are signalled on an event loop.
     *
     * <p>A client that is created in a verticle runs on that verticle's event loop. It is closed when the verticle is
     * undeployed, after {@code stop}, and undeployment waits for the {@link #shutdown}. Any other client is closed with
     * {@code vertx}.
     *
     * @throws IllegalArgumentException if the client certificate cannot be loaded
     */
    public static HeadraceClient create(Vertx vertx, ClientOptions options) {
        ClientLoopGroup loops = ClientLoopGroup.on(vertx, options.loops());
        HeadraceClient client = new HeadraceClient(loops, options);
        loops.closeWithCaller();
        return client;
    }

    /** Returns the API for managing scopes, streams and key-value tables. */
    public Administration administration() {
        return new Administration(nextResources());
    }

    /** Creates an event writer with default options. The writer connects on the first write. */
    public <T> EventWriter<T> writer(StreamName stream, Serializer<T> serializer) {
        return writer(stream, serializer, WriterOptions.defaults());
    }

    /** Creates an event writer with the given options. */
    public <T> EventWriter<T> writer(StreamName stream, Serializer<T> serializer, WriterOptions options) {
        return new EventWriter<>(nextResources(), stream, serializer, options);
    }

    /** Creates a store for many small streams, with default options and 4 MiB for idle writers. */
    public <T> EventStore<T> eventStore(Serializer<T> serializer) {
        return eventStore(serializer, WriterOptions.defaults(), IDLE_WRITER_BYTES);
    }

    /**
     * Creates a store for many small streams.
     *
     * @param options the options of each stream's writer
     * @param idleWriterBytes the heap for the writers of recently used streams, each of which takes about 3 KB
     */
    public <T> EventStore<T> eventStore(Serializer<T> serializer, WriterOptions options, long idleWriterBytes) {
        WriterCache<T> writers = new WriterCache<>(this::nextResources, serializer, options, idleWriterBytes);
        return new EventStore<>(this, serializer, writers, options.creator().orElse(null));
    }

    /** Returns the API for managing a stream's transactions, including those started by other clients. */
    public StreamTransactions transactions(StreamName stream) {
        return new DefaultStreamTransactions(nextResources(), stream);
    }

    /**
     * Creates an idempotent writer. The application assigns sequence numbers, and each number is stored only once, even
     * if the event is resent after an application restart.
     *
     * @param producer the stable producer name within the stream; may contain letters, digits, dots, hyphens and inner underscores.
     *     The stream keeps its number indefinitely. A leading underscore makes it ephemeral: such a name must not be used
     *     more than 14 days after its first use, because duplicates may then go undetected. Its writers open faster, but need not
     *     fence each other, so they must all give the same number to the same event
     * @throws IllegalArgumentException if the producer name is invalid
     */
    public <T> NumberedWriter<T> numberedWriter(
            StreamName stream, String producer, Serializer<T> serializer, WriterOptions options) {
        return new NumberedWriter<>(nextResources(), stream, producer, serializer, options);
    }

    /**
     * Creates a reader for an entire stream, starting at the oldest retained data. Use {@link EventReader#from} and
     * {@link EventReader#until} to restrict the range.
     */
    public <T> EventReader<T> reader(StreamName stream, Serializer<T> serializer) {
        return new EventReader<>(
                this::nextResources, stream, serializer, ReaderOptions.defaults(), ReadFrom.earliest(), null);
    }

    /** Creates a reader for manually assigned segments, which may belong to different streams. */
    public <T> SegmentReader<T> segmentReader(Serializer<T> serializer, ReaderOptions options) {
        return new DefaultSegmentReader<>(nextResources(), serializer, options);
    }

    /** Creates a byte stream writer with default options. The stream must have exactly one segment. */
    public ByteStreamWriter byteWriter(StreamName stream) {
        return byteWriter(stream, WriterOptions.defaults());
    }

    /** Creates a byte stream writer with the given options. The stream must have exactly one segment. */
    public ByteStreamWriter byteWriter(StreamName stream, WriterOptions options) {
        return new ByteStreamWriter(nextResources(), stream, options);
    }

    /** Creates a byte stream reader. The stream must have exactly one segment. */
    public ByteStreamReader byteReader(StreamName stream) {
        return new ByteStreamReader(this::nextResources, stream);
    }

    /**
     * Returns a handle to a key-value table. Its operations fail with {@link NotFoundException} if the table does not
     * exist.
     */
    public <K, V> KeyValueTable<K, V> table(TableName table, TableKeySerializer<K> keys, Serializer<V> values) {
        return new KeyValueTable<>(nextResources(), table, keys, values);
    }

    /** Returns a handle for conditional writes to a single-segment stream. */
    public <T> RevisionedStream<T> revisionedStream(StreamName stream, Serializer<T> serializer) {
        return new RevisionedStream<>(nextResources(), stream, serializer);
    }

    /**
     * Creates a synchronizer that shares state between processes through a single-segment stream. The stream must not
     * be written to in any other way.
     */
    public <S, U> StateSynchronizer<S, U> synchronizer(StreamName stream, StateModel<S, U> model) {
        return new StateSynchronizer<>(nextResources(), stream, model);
    }

    /** Returns the API for managing the reader groups in a scope. */
    public ReaderGroups readerGroups(String scope) {
        return new ReaderGroups(this::nextResources, scope);
    }

    /** Returns a handle for listing and replaying the dead letters in a stream, without contacting the server. */
    public DeadLetterStream deadLetters(StreamName stream) {
        return new DefaultDeadLetterStream(nextResources(), stream);
    }

    /** Selects the event loop for a new object, round-robin. */
    private LoopResources nextResources() {
        return resources.get(Math.floorMod(next.getAndIncrement(), resources.size()));
    }

    /**
     * Closes this client and all objects created from it. In-flight operations fail but may still have taken effect.
     * First, consumers {@linkplain EventConsumer#close finish their calls}, and group readers leave their groups, which
     * can take three more seconds.
     */
    public Completable shutdown() {
        return loops.all()
                .get(0)
                .createCompletable(done -> loops.close().onComplete(ended -> done.onComplete(), done::tryOnError));
    }

    /**
     * Performs a {@link #shutdown} and blocks for up to 35 seconds until it completes. On any Vert.x event loop, only
     * starts the shutdown and does not block.
     */
    @Override
    public void close() {
        Future<Void> ended = loops.close();
        if (!Context.isOnEventLoopThread()) {
            var unused = Completable.fromCompletionStage(ended.toCompletionStage())
                    .onErrorComplete()
                    .blockingAwait(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
    }
}
