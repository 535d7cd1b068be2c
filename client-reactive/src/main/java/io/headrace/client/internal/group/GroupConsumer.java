/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Administration;
import io.headrace.client.ConflictException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Delivery;
import io.headrace.client.EventHandler;
import io.headrace.client.EventPointer;
import io.headrace.client.EventReader;
import io.headrace.client.EventTransformer;
import io.headrace.client.EventWriter;
import io.headrace.client.FailurePolicy;
import io.headrace.client.GroupEvent;
import io.headrace.client.ProcessingException;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializer;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamTransactions;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.EventTracer;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.GroupCalls;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one subscription to a {@code GroupReader} as a sequence of sessions. Each session is a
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
    }

    private final LoopResources resources;
    private final StreamName group;
    private final String name;
    private final Serializer<T> serializer;
    private final ReaderOptions readerOptions;
    private final ConsumerOptions options;
    private final Streams streams;
    private final long leaseNanos;

    /** Sessions are numbered consecutively from here, so the consumer can recognize its own previous sessions. */
    private final long firstSession = RANDOM.nextLong();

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
            Streams streams) {
        this.resources = resources;
        this.group = group;
        this.name = name;
        this.serializer = serializer;
        this.readerOptions = readerOptions;
        this.options = options;
        this.streams = streams;
        this.leaseNanos = SessionMonitor.lease(options.sessionTimeout()).toNanos();
    }

    /** See {@code GroupReader.eventsAndCheckpoints}. */
    public Flowable<GroupEvent<T>> eventsAndCheckpoints() {
        return session(
                serializer,
                (environment, source, id) -> new CheckpointDispatcher<>(environment, source, options.ackTimeout()));
    }

    /** See {@code GroupReader.deliveries}. */
    public Flowable<Delivery<T>> deliveries() {
        return checkDeadLetterStream()
                .andThen(Flowable.<Delivery<T>>defer(() -> deliverySession(false, null))
                        .retry(this::mayRejoin));
    }

    /** See {@code GroupReader.handle}. */
    public Completable handle(EventHandler<T> handler) {
        EventHandler<T> traced = traced(handler);
        return process(
                null, delivery -> new HandlerInvocation<>(delivery, traced, delivery::ack, options.ackTimeout()));
    }

    /** See {@code GroupReader.transform}. */
    public <R> Completable transform(
            StreamName output, Serializer<R> outputSerializer, EventTransformer<T, R> transformer) {
        Single<StreamConfiguration> checked = checkNotRead(output, "output stream " + output)
                .andThen(streams.administration().configuration(output));
        return checked.flatMapCompletable(settings -> process(output, delivery -> {
            OutputBuffer results = new OutputBuffer(settings.format(), options.maxPendingBytes());
            return new HandlerInvocation<>(
                    delivery,
                    traced(event -> Flowable.fromPublisher(transformer.transform(event))
                            .doOnNext(record -> results.add(record, outputSerializer))
                            .ignoreElements()),
                    () -> results.acknowledge(delivery),
                    options.ackTimeout());
        }));
    }

    private EventHandler<T> traced(EventHandler<T> handler) {
        EventTracer tracer = EventTracer.of(resources);
        return tracer == null
                ? handler
                : event -> tracer.traceHandler(group.name(), event, Completable.defer(() -> handler.handle(event)));
    }

    /** Rejoins outside of the handlers, so that the calls of an expired session are disposed first. */
    private Completable process(@Nullable StreamName output, Function<PendingDelivery<T>, Completable> invocation) {
        Completable handling = Flowable.defer(() -> deliverySession(true, output))
                .flatMapCompletable(invocation::apply, false, options.concurrency())
                .retry(this::mayRejoin);
        // The last handler may complete on any thread.
        return resources.loop().onSubscriberContext(checkDeadLetterStream().andThen(handling));
    }

    /** Verifies the policy's stream, if any, so that a mistake shows at startup instead of at the first failure. */
    private Completable checkDeadLetterStream() {
        if (options.onFailure() instanceof FailurePolicy.SendToDeadLetters policy) {
            return DeadLetterWriter.checkFormat(streams, policy.stream())
                    .andThen(checkNotRead(policy.stream(), "dead-letter stream " + policy.stream()));
        }
        return Completable.complete();
    }

    private Completable checkNotRead(StreamName stream, String subject) {
        return resources.loop().completable(() -> new GroupCalls(resources.controller())
                .get(group.scope(), group.name())
                .compose(config -> config.settings().streams().containsKey(stream.toString())
                        ? Future.failedFuture(new ConflictException(subject + " is read by reader group " + group
                                + ", so events would circulate; use another stream"))
                        : Future.succeededFuture()));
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

    private Flowable<PendingDelivery<T>> deliverySession(boolean isOrdered, @Nullable StreamName output) {
        DeadLetterWriter deadLetters = new DeadLetterWriter(resources.loop(), streams, group);
        return this.<ByteBuffer, PendingDelivery<T>>session(
                        RAW,
                        (environment, source, id) -> new DeliveryDispatcher<>(
                                environment,
                                source,
                                serializer,
                                options,
                                isOrdered,
                                deadLetters,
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

    private <E, I> Flowable<I> session(Serializer<E> events, GroupSubscription.DispatcherFactory<E, I> dispatchers) {
        return Flowable.fromPublisher(subscriber -> {
            long count = sessionCount;
            sessionCount = count + 1;
            MemberId id = new MemberId(name, options.sessionTimeout(), firstSession + count);
            GroupSubscription<E, I> subscription = new GroupSubscription<>(
                    resources, group, id, events, readerOptions, options, dispatchers, subscriber);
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
