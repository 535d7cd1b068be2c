/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Administration;
import io.headrace.client.BatchHandler;
import io.headrace.client.ConflictException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventConsumer;
import io.headrace.client.EventHandler;
import io.headrace.client.EventPointer;
import io.headrace.client.EventReader;
import io.headrace.client.EventTransformer;
import io.headrace.client.EventWriter;
import io.headrace.client.FailurePolicy;
import io.headrace.client.GroupEvent;
import io.headrace.client.ProcessingException;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializer;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriterOptions;
import io.headrace.client.admin.StreamTransactions;
import io.headrace.client.internal.EventTracer;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.SubscriberContext;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one consumer or subscription of a {@code GroupReader} as a sequence of sessions. Each session is a
 * {@link GroupSubscription}, and the next one starts if it fails with a transient error. Thread-safe.
 */
public final class GroupConsumer<T> {

    private static final Logger LOG = LoggerFactory.getLogger(GroupConsumer.class);
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Leaves events serialized, so that a failed one can be retried or dead-lettered. */
    static final Serializer<ByteBuffer> RAW = new Serializer<>() {
        @Override
        public byte[] serialize(ByteBuffer event) {
            byte[] bytes = new byte[event.remaining()];
            event.duplicate().get(bytes);
            return bytes;
        }

        @Override
        public ByteBuffer deserialize(ByteBuffer bytes) {
            return bytes;
        }
    };

    /** Creates the API objects for dead letters and output, on the consumer's event loop. */
    public interface Streams {
        Administration administration();

        <E> EventWriter<E> writer(StreamName stream, Serializer<E> events, WriterOptions options);

        <E> EventReader<E> reader(StreamName stream, Serializer<E> events);

        StreamTransactions transactions(StreamName stream);

        /** See {@code GroupReader.withAuthorizer}. */
        Completable authorize(StreamName stream);

        /** Authorizes the stream of a segment. */
        default Completable authorize(String segment) {
            SegmentName name = SegmentName.parse(segment).orElseThrow();
            return authorize(new StreamName(name.scope(), name.stream()));
        }

        /** Reads one event with its metadata. */
        default Single<Event<ByteBuffer>> fetch(EventPointer event, ReaderOptions reading) {
            SegmentName segment = SegmentName.parse(event.segment()).orElseThrow();
            StreamName stream = new StreamName(segment.scope(), segment.stream());
            return Flowable.defer(() -> reader(stream, RAW)
                            .with(reading)
                            .events(new SegmentRange(
                                    stream, segment.id(), event.offset(), event.offset() + event.length())))
                    .firstOrError();
        }
    }

    private final LoopResources resources;
    private final StreamName group;
    private final String name;
    private final Serializer<T> serializer;
    private final ReaderOptions readerOptions;
    private final ConsumerOptions options;
    private final Streams streams;
    private final Consumer<Set<String>> assignmentListener;
    private final SubscriberContext context;
    private final long leaseNanos;

    /** Sessions are numbered consecutively from here, so the consumer can recognize its own previous sessions. */
    private final long firstSession = MemberId.newSession(RANDOM);

    private volatile @Nullable GroupSubscription<?, ?> current;
    private volatile long sessionCount;
    private volatile boolean hasJoined;

    /** Confined to the event loop. */
    private @Nullable EventPointer lastBlockingEvent;

    /** @param group the group's scope and name */
    public GroupConsumer(
            LoopResources resources,
            StreamName group,
            String name,
            Serializer<T> serializer,
            ReaderOptions readerOptions,
            ConsumerOptions options,
            Consumer<Set<String>> assignmentListener,
            Streams streams) {
        this.resources = resources;
        this.group = group;
        this.name = name;
        this.serializer = serializer;
        this.readerOptions = readerOptions;
        this.options = options;
        this.streams = streams;
        this.context = resources.loop().subscriberContext();
        this.assignmentListener = segments -> context.run(() -> ClientLoop.invokeSafely(assignmentListener, segments));
        this.leaseNanos = MemberLease.duration(options.sessionTimeout()).toNanos();
    }

