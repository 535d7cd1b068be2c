/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.process;

import io.headrace.testkit.net.TestPorts;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The node settings of a test cluster. Whatever a test does not state has the product's default.
 *
 * @param deviations the settings that differ from the defaults, by name
 */
public record ClusterSpec(Map<String, String> deviations) {
    /** The port settings of a node. */
    public static final List<String> PORTS =
            List.of("controller-port", "store-port", "http-port", "bus-port", "hazelcast-port");

    private static final int DEFAULT_ENSEMBLE_SIZE = 2;

    public ClusterSpec {
        deviations = Map.copyOf(deviations);
    }

    /** Returns the defaults on a machine with six CPUs: 27 partitions, 2/2/2, Hazelcast and three event loops. */
    public static ClusterSpec defaults() {
        return new ClusterSpec(Map.of("event-loops", "3"));
    }

    public ClusterSpec with(String setting, String value) {
        Map<String, String> changed = new HashMap<>(deviations);
        changed.put(setting, value);
        return new ClusterSpec(changed);
    }

    public ClusterSpec withPartitions(int segments, int streams) {
        return with("segments-partitions", Integer.toString(segments))
                .with("streams-partitions", Integer.toString(streams));
    }

    /** Sets the ensemble size, write quorum and ack quorum, such as {@code 2/2/2}. */
    public ClusterSpec withQuorums(String quorums) {
        return with("bookies", quorums);
    }

    public ClusterSpec withoutHazelcast() {
        return with("cluster-manager", "zookeeper");
    }

    /** Returns the number of bookies that writes require. */
    public int ensembleSize() {
        String quorums = deviations.get("bookies");
        return quorums == null ? DEFAULT_ENSEMBLE_SIZE : Integer.parseInt(quorums.substring(0, quorums.indexOf('/')));
    }

    /** Returns a modifiable map with the settings of a node that uses free ports and stores its data under {@code directory}. */
    public Map<String, String> nodeSettings(String node, Path directory, String zooKeeper) {
        Map<String, String> settings = new HashMap<>();
        settings.put("node", node);
        settings.put("data", directory.resolve(node).toString());
        settings.put("zookeeper", zooKeeper);
        settings.put("tier2", directory.resolve("tier2").toUri().toString());
        PORTS.forEach(port -> settings.put(port, Integer.toString(TestPorts.next())));
        settings.putAll(deviations);
        return settings;
    }

    /** Converts settings to command-line options. */
    public static List<String> toOptions(Map<String, String> settings) {
        return new TreeMap<>(settings)
                .entrySet().stream()
                        .flatMap(setting -> Stream.of("--" + setting.getKey(), setting.getValue()))
                        .toList();
    }
}
