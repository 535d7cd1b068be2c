/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Moves partitions from overloaded nodes to less loaded ones, similar to Pulsar's {@code TransferShedder} (PIP-220).
 * {@link #plan} is a pure function.
 *
 * <p>A move pauses the partition's clients, so the function has hysteresis. A node starts shedding after
 * {@value #OVERLOADED_ROUNDS} consecutive rounds in which it is busy and above {@value #START_RATIO} times the mean
 * load, and continues down to {@value #STOP_RATIO} times. Each step is the transfer that most reduces the higher of the
 * two loads involved. If the partitions are too large for any transfer to help, two of them are swapped.
 */
final class LoadBalancer {
    static final double START_RATIO = 1.2;
    static final double STOP_RATIO = 1.1;
    static final int OVERLOADED_ROUNDS = 3;

    /** Limits the effect of one inaccurate round. */
    private static final int MAX_STEPS_PER_NODE = 4;

    /** The smallest worthwhile improvement, as a fraction of the mean load. */
    private static final double MIN_GAIN = 0.005;

    /** A swap costs two moves and can always be found for tiny gains, so it must achieve more. */
    private static final double MIN_SWAP_GAIN = 0.05;

    /**
     * The input for one node.
     *
     * @param isBusy whether the node uses enough of its capacity for moves to be worthwhile
     * @param partitions the load of each of its partitions, in a unit common to all nodes
     */
    record Candidate(NodeInfo node, boolean isBusy, Map<String, Double> partitions) {}

    /**
     * The result of one round.
     *
     * @param overloadedRounds the hysteresis state, to be passed to the next round
     */
    record Plan(List<PartitionMove> moves, Map<String, Integer> overloadedRounds) {}

    /** A node, with the steps planned so far applied to its load. */
    private static final class Bin {
        final NodeInfo node;
        final boolean isBusy;
        final Map<String, Double> movable;
        double total;

        Bin(Candidate candidate, Set<String> allowed) {
            node = candidate.node;
            isBusy = candidate.isBusy;
            movable = new TreeMap<>(candidate.partitions);
            total = movable.values().stream().mapToDouble(load -> load).sum();
            movable.keySet().retainAll(allowed);
        }

        /** Returns the load per unit of weight after a change. */
        double level(double change) {
            return (total + change) / node.weight();
        }

        List<Map.Entry<String, Double>> movableTo(Bin receiver) {
            return movable.entrySet().stream()
                    .filter(partition -> !receiver.node.rejected().contains(partition.getKey()))
                    .toList();
        }
    }

    /** @param peak the higher of the two nodes' levels after the step */
    private record Step(
            Bin receiver, String given, @Nullable String taken, double peak) {}

    private final List<Bin> bins;
    private final double mean;
    private final long nowMillis;
    private final List<PartitionMove> moves = new ArrayList<>();

    private LoadBalancer(List<Candidate> candidates, Set<String> movable, long nowMillis) {
        this.bins = candidates.stream()
                .map(candidate -> new Bin(candidate, movable))
                .sorted(Comparator.comparingDouble((Bin bin) -> -bin.level(0)).thenComparing(bin -> bin.node.id()))
                .toList();
        this.mean = bins.stream().mapToDouble(bin -> bin.total).sum()
                / bins.stream().mapToInt(bin -> bin.node.weight()).sum();
        this.nowMillis = nowMillis;
    }

    /**
     * Plans one round. Each partition moves at most once.
     *
     * @param candidates the nodes that may give and receive partitions; their weights must be positive
     * @param movable the partitions that may move
     * @param overloadedRounds the state from the previous round; initially empty
     */
    static Plan plan(
            List<Candidate> candidates, Set<String> movable, Map<String, Integer> overloadedRounds, long nowMillis) {
        return new LoadBalancer(candidates, new HashSet<>(movable), nowMillis).run(overloadedRounds);
    }

    private Plan run(Map<String, Integer> previous) {
        Map<String, Integer> overloadedRounds = new HashMap<>();
        for (Bin bin : bins) {
            int rounds = previous.getOrDefault(bin.node.id(), 0);
            if (bin.isBusy && bin.level(0) > mean * (rounds < OVERLOADED_ROUNDS ? START_RATIO : STOP_RATIO)) {
                overloadedRounds.put(bin.node.id(), Math.min(rounds + 1, OVERLOADED_ROUNDS));
            }
        }
        for (Bin bin : bins) {
            if (overloadedRounds.getOrDefault(bin.node.id(), 0) == OVERLOADED_ROUNDS) {
                shed(bin);
            }
        }
        return new Plan(List.copyOf(moves), Map.copyOf(overloadedRounds));
    }

    private void shed(Bin donor) {
        for (int i = 0; i < MAX_STEPS_PER_NODE && donor.level(0) > mean * STOP_RATIO; i++) {
            Step transfer = bestTransfer(donor);
            Step step = transfer != null ? transfer : bestSwap(donor);
            if (step == null) {
                return;
            }
            String reason = String.format(
                    Locale.ROOT,
                    "%s had %.2f times the mean load, %s had %.2f",
                    donor.node.id(),
                    donor.level(0) / mean,
                    step.receiver.node.id(),
                    step.receiver.level(0) / mean);
            move(step.given, donor, step.receiver, reason);
            if (step.taken != null) {
                move(step.taken, step.receiver, donor, "swapped for " + step.given + ": " + reason);
            }
        }
    }

    private @Nullable Step bestTransfer(Bin donor) {
        Step best = null;
        double limit = donor.level(0) - MIN_GAIN * mean;
        for (Bin receiver : receivers(donor)) {
            for (var given : donor.movableTo(receiver)) {
                double peak = peak(donor, receiver, given.getValue());
                if (peak < (best == null ? limit : best.peak)) {
                    best = new Step(receiver, given.getKey(), null, peak);
                }
            }
        }
        return best;
    }

    private @Nullable Step bestSwap(Bin donor) {
        Step best = null;
        double limit = donor.level(0) - MIN_SWAP_GAIN * mean;
        for (Bin receiver : receivers(donor)) {
            List<Map.Entry<String, Double>> offered = receiver.movableTo(donor);
            for (var given : donor.movableTo(receiver)) {
                for (var taken : offered) {
                    double peak = peak(donor, receiver, given.getValue() - taken.getValue());
                    if (peak < (best == null ? limit : best.peak)) {
                        best = new Step(receiver, given.getKey(), taken.getKey(), peak);
                    }
                }
            }
        }
        return best;
    }

    /** Returns the less loaded nodes, idlest first, so that it wins ties. */
    private List<Bin> receivers(Bin donor) {
        return bins.stream()
                .filter(bin -> bin.level(0) < donor.level(0))
                .sorted(Comparator.comparingDouble(bin -> bin.level(0)))
                .toList();
    }

    /**
     * Returns the higher of the two levels after moving a load. Returns infinity if the receiver would end up almost as
     * overloaded as the donor was, because measurement noise could then move the load back and forth.
     */
    private double peak(Bin donor, Bin receiver, double load) {
        return receiver.level(load) > donor.level(0) * STOP_RATIO / START_RATIO
                ? Double.POSITIVE_INFINITY
                : Math.max(donor.level(-load), receiver.level(load));
    }

    private void move(String partition, Bin from, Bin to, String reason) {
        double load = Objects.requireNonNull(from.movable.remove(partition));
        from.total -= load;
        to.total += load;
        moves.add(new PartitionMove(nowMillis, List.of(partition), from.node.id(), to.node.id(), reason));
    }
}
