/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The faults of a campaign, in order.
 *
 * @param rounds each has one fault or two overlapping faults
 */
record FaultPlan(List<List<FaultType>> rounds) {
    /** On average, one in this many rounds gets a second fault. */
    private static final int OVERLAP_ODDS = 2;

    private static final List<FaultType> TYPES = Stream.of(
                    Stream.of(Fault.values()).map(FaultType::of).toList(),
                    DiskFaults.all(),
                    SharedStorageFaults.all(),
                    MachineFaults.all())
            .flatMap(List::stream)
            .toList();

    /** Parses rounds such as {@code wiped-bookie,killed-node+hdfs-quota}. */
    static FaultPlan parse(String rounds) {
        return new FaultPlan(Stream.of(rounds.split(",", -1))
                .map(round ->
                        Stream.of(round.split("\\+", -1)).map(FaultPlan::named).toList())
                .toList());
    }

    private static FaultType named(String name) {
        return TYPES.stream()
                .filter(type -> type.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown fault " + name + "; choose from "
                        + TYPES.stream().map(FaultType::name).toList()));
    }

    /** Returns the number of fault types that a predicate selects. */
    static int countTypes(Predicate<FaultType> selected) {
        return (int) TYPES.stream().filter(selected).count();
    }

    /** Draws {@code count} faults. No type is repeated before all selected types have been drawn. */
    static FaultPlan random(Random random, int count, boolean separatesRoles, Predicate<FaultType> selected) {
        List<List<FaultType>> rounds = new ArrayList<>();
        List<FaultType> deck = new ArrayList<>();
        int left = count;
        while (left > 0) {
            if (deck.isEmpty()) {
                TYPES.stream().filter(selected).forEach(deck::add);
                assertThat(deck).as("selected faults").isNotEmpty();
                Collections.shuffle(deck, random);
            }
            List<FaultType> round = new ArrayList<>(List.of(deck.get(0)));
            if (left > 1 && random.nextInt(OVERLAP_ODDS) == 0) {
                deck.stream()
                        .filter(other -> deck.get(0).mayOverlap(other, separatesRoles))
                        .findFirst()
                        .ifPresent(round::add);
            }
            deck.removeAll(round);
            rounds.add(round);
            left -= round.size();
        }
        return new FaultPlan(rounds);
    }

    /** Returns the number of faults whose name matches. */
    int count(Predicate<String> name) {
        return (int) rounds.stream()
                .flatMap(List::stream)
                .map(FaultType::name)
                .filter(name)
                .count();
    }
}
