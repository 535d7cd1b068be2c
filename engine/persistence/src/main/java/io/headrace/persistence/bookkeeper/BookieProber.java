/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.persistence.bookkeeper.BookieStatus.State;
import io.headrace.persistence.bookkeeper.patch.BookieDisconnector;
import io.headrace.persistence.bookkeeper.patch.BookieWriteInterceptor;
import io.headrace.platform.DaemonThreads;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.net.BookieSocketAddress;
import org.apache.bookkeeper.proto.BookieAddressResolver;
import org.apache.bookkeeper.proto.BookieClient;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes all registered bookies and publishes the resulting {@link BookieView}. A probe is BookKeeper's "force ledger"
 * request, which takes the path of a write, including the journal sync, but stores nothing. Probes continue during a
 * quarantine, so it ends when the bookie has recovered.
 *
 * <p>Runs on a dedicated thread, because connecting and disconnecting can block. Queries are thread-safe and do not block.
 */
public final class BookieProber {
    private static final Logger LOG = LoggerFactory.getLogger(BookieProber.class);
    private static final int MIN_INTERVAL_TICKS = 2;

    /** Lengthens the interval in large clusters. */
    private static final int MAX_PROBES_PER_TICK = 10;

    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("bookie-prober"));
    private final BookKeeper client;
    private final BookieClient connections;
    private final int ensembleSize;
    private final Map<BookieId, BookieHealthTracker> trackers = new ConcurrentHashMap<>();
    private volatile Set<BookieId> readOnly = Set.of();
    private volatile BookieView view = BookieView.UNKNOWN;
    private volatile List<BookieStatus> statuses = List.of();
    private volatile boolean canWrite = true;
    private volatile Predicate<String> isLostHost = host -> false;
    private volatile Runnable recoveryListener = () -> {};

    BookieProber(BookKeeper client, int ensembleSize) {
        this.client = client;
        this.connections = client.getClientCtx().getBookieClient();
        this.ensembleSize = ensembleSize;
    }

    void start() {
        BookieWriteInterceptor.install(client, this::isQuarantined, this::onWriteCompleted);
        var unusedWatch = client.getMetadataClientDriver()
                .getRegistrationClient()
                .watchReadOnlyBookies(bookies -> readOnly = Set.copyOf(bookies.getValue()));
        var unused =
                executor.scheduleWithFixedDelay(this::tick, 0, BookieHealthTracker.TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Shares the node's knowledge of lost machines, so that writes leave their bookies without waiting for further probes.
     *
     * @param isLost tests an advertised host name or address; must not block
     */
    public void setLostHosts(Predicate<String> isLost) {
        isLostHost = isLost;
    }

    /** Sets the task that runs when a bookie has joined or recovered. */
    void setRecoveryListener(Runnable listener) {
        recoveryListener = listener;
    }

    /** Returns the status of each registered bookie, sorted by ID. */
    public List<BookieStatus> statuses() {
        return statuses;
    }

    /** Returns false if too few writable bookies respond to form an ensemble. */
    public boolean canWrite() {
        return canWrite;
    }

    BookieView view() {
        return view;
    }

    /** Suspends a quarantine as soon as a needed replacement fails, because a slow write is better than a failed log. */
    boolean isQuarantined(BookieId bookie) {
        return view.isQuarantined(bookie, other -> {
            BookieHealthTracker tracker = trackers.get(other);
            return tracker != null && !tracker.hasLastRequestFailed();
        });
    }

    void onWriteCompleted(BookieId bookie, int code) {
        BookieHealthTracker tracker = trackers.get(bookie);
        if (tracker != null && code != BKException.Code.LedgerFencedException) {
            tracker.onWriteCompleted(code == BKException.Code.OK);
        }
    }

    private void tick() {
        try {
            BookieView previous = view;
            updateView();
            if (trackers.keySet().stream()
                    .anyMatch(bookie -> isHealthy(bookie, view) && !isHealthy(bookie, previous))) {
                recoveryListener.run();
            }
            trackers.forEach((bookie, tracker) -> {
                // Disconnecting fails the writes in flight, which moves them to another bookie.
                if (tracker.isReconnectDue() || (isAbandoned(bookie, view) && !isAbandoned(bookie, previous))) {
                    BookieDisconnector.disconnect(connections, bookie);
                } else if (tracker.tryStartProbe(Math.max(MIN_INTERVAL_TICKS, trackers.size() / MAX_PROBES_PER_TICK))) {
                    probe(bookie, tracker);
                }
            });
        } catch (RuntimeException e) {
            // An uncaught exception would cancel the timer.
            if (!executor.isShutdown()) {
                LOG.warn("Failed to probe the bookies, will retry", e);
            }
        }
    }

    private static boolean isHealthy(BookieId bookie, BookieView view) {
        return view.running().contains(bookie) && !view.suspects().containsKey(bookie);
    }

    private static boolean isAbandoned(BookieId bookie, BookieView view) {
        return view.suspects().get(bookie) == State.UNRESPONSIVE && view.isQuarantined(bookie);
    }

    private void updateView() {
        BookiePlacementPolicy placement = BookiePlacementPolicy.of(client);
        Map<BookieId, String> racks = placement.writableRacks();
        Set<BookieId> running = new HashSet<>(racks.keySet());
        running.addAll(readOnly);
        trackers.keySet().retainAll(running);
        long typicalMillis = medianLatency();
        Map<BookieId, State> suspects = new HashMap<>();
        List<BookieStatus> current = new ArrayList<>();
        for (BookieId bookie : running) {
            BookieStatus status = advance(bookie, typicalMillis);
            current.add(status);
            if (status.state() != State.HEALTHY) {
                suspects.put(bookie, status.state());
            }
        }
        statuses =
                current.stream().sorted(Comparator.comparing(BookieStatus::id)).toList();
        BookieView next = new BookieView(ensembleSize, running, racks, suspects);
        if (!next.equals(view)) {
            placement.setSuspects(suspects.keySet(), this::isQuarantined);
            view = next;
        }
        canWrite = next.canWrite();
    }

    private long medianLatency() {
        long[] sorted = trackers.values().stream()
                .filter(BookieHealthTracker::isResponding)
                .mapToLong(BookieHealthTracker::latencyMillis)
                .sorted()
                .toArray();
        return sorted.length == 0 ? 0 : sorted[(sorted.length - 1) / 2];
    }

    private BookieStatus advance(BookieId bookie, long typicalMillis) {
        BookieHealthTracker tracker = trackers.computeIfAbsent(bookie, id -> new BookieHealthTracker());
        State before = tracker.state();
        Optional<BookieSocketAddress> address = addressOf(bookie);
        if (address.map(BookieSocketAddress::getHostName).filter(isLostHost).isPresent()) {
            tracker.onMachineLost();
        }
        tracker.tick(typicalMillis);
        var status = new BookieStatus(
                bookie.toString(),
                address.map(Object::toString).orElse(ReplicationReport.UNKNOWN_ADDRESS),
                tracker.state(),
                tracker.latencyMillis(),
                tracker.failures());
        if (status.state() != before) {
            switch (status.state()) {
                case HEALTHY -> LOG.info("Bookie {} at {} has recovered", bookie, status.address());
                case SLOW ->
                    LOG.warn(
                            "Bookie {} at {} is slow: a probe took {} ms, and the median is {} ms",
                            bookie,
                            status.address(),
                            status.latencyMillis(),
                            typicalMillis);
                case UNRESPONSIVE -> LOG.warn("Bookie {} at {} is not responding", bookie, status.address());
            }
        }
        return status;
    }

    private Optional<BookieSocketAddress> addressOf(BookieId bookie) {
        try {
            return Optional.of(client.getBookieAddressResolver().resolve(bookie));
        } catch (BookieAddressResolver.BookieIdNotResolvedException e) {
            return Optional.empty();
        }
    }

    private void probe(BookieId bookie, BookieHealthTracker tracker) {
        long start = System.nanoTime();
        try {
            connections.forceLedger(
                    bookie,
                    0,
                    (code, ledger, address, context) -> tracker.onProbeCompleted(
                            code == BKException.Code.OK, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start)),
                    null);
        } catch (RuntimeException e) {
            tracker.onProbeCompleted(false, 0);
            throw e;
        }
    }

    void close() {
        executor.shutdownNow();
    }
}
