/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.security.AuditEvent;
import io.headrace.security.AuditTrail;
import io.headrace.security.Principal;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the owners that use the most of a node. It lists them on request, and audits those that stay at a limit or cause heavy
 * load. Thread-safe, except that calls to {@link #sample} must not overlap.
 */
public final class OwnerMonitor {
    /** The interval at which {@link #sample} must be called. */
    public static final long SAMPLE_MILLIS = 1_000;

    static final int SAMPLES_PER_WINDOW = 30;

    /** An owner is audited if it is at a limit in this many samples of one window. */
    static final int SUSTAINED_SAMPLES = 10;

    private static final Logger LOG = LoggerFactory.getLogger(OwnerMonitor.class);
    private static final int LISTED_PER_MEASURE = 10;
    private static final int AUDITED_PER_SAMPLE = 3;

    /** An owner has at most one event of each kind in a period, and all owners together {@link #MAX_EVENTS_PER_PERIOD}. */
    private static final int SAMPLES_PER_PERIOD = 600;

    private static final int MAX_EVENTS_PER_PERIOD = 20;
    private static final long HEAVY_BYTES = 256L << 20;
    private static final long HEAVY_CONNECTIONS = 500;

    private static final List<ToLongFunction<Usage>> MEASURES =
            List.of(Usage::connections, Usage::bytesIn, Usage::bytesOut, Usage::bytesScanned, Usage::bytesHeld);

    /**
     * What an owner uses on all listeners. The traffic is that of the last 30 to 60 seconds.
     *
     * @param bytesScanned the bytes that were read for the owner but not sent
     * @param bytesHeld the memory that is currently reserved for the owner
     */
    public record Usage(
            BudgetOwner owner, long connections, long bytesIn, long bytesOut, long bytesScanned, long bytesHeld) {
        private static Usage of(OwnerUsage usage) {
            return new Usage(
                    usage.owner, usage.connections(), usage.received.sum(), usage.sent.sum(), usage.scanned.sum(), 0);
        }

        private Usage plus(Usage other) {
            return new Usage(
                    owner,
                    connections + other.connections,
                    bytesIn + other.bytesIn,
                    bytesOut + other.bytesOut,
                    bytesScanned + other.bytesScanned,
                    bytesHeld + other.bytesHeld);
        }

        private long totalBytes() {
            return bytesIn + bytesOut + bytesScanned + bytesHeld;
        }
    }

    private final AuditTrail audit;
    private final List<QuotaManager> listeners = new CopyOnWriteArrayList<>();
    private final Map<ByteBudget, String> budgets = new ConcurrentHashMap<>();

    private final Map<BudgetOwner, Integer> throttledSamples = new HashMap<>();
    private final Set<BudgetOwner> auditedAsThrottled = new HashSet<>();
    private final Set<BudgetOwner> auditedAsHeavy = new HashSet<>();
    private long samples;

    public OwnerMonitor(AuditTrail audit) {
        this.audit = audit;
    }

    /** Includes the connections and traffic of a listener. */
    public void register(QuotaManager listener) {
        listeners.add(listener);
    }

    /**
     * Includes a root budget that lasts as long as the node, and returns it. Registering it again has no effect.
     *
     * @param purpose completes the phrase "the memory for"
     */
    public ByteBudget register(String purpose, ByteBudget budget) {
        budgets.put(budget, purpose);
        return budget;
    }

    /** Returns the ten largest owners by each measure, most bytes first. Visits every owner, so call it on a worker thread. */
    public List<Usage> largestOwners() {
        Map<BudgetOwner, Usage> all = sumListeners(QuotaManager::owners);
        for (ByteBudget budget : budgets.keySet()) {
            budget.usageByOwner()
                    .forEach((owner, bytes) -> all.merge(owner, new Usage(owner, 0, 0, 0, 0, bytes), Usage::plus));
        }
        all.keySet().removeIf(OwnerMonitor::isInternal);
        return MEASURES.stream()
                .flatMap(measure -> largest(all.values(), measure, 1, LISTED_PER_MEASURE).stream())
                .distinct()
                .sorted(Comparator.comparingLong(Usage::totalBytes).reversed())
                .toList();
    }

    /** The gateway's own client repeats the traffic of its users. */
    private static boolean isInternal(BudgetOwner owner) {
        return owner.account().equals(Principal.NODE);
    }

    private Map<BudgetOwner, Usage> sumListeners(Function<QuotaManager, Collection<OwnerUsage>> selection) {
        Map<BudgetOwner, Usage> sums = new HashMap<>();
        for (QuotaManager listener : listeners) {
            selection.apply(listener).forEach(usage -> sums.merge(usage.owner, Usage.of(usage), Usage::plus));
        }
        return sums;
    }

    private static <T> Collection<T> largest(Collection<T> all, ToLongFunction<T> measure, long minimum, int count) {
        Queue<T> largest = new PriorityQueue<>(Comparator.comparingLong(measure));
        for (T candidate : all) {
            if (measure.applyAsLong(candidate) >= minimum) {
                largest.add(candidate);
            }
            if (largest.size() > count) {
                largest.remove();
            }
        }
        return largest;
    }

    /** Notes which owners are at a limit. Idle owners are not visited. */
    public void sample() {
        findThrottled().forEach((owner, reason) -> {
            if (throttledSamples.merge(owner, 1, Integer::sum) >= SUSTAINED_SAMPLES) {
                auditThrottled(owner, reason);
            }
        });
        if (++samples % SAMPLES_PER_WINDOW == 0) {
            throttledSamples.clear();
            auditHeavyOwners();
        }
        if (samples % SAMPLES_PER_PERIOD == 0) {
            auditedAsThrottled.clear();
            auditedAsHeavy.clear();
        }
    }

    private Map<BudgetOwner, Supplier<String>> findThrottled() {
        Map<BudgetOwner, Supplier<String>> throttled = new HashMap<>();
        listeners.forEach(listener -> listener.pollThrottled(throttled::put));
        budgets.forEach((budget, purpose) -> {
            if (!budget.isContended() && budget.inFlight() < budget.limit() / 4) {
                return;
            }
            for (var held : largest(budget.usageByOwner().entrySet(), Map.Entry::getValue, 1, AUDITED_PER_SAMPLE)) {
                ByteBudget share = budget.shareOf(held.getKey());
                // An owner whose reservations are rejected stops just short of its share.
                if (share.available() < held.getValue() / 8 || share.isContended()) {
                    throttled.put(
                            held.getKey(),
                            () -> OwnerUsage.nameOf(held.getKey()) + " holds its share of the memory for " + purpose
                                    + " (" + held.getValue() + " of " + budget.limit() + " bytes)");
                }
            }
        });
        throttled.keySet().removeIf(OwnerMonitor::isInternal);
        return throttled;
    }

    private void auditThrottled(BudgetOwner owner, Supplier<String> reasonSupplier) {
        String reason = auditedAsThrottled.size() < MAX_EVENTS_PER_PERIOD ? reasonSupplier.get() : "";
        if (!reason.isEmpty() && auditedAsThrottled.add(owner)) {
            LOG.info("Throttling a client: {}", reason);
            audit.add(AuditEvent.load(AuditEvent.Kind.THROTTLED, owner, reason));
        }
    }

    private void auditHeavyOwners() {
        Map<BudgetOwner, Usage> active = sumListeners(QuotaManager::activeOwners);
        active.keySet().removeIf(OwnerMonitor::isInternal);
        largest(active.values(), Usage::totalBytes, HEAVY_BYTES, AUDITED_PER_SAMPLE)
                .forEach(this::auditHeavy);
        largest(active.values(), Usage::connections, HEAVY_CONNECTIONS, AUDITED_PER_SAMPLE)
                .forEach(this::auditHeavy);
    }

    private void auditHeavy(Usage usage) {
        if (auditedAsHeavy.size() < MAX_EVENTS_PER_PERIOD && auditedAsHeavy.add(usage.owner)) {
            audit.add(AuditEvent.load(
                    AuditEvent.Kind.HEAVY_USE,
                    usage.owner,
                    usage.connections + " connections; " + usage.bytesIn + " bytes in, " + usage.bytesOut + " out and "
                            + usage.bytesScanned + " scanned within a minute"));
        }
    }
}
