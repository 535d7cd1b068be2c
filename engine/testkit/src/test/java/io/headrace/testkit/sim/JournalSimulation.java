/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Runs several journal clients under fault injection, then lets the partition recover and verifies the result. */
final class JournalSimulation {
    final Simulation simulation;
    final PartitionSimulation<JournalCommand, JournalReply> cluster;
    final JournalClient.History history = new JournalClient.History();
    private final List<JournalClient> clients;

    JournalSimulation(long seed) {
        this(seed, JournalMachine::new);
    }

    JournalSimulation(long seed, Function<Consumer<String>, JournalMachine> machines) {
        simulation = new Simulation(seed);
        cluster = new PartitionSimulation<>(
                simulation,
                () -> machines.apply(message -> {
                    throw simulation.violation(message);
                }));
        var random = simulation.random();
        double largeBatchProbability = random.nextInt(4) == 0 ? random.nextDouble() * 0.1 : 0;
        history.trimProbability = random.nextDouble() * 0.3;
        clients = IntStream.rangeClosed(1, 1 + random.nextInt(4))
                .mapToObj(client -> new JournalClient(
                        simulation,
                        cluster.partition,
                        history,
                        client,
                        largeBatchProbability,
                        20 + random.nextInt(100)))
                .toList();
    }

    void run() {
        clients.forEach(JournalClient::start);
        cluster.runWithFaults(100_000 + simulation.random().nextInt(900_000));
        cluster.heal(() -> clients.stream().allMatch(JournalClient::isDone));
        verify();
    }

    private void verify() {
        JournalMachine reference = new JournalMachine(message -> {
            throw simulation.violation(message);
        });
        cluster.partition.replayInto(reference);
        history.chains.forEach((version, chain) -> {
            if (version > 0 && !chain.equals(reference.chainAt(version))) {
                throw simulation.violation("version " + version + " was observed but is not in the log");
            }
        });
        for (JournalClient client : clients) {
            if (reference.lastOperation(client.client()) < client.acknowledged()) {
                throw simulation.violation(
                        "acknowledged operation " + client.acknowledged() + " of client " + client.client()
                                + " was lost; last logged operation is " + reference.lastOperation(client.client()));
            }
        }
        if (history.replies == 0 || cluster.partition.recoveries() == 0) {
            throw simulation.violation("the run made no progress");
        }
    }
}
