/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.monitor;

import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamLag;
import io.headrace.client.StreamName;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupNames;
import io.headrace.server.metrics.Metric;
import io.headrace.server.metrics.MetricSamples;
import io.headrace.server.settings.ServerTiming;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionRouter;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Maybe;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.disposables.Disposable;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically measures reader group lag in the background; a scrape returns the latest result. Each node measures up
 * to {@link #MAX_GROUPS} groups in the scopes it serves, sequentially and through the regular client API. Measuring
 * takes at most 10% of the elapsed time.
 *
 * <p>The monitor also removes members whose sessions have expired. Members do that for each other, but Pravega readers do
 * not, and the last member has nobody to do it.
 */
public final class ReaderGroupLagMonitor implements AutoCloseable {
    /** Maximum number of groups measured per node. */
    static final int MAX_GROUPS = 100;

    private static final Logger LOG = LoggerFactory.getLogger(ReaderGroupLagMonitor.class);

    /** Maximum number of groups whose sessions are watched at a time. The others wait for a later round. */
    private static final int MAX_WATCHED_GROUPS = 16;

    private static final int IDLE_TIME_FACTOR = 9;
    private static final long TIMEOUT_SECONDS = 10;

    /**
     * The lag of one reader group.
     *
     * @param group the name in the form {@code scope/group}
     * @param oldest the arrival time of the oldest unread event; empty if the group has caught up
     * @param stalled see {@link StallDetector}
     */
    private record Lag(String group, long bytes, Optional<Instant> oldest, Duration stalled) {

        static Lag of(String group, Collection<StreamLag> streams, Duration stalled) {
            return new Lag(
                    group,
                    streams.stream().mapToLong(StreamLag::bytes).sum(),
                    streams.stream().flatMap(lag -> lag.oldest().stream()).min(Comparator.naturalOrder()),
                    stalled);
        }

        double secondsBehind(Instant now) {
            return oldest.map(time -> Math.max(0, Duration.between(time, now).toMillis() / 1e3))
                    .orElse(0.0);
        }
    }

    /** @param count the total number of groups, including unmeasured ones */
    private record Measurement(int count, List<Lag> lags, Instant at) {}

    private record MonitoredGroup(ReaderGroup group, StallDetector stalls) {}

    private final PartitionRouter<StreamCommand, StreamReply> streams;
    private final HeadraceClient client;
    private final InstantSource clock;

    /** Reader groups by name. Each caches the group state, so only changes are fetched. */
    private final Map<String, MonitoredGroup> groups = new ConcurrentHashMap<>();

    /** The groups for which a removal of expired members is in progress. */
    private final Set<String> watched = ConcurrentHashMap.newKeySet();

    private final Disposable subscription;
    private volatile Measurement latest = new Measurement(0, List.of(), Instant.EPOCH);

    /** Starts measuring after an initial delay. */
    public ReaderGroupLagMonitor(
            PartitionRouter<StreamCommand, StreamReply> streams, HeadraceClient client, ServerTiming timing) {
        this.streams = streams;
        this.client = client;
        this.clock = timing.clock();
        long intervalMillis = timing.groupCheckInterval().toMillis();
        this.subscription = Single.defer(this::measureAll)
                .delaySubscription(intervalMillis, TimeUnit.MILLISECONDS)
                .flatMap(millis ->
                        Single.timer(Math.max(0, IDLE_TIME_FACTOR * millis - intervalMillis), TimeUnit.MILLISECONDS))
                .repeat()
                .subscribe();
    }

    @Override
    public void close() {
        subscription.dispose();
    }

    public void addTo(MetricSamples samples) {
        Measurement last = latest;
        samples.add(Metric.READER_GROUPS, last.count());
        last.lags().forEach(lag -> {
            samples.add(Metric.READER_GROUP_UNREAD_BYTES, lag.bytes(), lag.group());
            samples.add(Metric.READER_GROUP_LAG_SECONDS, lag.secondsBehind(last.at()), lag.group());
            samples.add(
                    Metric.READER_GROUP_STALLED_SECONDS, (double) lag.stalled().toSeconds(), lag.group());
        });
    }

    /** Measures all groups once and emits the elapsed time in milliseconds. */
    private Single<Long> measureAll() {
        long startNanos = System.nanoTime();
        return Flowable.fromStream(IntStream.range(0, streams.count()).boxed())
                .concatMapMaybe(this::listGroups)
                .toList()
                .flatMapCompletable(this::measure)
                .toSingle(() -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
    }

    /** Lists a partition's reader groups. Completes empty if the partition is remote or moving. */
    private Maybe<ReaderGroupNames> listGroups(int partition) {
        HostedPartition<StreamCommand, StreamReply> local = streams.getLocal(partition);
        return local == null
                ? Maybe.empty()
                : Maybe.create(emitter -> local.submit(new StreamCommand.ListReaderGroups(MAX_GROUPS), new ReplyTo<>() {
                    @Override
                    public void reply(StreamReply reply) {
                        if (reply instanceof ReaderGroupNames names) {
                            emitter.onSuccess(names);
                        } else {
                            emitter.onComplete();
                        }
                    }

                    @Override
                    public void lost(String reason) {
                        emitter.onComplete();
                    }
                }));
    }

    private Completable measure(List<ReaderGroupNames> found) {
        List<String> names = found.stream()
                .flatMap(reply -> reply.names().stream())
                .limit(MAX_GROUPS)
                .toList();
        groups.keySet().retainAll(names);
        int count = found.stream().mapToInt(ReaderGroupNames::count).sum();
        return Flowable.fromIterable(names)
                .concatMapMaybe(this::measureLag)
                .toList()
                .doOnSuccess(lags -> latest = new Measurement(count, lags, clock.instant()))
                .ignoreElement();
    }

    /** Measures one group. Completes empty on failure or timeout. */
    private Maybe<Lag> measureLag(String name) {
        MonitoredGroup monitored = groups.computeIfAbsent(name, this::group);
        ReaderGroup group = monitored.group;
        return group.members()
                .doOnSuccess(members -> removeExpiredMembers(name, group, members))
                .flatMap(members -> group.confirmedCuts()
                        .flatMap(positions -> group.lag().map(lags -> {
                            List<SegmentRange> unread = lags.values().stream()
                                    .flatMap(lag -> lag.unread().stream())
                                    .toList();
                            Duration stalled =
                                    monitored.stalls.observe(!members.isEmpty(), unread, positions, System.nanoTime());
                            return Lag.of(name, lags.values(), stalled);
                        })))
                .timeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .toMaybe()
                .onErrorComplete();
    }

    /** Runs beside the measurements, because confirming an expiry takes half of the member's session timeout. */
    private void removeExpiredMembers(String name, ReaderGroup group, List<ReaderGroup.Member> members) {
        boolean hasSessions =
                members.stream().anyMatch(member -> member.session().isPresent());
        if (hasSessions && watched.size() < MAX_WATCHED_GROUPS && watched.add(name)) {
            var unused = group.removeExpiredReaders()
                    .doFinally(() -> watched.remove(name))
                    .subscribe(
                            removed -> removed.forEach(reader -> LOG.info(
                                    "Removed reader {} from reader group {} because its session expired",
                                    reader,
                                    name)),
                            cause -> LOG.debug("Could not check the sessions of reader group {}", name, cause));
        }
    }

    private MonitoredGroup group(String name) {
        StreamName parts = StreamName.of(name);
        return new MonitoredGroup(client.readerGroups(parts.scope()).group(parts.name()), new StallDetector());
    }
}
