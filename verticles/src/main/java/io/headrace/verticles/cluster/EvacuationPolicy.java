/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.util.EnumMap;
import java.util.Map;
import java.util.Set;

/**
 * Decides when a node with a {@link NodeFault} gives up its partitions. It does so only after another node has stayed
 * healthy for the fault's grace period, so a fault that all nodes share moves nothing. After the fault, the node waits before it
 * accepts partitions again. The wait doubles with each evacuation, so that an intermittent fault moves partitions rarely.
 *
 * <p>Confined to one event loop. Time is counted in calls, so a pause of this process does not count.
 */
final class EvacuationPolicy {
    static final int INITIAL_WAIT_SECONDS = 5;
    static final int MAX_WAIT_SECONDS = 300;

    /** The minimum time that a node must serve without a fault before its wait is reset. */
    private static final int STABLE_SECONDS = 60;

    private final String nodeId;

    /** For how long each fault has affected this node while another node was healthy. */
    private final Map<NodeFault, Integer> unsharedSeconds = new EnumMap<>(NodeFault.class);

    private Set<NodeFault> reported = Set.of();
    private boolean isEvacuating;
    private long healthySeconds;
    private int waitSeconds;

    EvacuationPolicy(String nodeId) {
        this.nodeId = nodeId;
    }

    /** Must be called once per second. */
    void update(Set<NodeFault> faults, ClusterView view) {
        boolean hasSuccessor = hasHealthyPeer(view);
        healthySeconds = faults.isEmpty() ? healthySeconds + 1 : 0;
        faults.forEach(fault -> unsharedSeconds.merge(fault, 1, Integer::sum));
        unsharedSeconds.keySet().retainAll(hasSuccessor ? faults : Set.of());
        if (isEvacuating) {
            isEvacuating = hasSuccessor && healthySeconds <= waitSeconds;
        } else if (faults.stream().anyMatch(fault -> unsharedSeconds.getOrDefault(fault, 0) > fault.graceSeconds())) {
            isEvacuating = true;
            waitSeconds = Math.min(MAX_WAIT_SECONDS, Math.max(INITIAL_WAIT_SECONDS, 2 * waitSeconds));
        } else if (healthySeconds > 2L * waitSeconds + STABLE_SECONDS) {
            waitSeconds = 0;
        }
        if (!isEvacuating || !faults.isEmpty()) {
            reported = Set.copyOf(faults);
        }
    }

    private boolean hasHealthyPeer(ClusterView view) {
        return view.nodes().containsKey(nodeId)
                && AssignmentPlanner.eligible(view).stream()
                        .anyMatch(node ->
                                !node.id().equals(nodeId) && node.faults().isEmpty());
    }

    boolean isEvacuating() {
        return isEvacuating;
    }

    /** Returns the faults to register. They include those after which the node still waits. */
    Set<NodeFault> reportedFaults() {
        return reported;
    }
}
