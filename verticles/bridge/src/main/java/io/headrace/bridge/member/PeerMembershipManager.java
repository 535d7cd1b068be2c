/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.ContextLoop;
import io.headrace.bridge.flow.FeedLoop;
import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.client.ConflictException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.ProblemException;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/** Runs the connected workers of a gateway or bridge. Confined to its event loop. */
public final class PeerMembershipManager {
    /** Identifies a reader in a group. Groups have scoped names, like streams. */
    public record Reader(StreamName group, String name) {}

    /** Once an owner has used half of its share, its further workers get small batches, so that it can have many more. */
    private static final int SMALL_BATCH_BYTES = 16 << 10;

    /** How long workers get to answer their deliveries when this gateway or bridge stops. Shorter than the wait of their pools. */
    private static final long DRAIN_MILLIS = 1_500;

    private static final long DRAIN_CHECK_MILLIS = 20;

    private final HeadraceClient client;
    private final Context context;
    private final FeedLoop loop;
    private final LargeEventFetcher largeEvents;
    private final MemoryLimiter state;
    private final WorkerRouter router;
    private final Set<PeerMembership> members = new LinkedHashSet<>();
    private boolean isTicking;
    private boolean isDraining;

    public PeerMembershipManager(
            HeadraceClient client,
            Context context,
            LargeEventFetcher largeEvents,
            MemoryLimiter state,
            WorkerRouter router) {
        this.state = state;
        this.client = client;
        this.context = context;
        this.loop = new ContextLoop(context);
        this.largeEvents = largeEvents;
        this.router = router;
    }

    /**
     * Prepares a group for joining. Always makes a controller round trip, which limits how fast a peer can join and
     * leave repeatedly.
     *
     * @param streams the streams to create the group with if it does not exist
     * @param startsAtTail whether a new group skips the existing events
     */
    public Future<Void> prepare(Reader reader, List<StreamName> streams, boolean startsAtTail) {
        Completable created = streams.isEmpty()
                ? group(reader).configuration().ignoreElement()
                : configure(streams, startsAtTail).flatMapCompletable(desired -> createGroup(reader, desired));
        return RxFutureAdapter.toFuture(context, created.toSingleDefault(true)).mapEmpty();
    }

    private Single<ReaderGroupConfiguration> configure(List<StreamName> streams, boolean startsAtTail) {
        ReaderGroupConfiguration fromHead = ReaderGroupConfiguration.of(streams.toArray(StreamName[]::new));
        return startsAtTail
                ? Flowable.fromIterable(streams)
                        .concatMapSingle(client.administration()::tail)
                        .toMap(StreamCut::stream)
                        .map(fromHead::from)
                : Single.just(fromHead);
    }

    /** Creates the group. Accepts an existing group with the same streams, regardless of its other settings. */
    private Completable createGroup(Reader reader, ReaderGroupConfiguration desired) {
        return client.readerGroups(reader.group.scope())
                .create(reader.group.name(), desired)
                .ignoreElement()
                .onErrorResumeNext(cause -> cause instanceof ConflictException
                        ? group(reader)
                                .configuration()
                                .flatMapCompletable(existing -> existing.streams()
                                                .keySet()
                                                .equals(desired.streams().keySet())
                                        ? Completable.complete()
                                        : Completable.error(cause))
                        : Completable.error(cause));
    }

    /** Returns the streams that a group reads, as {@code scope/name}. */
    public Future<Set<String>> streamsOf(StreamName group) {
        return RxFutureAdapter.toFuture(
                context,
                client.readerGroups(group.scope())
                        .group(group.name())
                        .configuration()
                        .map(settings -> settings.streams().keySet()));
    }

    /**
     * Adds a worker to its pool, where it replaces any worker with the same name.
     *
     * @param id the peer's ID for the membership
     * @param authorizer throws {@link ProblemException} if the peer may not read a stream
     * @param endHandler called once when the membership ends
     * @throws ProblemException if the peer's owner has used its share of the memory
     */
    public PeerMembership join(
            Reader reader,
            ConsumerOptions options,
            String id,
            MemberPeer peer,
            Consumer<StreamName> authorizer,
            long permits,
            Runnable endHandler) {
        BudgetOwner owner = peer.owner();
        int batchBytes = state.hasAmpleCapacity(owner) ? peer.batchBytes() : SMALL_BATCH_BYTES;
        MemoryLimiter.Reservation memory = state.reserve(owner, PeerLimits.SUBSCRIPTION_BYTES + batchBytes);
        PoolKey pool = PoolKey.of(reader.group, owner, options);
        PeerMembership member = new PeerMembership(
                id,
                pool.group(),
                peer,
                authorizer,
                largeEvents,
                batchBytes,
                worker -> new PoolConnection(
                        loop,
                        router,
                        pool,
                        owner,
                        UUID.randomUUID().toString(),
                        reader.name,
                        options.ackTimeout(),
                        worker));
        members.add(member);
        member.start(options.sessionTimeout(), permits, () -> {
            members.remove(member);
            memory.release();
            endHandler.run();
        });
        if (isDraining) {
            member.drain();
        }
        if (!isTicking) {
            scheduleTick();
        }
        return member;
    }

    private void scheduleTick() {
        isTicking = !members.isEmpty();
        if (isTicking) {
            loop.schedule(PoolConnection.TICK_MILLIS, () -> {
                scheduleTick();
                WorkerRouter.Nodes nodes = router.nodes();
                List.copyOf(members).forEach(member -> member.tick(nodes));
            });
        }
    }

    /** Stops all deliveries. Completes once the workers have answered the earlier ones, or after a short time. */
    public Future<Void> drain() {
        isDraining = true;
        List.copyOf(members).forEach(PeerMembership::drain);
        return Future.future(drained -> awaitAnswers(loop.nowMillis() + DRAIN_MILLIS, drained));
    }

    private void awaitAnswers(long deadlineMillis, Promise<Void> drained) {
        if (loop.nowMillis() < deadlineMillis && members.stream().anyMatch(PeerMembership::hasUnansweredEvents)) {
            loop.schedule(DRAIN_CHECK_MILLIS, () -> awaitAnswers(deadlineMillis, drained));
        } else {
            drained.complete();
        }
    }

    private ReaderGroup group(Reader reader) {
        return client.readerGroups(reader.group.scope()).group(reader.group.name());
    }
}
