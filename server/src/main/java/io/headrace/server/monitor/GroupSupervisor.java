/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.monitor;

import io.headrace.bridge.StateNotification;
import io.headrace.bridge.flow.EventFlow;
import io.headrace.client.DeadLetter;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamName;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.client.admin.StreamLag;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupNames;
import io.headrace.server.metrics.MetricSamples;
import io.headrace.server.settings.ServerTiming;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionRouter;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Maybe;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.disposables.Disposable;
import io.vertx.core.eventbus.EventBus;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Visits all reader groups in the scopes that this node serves, one at a time and through the regular client API. It removes
 * expired members, publishes changes on the event bus, and collects the {@link GroupMeasurements}.
 *
 * <p>Members expire each other sooner, but Pravega readers do not, and neither can the last member. Visits run on varying
 * threads, but never concurrently.
 */
public final class GroupSupervisor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GroupSupervisor.class);
    private static final int PAGE_SIZE = 100;

    /** Further groups fetch their whole state at each visit. */
    private static final int MAX_CACHED_STATES = 1_000;

    /** Further groups wait for a later round. */
    private static final int MAX_CONCURRENT_REMOVALS = 256;

    /** Limits the supervisor's share of the CPU. */
    private static final long PAUSE_MILLIS_PER_GROUP = 20;

    private static final long TIMEOUT_SECONDS = 10;

    /** What carries over from one visit of a group to the next. */
    private static final class Visit {
        final StallDetector stalls = new StallDetector();

        @Nullable
        ReaderGroup cached;

        int publishedHash;
    }

    private final PartitionRouter<StreamCommand, StreamReply> streams;
    private final HeadraceClient client;
    private final EventBus eventBus;
    private final InstantSource clock;
    private final Set<String> removals = ConcurrentHashMap.newKeySet();
    private final Disposable rounds;

    private Map<String, Visit> visits = Map.of();
    private volatile GroupMeasurements latest = new GroupMeasurements();

    /** Starts the first round after one check interval. */
    public GroupSupervisor(
            PartitionRouter<StreamCommand, StreamReply> streams,
            HeadraceClient client,
            EventBus eventBus,
            ServerTiming timing) {
        this.streams = streams;
        this.client = client;
        this.eventBus = eventBus;
        this.clock = timing.clock();
        long intervalMillis = timing.groupCheckInterval().toMillis();
        this.rounds = Completable.defer(() -> Completable.timer(
                        Math.max(intervalMillis, PAUSE_MILLIS_PER_GROUP * visits.size()), TimeUnit.MILLISECONDS))
                .andThen(Completable.defer(this::visitAll))
                .repeat()
                .subscribe();
    }

    @Override
    public void close() {
        rounds.dispose();
    }

    /** Adds the results of the last complete round. Thread-safe. */
    public void addTo(MetricSamples samples) {
        latest.addTo(samples);
    }

    private Completable visitAll() {
        Map<String, Visit> next = new HashMap<>();
        GroupMeasurements measurements = new GroupMeasurements();
        return Flowable.range(0, streams.count())
                .concatMap(this::groupsOf, 1)
                .concatMapCompletable(name -> {
                    Visit visit = Objects.requireNonNullElseGet(visits.get(name), Visit::new);
                    ReaderGroup group = Objects.requireNonNullElseGet(visit.cached, () -> handleOf(name));
                    visit.cached = next.size() < MAX_CACHED_STATES ? group : null;
                    next.put(name, visit);
                    measurements.countGroup();
                    return visit(name, group, visit, measurements);
                })
                .doOnComplete(() -> {
                    visits = next;
                    latest = measurements;
                })
                .doOnError(cause -> LOG.warn("Could not check the reader groups", cause))
                .onErrorComplete();
    }

    private ReaderGroup handleOf(String name) {
        StreamName parts = StreamName.of(name);
        return client.readerGroups(parts.scope()).group(parts.name());
    }

    private Flowable<String> groupsOf(int partition) {
        AtomicReference<String> last = new AtomicReference<>("");
        return Single.defer(() -> page(partition, Objects.requireNonNull(last.get())))
                .doOnSuccess(names -> names.forEach(last::set))
                .repeat()
                .takeUntil(names -> names.size() < PAGE_SIZE)
                .concatMapIterable(names -> names, 1);
    }

    /** The page is empty if the partition is remote or moving. */
    private Single<List<String>> page(int partition, String after) {
        HostedPartition<StreamCommand, StreamReply> local = streams.getLocal(partition);
        if (local == null) {
            return Single.just(List.of());
        }
        return Single.create(emitter ->
                local.submit(new StreamCommand.ListReaderGroups(after, PAGE_SIZE), new ReplyTo<>() {
                    @Override
                    public void reply(StreamReply reply) {
                        emitter.onSuccess(reply instanceof ReaderGroupNames page ? page.names() : List.of());
                    }

                    @Override
                    public void lost(String reason) {
                        emitter.onSuccess(List.of());
                    }
                }));
    }

    private Completable visit(String name, ReaderGroup group, Visit visit, GroupMeasurements measurements) {
        return limited(group.describe())
                .flatMapCompletable(description -> {
                    removeExpiredMembers(name, group, description);
                    publishChanges(name, description, visit);
                    return limited(group.lag())
                            .doOnSuccess(lags -> measurements.addLag(
                                    name, lags.values(), stall(visit, description, lags.values()), clock.instant()))
                            .flatMapCompletable(lags -> countDeadLetters(description, measurements));
                })
                .doOnError(cause -> LOG.debug("Could not check reader group {}", name, cause))
                .onErrorComplete();
    }

    private static <T> Single<T> limited(Single<T> request) {
        return request.timeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private static Duration stall(Visit visit, ReaderGroupDescription group, Collection<StreamLag> lags) {
        List<SegmentRange> unread =
                lags.stream().flatMap(lag -> lag.unread().stream()).toList();
        return visit.stalls.observe(!group.members().isEmpty(), unread, group.confirmedCuts(), System.nanoTime());
    }

    private void publishChanges(String name, ReaderGroupDescription group, Visit visit) {
        int hash = List.of(group.id(), group.assignments(), group.lastCheckpoint())
                .toString()
                .hashCode();
        if (hash != visit.publishedHash) {
            visit.publishedHash = hash;
            StateNotification.ofGroup(StreamName.of(name), group)
                    .forEach(notification -> notification.publish(eventBus));
        }
    }

    private Completable countDeadLetters(ReaderGroupDescription group, GroupMeasurements measurements) {
        return Maybe.fromOptional(group.deadLetterStream().filter(measurements::lacksDeadLetters))
                .flatMapSingle(stream -> limited(client.deadLetters(stream)
                                .pending(EventFlow.DEFAULT_READER_OPTIONS)
                                .take(GroupMeasurements.MAX_DEAD_LETTERS)
                                .filter(GroupSupervisor::mayBeDeadLetter)
                                .count())
                        .doOnSuccess(count -> measurements.addDeadLetters(stream, count)))
                .ignoreElement();
    }

    /** A member can name any stream. The headers of a large event are not fetched. */
    private static boolean mayBeDeadLetter(Event<?> event) {
        return !(event.hasValue() || event.isTombstone())
                || DeadLetter.of(event).isPresent();
    }

    /** Runs beside the visits, because confirming an expiry takes half of the member's session timeout. */
    private void removeExpiredMembers(String name, ReaderGroup group, ReaderGroupDescription description) {
        boolean hasSuspects = description.members().stream()
                .flatMap(member -> member.session().stream())
                .anyMatch(GroupSupervisor::isSuspect);
        if (hasSuspects && removals.size() < MAX_CONCURRENT_REMOVALS && removals.add(name)) {
            var unused = group.removeExpiredReaders()
                    .doFinally(() -> removals.remove(name))
                    .subscribe(
                            removed -> removed.forEach(reader -> LOG.info(
                                    "Removed reader {} from reader group {} because its session expired",
                                    reader,
                                    name)),
                            cause -> LOG.debug("Could not check the sessions of reader group {}", name, cause));
        }
    }

    private static boolean isSuspect(ReaderGroupDescription.Session session) {
        return session.lastHeartbeat()
                .map(time -> Duration.between(time, Instant.now()).abs().multipliedBy(2))
                .filter(age -> age.compareTo(session.timeout()) < 0)
                .isEmpty();
    }
}
