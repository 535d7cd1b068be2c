/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicyImpl;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.net.AbstractDNSToSwitchMapping;
import org.apache.bookkeeper.net.NetworkTopology;
import org.apache.zookeeper.KeeperException;

/**
 * Maps bookie hosts to racks, so that BookKeeper replicates each frame across racks where possible. BookKeeper
 * instantiates this class by name, so the mapping is passed in the client configuration.
 */
public final class BookieRackMapping extends AbstractDNSToSwitchMapping {
    private static final String RACKS = "headraceBookieRacks";

    // A comma cannot be used, because BookKeeper's configuration treats it as a list delimiter.
    private static final String SEPARATOR = ";";

    private static final String PATH = "/headrace/bookie-racks";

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

    /** Returns the host-to-rack mapping published by the most recently started node. This method blocks. */
    public static Map<String, String> readPublished(BookKeeperMetadata metadata)
            throws KeeperException, InterruptedException {
        try {
            return parse(new String(metadata.zooKeeper().getData(PATH, false, null), StandardCharsets.UTF_8));
        } catch (KeeperException.NoNodeException e) {
            return Map.of();
        }
    }

    /** Adds the host-to-rack mapping to a client configuration. */
    static void configure(ClientConfiguration conf, Map<String, String> racks) {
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
    private static String location(String rack) {
        return rack.contains("/") ? "/" + rack : NetworkTopology.DEFAULT_REGION + "/" + rack;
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
        Map<String, String> locations = parse(getConf().getString(RACKS, ""));
        return hosts.stream()
                .map(host -> locations.getOrDefault(host, NetworkTopology.DEFAULT_REGION_AND_RACK))
                .toList();
    }

    @Override
    public void reloadCachedMappings() {
        // Nothing is cached.
    }
}
