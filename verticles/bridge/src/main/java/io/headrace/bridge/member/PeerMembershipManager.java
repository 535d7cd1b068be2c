/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.client.ConflictException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.GroupReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.ProblemException;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Creates the reader group members of a gateway or bridge. Confined to its event loop. */
public final class PeerMembershipManager {
    /** Identifies a reader in a group. Groups have scoped names, like streams. */
    public record Reader(StreamName group, String name) {}

    // Once an owner has used half of its share, its further members get small buffers, so that it can have many more.
    private static final int SMALL_PENDING_BYTES = 64 << 10;
    private static final int SMALL_BATCH_BYTES = 16 << 10;

    private final HeadraceClient client;
    private final Context context;
    private final LargeEventFetcher largeEvents;
    private final MemoryLimiter state;
    private final Set<MemoryLimiter.Reservation> reservations = new HashSet<>();

    public PeerMembershipManager(
            HeadraceClient client, Context context, LargeEventFetcher largeEvents, MemoryLimiter state) {
        this.state = state;
        this.client = client;
        this.context = context;
        this.largeEvents = largeEvents;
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

    /** Joins the group. The client replaces any member with the same name, on this or another node. */
    public PeerMembership join(
            Reader reader,
            ConsumerOptions options,
            String id,
            MemberPeer peer,
            Function<StreamName, Future<?>> authorizer,
            long permits,
            Runnable endHandler) {
        BudgetOwner owner = peer.owner();
        boolean isAmple = state.hasAmpleCapacity(owner);
        long affordableBytes = Math.max(PeerMembership.MAX_PENDING_BYTES, state.available(owner) / 4);
        long pendingBytes = isAmple ? Math.min(peer.maxPendingBytes(), affordableBytes) : SMALL_PENDING_BYTES;
        int batchBytes = isAmple ? (int) Math.min(peer.batchBytes(), pendingBytes / 4) : SMALL_BATCH_BYTES;
        GroupReader<byte[]> groupReader = group(reader)
                .reader(reader.name, Serializers.bytes())
                .with(options.withMaxPending(peer.maxPendingEvents(), pendingBytes));
        long bufferBytes = pendingBytes + 4L * batchBytes;
        MemoryLimiter.Reservation memory = state.reserve(owner, bufferBytes);
        reservations.add(memory);
        PeerMembership member = new PeerMembership(
                id, reader.group, peer, authorizer, context, largeEvents, options.sessionTimeout(), () -> {
                    reservations.remove(memory);
                    memory.release();
                    endHandler.run();
                });
        ReaderOptions readerOptions = EventFlow.readerOptions(batchBytes)
                .withSegmentListener(segments -> context.runOnContext(
                        nothing -> resize(member, memory, bufferBytes + PeerLimits.tailReaderBytes(segments))));
        member.join(
                groupReader
                        .with(readerOptions)
                        .withAuthorizer(member::authorize)
                        .deliveries(),
                permits);
        return member;
    }

    /** Ends a member whose owner cannot afford the segments that it has acquired. */
    private void resize(PeerMembership member, MemoryLimiter.Reservation memory, long bytes) {
        try {
            if (reservations.contains(memory)) {
                memory.resize(bytes);
            }
        } catch (ProblemException shareUsed) {
            member.onFailure(shareUsed);
        }
    }

    /** Frees the memory of the remaining members, because the timers of their grace periods end with the event loop. */
    public void close() {
        reservations.forEach(MemoryLimiter.Reservation::release);
        reservations.clear();
    }

    private ReaderGroup group(Reader reader) {
        return client.readerGroups(reader.group.scope()).group(reader.group.name());
    }
}
