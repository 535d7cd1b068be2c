/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.netty.util.HashedWheelTimer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookiesHealthInfo;
import org.apache.bookkeeper.client.DistributionSchedule.WriteSet;
import org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicy;
import org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicyImpl;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.feature.FeatureProvider;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.net.DNSToSwitchMapping;
import org.apache.bookkeeper.net.NetworkTopology;
import org.apache.bookkeeper.proto.BookieAddressResolver;
import org.apache.bookkeeper.stats.StatsLogger;

/**
 * Adds bookie zones and bookie health to BookKeeper's rack-aware placement. BookKeeper's own quarantine counts only
 * errors and lasts a fixed time, so it neither detects a slow bookie nor releases a recovered one.
 *
 * <p>Traffic between zones is often billed, so one replica is written to the client's zone and read from there. BookKeeper
 * derives that zone from the address of the local host name, which does not identify it.
 *
 * <p>BookKeeper instantiates this class by name. Thread-safe.
 */
public final class BookiePlacementPolicy extends RackawareEnsemblePlacementPolicy {
    private volatile Set<BookieId> suspects = Set.of();
    private volatile java.util.function.Predicate<BookieId> isQuarantined = bookie -> false;

    /** The network locations of the bookies that have a zone, by bookie ID. */
    private volatile Map<String, String> zones = Map.of();

    /** The network location of this client, if it is known. */
    private volatile Optional<String> localZone = Optional.empty();

    private volatile boolean repairsInPlace;

    /**
     * Lets AutoRecovery copy missing entries to the running bookie that lacks them, if spare bookies are scarce. With an
     * ack quorum below the write quorum, a healthy bookie can miss entries. BookKeeper demands a spare for it as well as for
     * a lost bookie, and otherwise replaces neither.
     *
     * @param client AutoRecovery's client; a writer's client must never be given the bookie that has just failed
     */
    public static void enableInPlaceRepair(BookKeeper client) {
        of(client).repairsInPlace = true;
    }

    static BookiePlacementPolicy of(BookKeeper client) {
        return (BookiePlacementPolicy) client.getClientCtx().getPlacementPolicy();
    }

    @Override
    public RackawareEnsemblePlacementPolicyImpl initialize(
            ClientConfiguration conf,
            Optional<DNSToSwitchMapping> resolver,
            HashedWheelTimer timer,
            FeatureProvider features,
            StatsLogger stats,
            BookieAddressResolver addresses) {
        withDefaultRack(NetworkTopology.DEFAULT_REGION_AND_RACK);
        zones = BookieRackMapping.locations(conf);
        return super.initialize(conf, resolver, timer, features, stats, addresses);
    }

    void setSuspects(Set<BookieId> bookies, java.util.function.Predicate<BookieId> quarantine) {
        isQuarantined = quarantine;
        suspects = bookies;
    }

    /** Applies the zones that bookies have published, by bookie ID. May block on name resolution. */
    void setZones(Map<String, String> published) {
        Map<String, String> locations = new HashMap<>(published);
        locations.replaceAll((bookie, zone) -> BookieRackMapping.location(zone));
        if (!locations.equals(zones)) {
            zones = locations;
            onBookieRackChange(List.copyOf(writableRacks().keySet()));
        }
    }

    void setLocalZone(String zone) {
        localZone = Optional.of(BookieRackMapping.location(zone));
    }

    private List<BookieId> localBookies() {
        return localZone
                .map(zone -> writableRacks().entrySet().stream()
                        .filter(rack -> rack.getValue().equals(zone))
                        .map(Map.Entry::getKey)
                        .toList())
                .orElse(List.of());
    }

    /** Returns the rack of each writable bookie. */
    Map<BookieId, String> writableRacks() {
        rwLock.readLock().lock();
        try {
            Map<BookieId, String> racks = new HashMap<>();
            knownBookies.forEach((bookie, node) -> racks.put(bookie, node.getNetworkLocation()));
            return racks;
        } finally {
            rwLock.readLock().unlock();
        }
    }

    @Override
    protected String resolveNetworkLocation(BookieId bookie) {
        String zone = zones.get(bookie.toString());
        return zone != null ? zone : super.resolveNetworkLocation(bookie);
    }

    @Override
    public PlacementResult<List<BookieId>> newEnsemble(
            int size, int writeQuorum, int ackQuorum, Map<String, byte[]> metadata, Set<BookieId> excluded)
            throws BKException.BKNotEnoughBookiesException {
        PlacementResult<List<BookieId>> placed =
                super.newEnsemble(size, writeQuorum, ackQuorum, metadata, withQuarantined(excluded));
        List<BookieId> local = localBookies();
        List<BookieId> usable = local.stream()
                .filter(bookie -> !excluded.contains(bookie) && !suspects.contains(bookie))
                .toList();
        if (usable.isEmpty() || !Collections.disjoint(local, placed.getResult())) {
            return placed;
        }
        // This zone is new to the ensemble, so no write quorum spans fewer zones afterwards.
        List<BookieId> ensemble = new ArrayList<>(placed.getResult());
        ensemble.set(0, usable.get(ThreadLocalRandom.current().nextInt(usable.size())));
        return PlacementResult.of(ensemble, isEnsembleAdheringToPlacementPolicy(ensemble, writeQuorum, ackQuorum));
    }

    @Override
    public PlacementResult<BookieId> replaceBookie(
            int size,
            int writeQuorum,
            int ackQuorum,
            Map<String, byte[]> metadata,
            List<BookieId> ensemble,
            BookieId failed,
            Set<BookieId> excluded)
            throws BKException.BKNotEnoughBookiesException {
        if (repairsInPlace && needsInPlaceRepair(ensemble, failed, excluded)) {
            return PlacementResult.of(failed, isEnsembleAdheringToPlacementPolicy(ensemble, writeQuorum, ackQuorum));
        }
        return super.replaceBookie(size, writeQuorum, ackQuorum, metadata, ensemble, failed, withQuarantined(excluded));
    }

    /** AutoRecovery excludes all incomplete members in each call, so the result does not depend on their order. */
    private boolean needsInPlaceRepair(List<BookieId> ensemble, BookieId failed, Set<BookieId> excluded) {
        Set<BookieId> writable = writableRacks().keySet();
        long spares =
                writable.stream().filter(bookie -> !ensemble.contains(bookie)).count();
        long incomplete = ensemble.stream().filter(excluded::contains).count();
        return writable.contains(failed) && spares < incomplete;
    }

    private Set<BookieId> withQuarantined(Set<BookieId> excluded) {
        Set<BookieId> all = new HashSet<>(excluded);
        suspects.stream().filter(isQuarantined).forEach(all::add);
        return all;
    }

    /** Reads from the local zone first, and from suspect bookies last. Those are never skipped, because they may hold the only replica. */
    @Override
    public WriteSet reorderReadSequence(List<BookieId> ensemble, BookiesHealthInfo health, WriteSet replicas) {
        WriteSet order = super.reorderReadSequence(ensemble, health, replicas);

        List<BookieId> local = localBookies();
        for (int i = 1; i < order.size(); i++) {
            BookieId bookie = ensemble.get(order.get(i));
            if (local.contains(bookie) && slowBookies.getIfPresent(bookie) == null) {
                order.moveAndShift(i, 0);
            }
        }
        for (int i = order.size() - 2; i >= 0; i--) {
            if (suspects.contains(ensemble.get(order.get(i)))) {
                order.moveAndShift(i, order.size() - 1);
            }
        }
        return order;
    }
}
