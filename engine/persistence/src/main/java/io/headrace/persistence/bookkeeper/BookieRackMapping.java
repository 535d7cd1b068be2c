/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicyImpl;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.net.AbstractDNSToSwitchMapping;
import org.apache.bookkeeper.net.NetworkTopology;
import org.apache.commons.configuration2.Configuration;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;

/**
 * Maps bookie hosts to racks, so that BookKeeper replicates each frame across racks where possible. BookKeeper
 * instantiates this class by name, so the mapping is passed in the client configuration.
 */
public final class BookieRackMapping extends AbstractDNSToSwitchMapping {
    private static final String RACKS = "headraceBookieRacks";

    // A comma cannot be used, because BookKeeper's configuration treats it as a list delimiter.
    private static final String SEPARATOR = ";";

    private static final String PATH = "/headrace/bookie-racks";

    /** Has one child per bookie that has a zone, named after the bookie ID. Its data is the zone in UTF-8. */
    private static final String ZONES = "/headrace/bookie-zones";

    /** Stores or removes a bookie's zone. Must be called before the bookie registers. This method blocks. */
    public static void publishZone(BookKeeperMetadata metadata, String bookie, Optional<String> zone)
            throws KeeperException, InterruptedException {
        if (zone.isPresent()) {
            metadata.put(ZONES + "/" + bookie, zone.get().getBytes(StandardCharsets.UTF_8));
        } else if (metadata.children(ZONES).contains(bookie)) {
            metadata.zooKeeper().delete(ZONES + "/" + bookie, -1);
        }
    }

    /** Returns the zones by bookie ID. This method blocks. */
    static Map<String, String> readZones(BookKeeperMetadata metadata) throws KeeperException, InterruptedException {
        List<String> bookies = List.copyOf(metadata.children(ZONES));
        List<OpResult> results = bookies.isEmpty()
                ? List.of()
                : metadata.zooKeeper()
                        .multi(bookies.stream()
                                .map(bookie -> Op.getData(ZONES + "/" + bookie))
                                .toList());
        Map<String, String> zones = new HashMap<>();
        for (int i = 0; i < results.size(); i++) {
            if (results.get(i) instanceof OpResult.GetDataResult found) {
                zones.put(bookies.get(i), new String(found.getData(), StandardCharsets.UTF_8));
            }
        }
        return zones;
    }

    /**
     * Stores the rack mapping in ZooKeeper, so that re-replication uses the same mapping as the nodes. This method
     * blocks.
     */
    static void publish(BookKeeperMetadata metadata, Map<String, String> racks)
            throws KeeperException, InterruptedException {
        String text = racks.entrySet().stream()
                .map(entry -> entry.getKey() + "=" + entry.getValue())
                .collect(Collectors.joining(SEPARATOR));
        metadata.put(PATH, text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the racks by host, as published by the most recently started node, and the zones by bookie ID, which take
     * precedence. This method blocks.
     */
    public static Map<String, String> readPublished(BookKeeperMetadata metadata)
            throws KeeperException, InterruptedException {
        Map<String, String> racks = new HashMap<>(readHosts(metadata));
        racks.putAll(readZones(metadata));
        return racks;
    }

    private static Map<String, String> readHosts(BookKeeperMetadata metadata)
            throws KeeperException, InterruptedException {
        try {
            return parse(new String(metadata.zooKeeper().getData(PATH, false, null), StandardCharsets.UTF_8));
        } catch (KeeperException.NoNodeException e) {
            return Map.of();
        }
    }

    /** Adds the host-to-rack mapping to a client configuration. */
    static void configure(ClientConfiguration conf, Map<String, String> racks) {
        conf.setEnsemblePlacementPolicy(BookiePlacementPolicy.class);
        conf.setProperty(
                RackawareEnsemblePlacementPolicyImpl.REPP_DNS_RESOLVER_CLASS, BookieRackMapping.class.getName());
        conf.setProperty(
                RACKS,
                new TreeMap<>(racks)
                        .entrySet().stream()
                                .map(entry -> entry.getKey() + "=" + location(entry.getValue()))
                                .collect(Collectors.joining(SEPARATOR)));
    }

    /**
     * Returns the network location of a rack. All locations must have the same depth, so the default region is added if
     * none is given.
     */
    static String location(String rack) {
        return rack.contains("/") ? "/" + rack : NetworkTopology.DEFAULT_REGION + "/" + rack;
    }

    /** Returns the network locations that {@link #configure} has stored. */
    static Map<String, String> locations(Configuration conf) {
        return parse(conf.getString(RACKS, ""));
    }

    private static Map<String, String> parse(String text) {
        Map<String, String> locations = new HashMap<>();
        for (String entry : text.split(SEPARATOR, -1)) {
            int equals = entry.indexOf('=');
            if (equals > 0) {
                locations.put(entry.substring(0, equals), entry.substring(equals + 1));
            }
        }
        return locations;
    }

    @Override
    public List<String> resolve(List<String> hosts) {
        Map<String, String> locations = locations(getConf());
        return hosts.stream()
                .map(host -> locations.getOrDefault(host, NetworkTopology.DEFAULT_REGION_AND_RACK))
                .toList();
    }

    @Override
    public void reloadCachedMappings() {
        // Nothing is cached.
    }
}