    /** See {@code GroupReader.eventsAndCheckpoints}. */
    public Flowable<GroupEvent<T>> eventsAndCheckpoints() {
        return session(
                new ConsumerState(false, 1, assignmentListener),
                joined -> {},
                serializer,
                (environment, source, id) -> new CheckpointDispatcher<>(environment, source, options.ackTimeout()));
    }

    /** See {@code GroupReader.deliveries}. */
    public Flowable<Delivery<T>> deliveries() {
        ConsumerState state = new ConsumerState(false, 1, assignmentListener);
        return checkDeadLetterStream()
                .andThen(Flowable.<Delivery<T>>defer(() -> deliverySession(state, null))
                        .retry(this::mayRejoin));
    }

    /** See {@code GroupReader.handle}. */
    public EventConsumer handle(EventHandler<T> handler) {
        return handleBatches(1, traced(handler));
    }

    /** See {@code GroupReader.handleBatches}. */
    public EventConsumer handleBatches(int maxEvents, BatchHandler<T> handler) {
        ConsumerState state = new ConsumerState(true, maxEvents, assignmentListener);
        return start(
                state,
                process(
                        state,
                        null,
                        delivery -> new HandlerInvocation<>(delivery, handler, delivery::ack, options.ackTimeout())));
    }

    /** See {@code GroupReader.transform}. */
    public <R> EventConsumer transform(
            StreamName output, Serializer<R> outputSerializer, EventTransformer<T, R> transformer) {
        ConsumerState state = new ConsumerState(true, 1, assignmentListener);
        Completable sessions = streams.administration()
                .configuration(output)
                .flatMapCompletable(settings -> process(state, output, delivery -> {
                    OutputBuffer results = new OutputBuffer(settings.format(), options.maxPendingBytes());
                    return new HandlerInvocation<>(
                            delivery,
                            traced(event -> Flowable.fromPublisher(transformer.transform(event))
                                    .doOnNext(record -> results.add(record, outputSerializer))
                                    .ignoreElements()),
                            () -> results.acknowledge(delivery),
                            options.ackTimeout());
                }));
        return start(state, sessions);
    }

    private EventConsumer start(ConsumerState state, Completable sessions) {
        RunningConsumer consumer = new RunningConsumer(resources.loop(), state, () -> Optional.ofNullable(current));
        consumer.start(
                "Reader " + name + " of reader group " + group,
                checkDeadLetterStream().andThen(sessions));
        return consumer;
    }

    /** Adapts a handler to batches of one event. */
    private BatchHandler<T> traced(EventHandler<T> handler) {
        EventTracer tracer = EventTracer.of(resources);
        return tracer == null
                ? events -> handler.handle(events.get(0))
                : events -> tracer.traceHandler(
                        group.name(), events.get(0), Completable.defer(() -> handler.handle(events.get(0))));
    }

    /** Rejoins outside of the handlers, so that the calls of an expired session are disposed first. */
    private Completable process(
            ConsumerState state, @Nullable StreamName output, Function<PendingDelivery<T>, Completable> invocation) {
        return Flowable.defer(() -> deliverySession(state, output))
                .flatMapCompletable(
                        delivery -> context.allowAwait(invocation.apply(delivery)), false, options.concurrency())
                .retry(cause -> !state.isClosing && mayRejoin(cause));
    }

    /** Verifies the policy's stream, if any, so that a mistake shows at startup instead of at the first failure. */
    private Completable checkDeadLetterStream() {
        if (options.onFailure() instanceof FailurePolicy.SendToDeadLetters policy) {
            return DeadLetterWriter.checkFormat(streams, policy.stream());
        }
        return Completable.complete();
    }

