/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.net.NetworkTopology;
import org.apache.commons.configuration2.Configuration;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;

/**
 * The zone of each bookie, which BookKeeper treats as its rack. Bookies publish their zones in ZooKeeper. Clients that
 * BookKeeper creates receive them in their configuration.
 */
public final class BookieRackMapping {
    private static final String RACKS = "headraceBookieRacks";

    // A comma cannot be used, because BookKeeper's configuration treats it as a list delimiter.
    private static final String SEPARATOR = ";";

    /** Holds {@code host=rack} pairs if the cluster has used the former setting {@code bookie-racks}. No longer written. */
    private static final String HOST_RACKS = "/headrace/bookie-racks";

    /** Has one child per bookie that has a zone, named after the bookie ID. Its data is the zone in UTF-8. */
    private static final String ZONES = "/headrace/bookie-zones";

    private BookieRackMapping() {}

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
    public static Map<String, String> readZones(BookKeeperMetadata metadata)
            throws IOException, KeeperException, InterruptedException {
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
        addHostRacks(metadata, zones);
        return zones;
    }

    /** A bookie without a zone keeps the rack of its host, so that an upgrade in any order keeps replicas apart. */
    private static void addHostRacks(BookKeeperMetadata metadata, Map<String, String> zones)
            throws IOException, KeeperException, InterruptedException {
        Map<String, String> racks = readHosts(metadata);
        if (racks.isEmpty()) {
            return;
        }
        for (String bookie : metadata.expectedBookies()) {
            if (!zones.containsKey(bookie)) {
                // The default ID of a bookie of another distribution is its address.
                String address = BookieRecord.read(metadata.zooKeeper(), bookie)
                        .map(BookieRecord::address)
                        .orElse(bookie);
                String rack = racks.get(address.replaceFirst(":[0-9]+$", ""));
                if (rack != null) {
                    zones.put(bookie, rack);
                }
            }
        }
    }

    private static Map<String, String> readHosts(BookKeeperMetadata metadata)
            throws KeeperException, InterruptedException {
        try {
            return parse(new String(metadata.zooKeeper().getData(HOST_RACKS, false, null), StandardCharsets.UTF_8));
        } catch (KeeperException.NoNodeException e) {
            return Map.of();
        }
    }

    /** Adds the zones, by bookie ID, to a client configuration. */
    public static void configure(ClientConfiguration conf, Map<String, String> zones) {
        conf.setProperty(
                RACKS,
                new TreeMap<>(zones)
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
}