    /** Runs at each join, because a reset can add streams to the group. */
    private void checkNoCycle(GroupState joined, @Nullable StreamName output) {
        if (output != null) {
            checkNotRead(joined, output, "output stream ");
        }
        if (options.onFailure() instanceof FailurePolicy.SendToDeadLetters policy) {
            checkNotRead(joined, policy.stream(), "dead-letter stream ");
        }
    }

    private void checkNotRead(GroupState joined, StreamName stream, String role) {
        if (joined.config().settings().streams().containsKey(stream.toString())) {
            throw new ConflictException(role + stream + " is read by reader group " + group
                    + ", so events would circulate; use another stream");
        }
    }

    /**
     * Detects a subscriber that blocked the event loop, and with it the heartbeats. If that expires the session before the
     * event is committed, the event returns indefinitely. One occurrence may be a pause of the whole process.
     */
    private void checkBlocking(PendingDelivery<T> delivery) {
        long nanos = System.nanoTime() - delivery.deliveredAtNanos;
        if (nanos < leaseNanos || !resources.loop().inLoop()) {
            return;
        }
        EventPointer pointer = delivery.event().pointer();
        String problem = "blocked the event loop and its heartbeats for " + TimeUnit.NANOSECONDS.toMillis(nanos)
                + " ms; move blocking work to another thread, for example with subscribeOn(Schedulers.io())";
        if (pointer.equals(lastBlockingEvent)) {
            throw new ProcessingException(pointer, "again " + problem, null);
        }
        lastBlockingEvent = pointer;
        LOG.warn("Processing event {} {}", pointer, problem);
    }

    private Flowable<PendingDelivery<T>> deliverySession(ConsumerState state, @Nullable StreamName output) {
        DeadLetterWriter deadLetters = new DeadLetterWriter(resources.loop(), streams, group);
        return this.<ByteBuffer, PendingDelivery<T>>session(
                        state,
                        joined -> checkNoCycle(joined, output),
                        RAW,
                        (environment, source, id) -> new DeliveryDispatcher<>(
                                environment,
                                source,
                                serializer,
                                options,
                                state,
                                deadLetters,
                                new ServerReplaySource(resources, streams, group, readerOptions),
                                output == null
                                        ? null
                                        : new OutputCommitter(
                                                environment,
                                                new StreamOutputTransactions(resources, streams, output),
                                                id.session(),
                                                options.commitInterval())))
                .doAfterNext(this::checkBlocking)
                .doFinally(deadLetters::close);
    }

    private <E, I> Flowable<I> session(
            ConsumerState state,
            Consumer<GroupState> joinCheck,
            Serializer<E> events,
            GroupSubscription.DispatcherFactory<E, I> dispatchers) {
        return Flowable.fromPublisher(subscriber -> {
            long count = sessionCount;
            sessionCount = count + 1;
            MemberId id = new MemberId(name, options.sessionTimeout(), firstSession + count);
            GroupSubscription<E, I> subscription = new GroupSubscription<>(
                    resources,
                    group,
                    id,
                    events,
                    readerOptions,
                    options,
                    state,
                    joinCheck,
                    streams::authorize,
                    dispatchers,
                    subscriber);
            GroupSubscription<?, ?> previous = current;
            current = subscription;
            if (previous == null) {
                subscription.join();
            } else {
                subscription.rejoin(previous, this::isOwnSession);
            }
        });
    }

    private boolean isOwnSession(String member) {
        return MemberId.parse(member)
                .filter(id -> Long.compareUnsigned(id.session() - firstSession, sessionCount) < 0)
                .isPresent();
    }

    /** A reader that has never joined fails instead, because its address may be wrong. */
    private boolean mayRejoin(Throwable cause) {
        GroupSubscription<?, ?> failed = current;
        if (failed != null && failed.hasJoined()) {
            hasJoined = true;
        }
        boolean mayRejoin = hasJoined && cause instanceof UnavailableException;
        if (mayRejoin) {
            LOG.warn("Reader {} is rejoining reader group {}: {}", name, group, cause.getMessage());
        }
        return mayRejoin;
    }
}
