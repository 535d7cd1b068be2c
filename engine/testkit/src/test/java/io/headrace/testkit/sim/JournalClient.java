/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.partition.ReplyTo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A client that pipelines numbered operations and records every reply. After a failover it queries its last operation
 * and resumes from there. Each operation must appear in the journal exactly once.
 */
final class JournalClient {

    /** Observations shared by all clients of a journal. */
    static final class History {
        /** The digest of every version observed by any client. */
        final Map<Long, Long> chains = new HashMap<>();

        /** The highest version observed in each epoch. */
        final Map<Long, Long> observed = new HashMap<>();

        /** The acknowledged entries, with their versions and contents. */
        final List<ConfirmedEntry> confirmed = new ArrayList<>();

        /** Probability that a client sends a trim instead of a read. */
        double trimProbability;

        long trimmedTo = 1;
        long replies;
        long payloads;

        long maxObservedVersion(long epoch) {
            return observed.entrySet().stream()
                    .filter(entry -> entry.getKey() <= epoch)
                    .mapToLong(Map.Entry::getValue)
                    .max()
                    .orElse(0);
        }
    }

    /** An entry that must be readable, unless it was trimmed. */
    record ConfirmedEntry(long version, int client, long operation, int part, int length) {}

    private static final int WINDOW = 5;

    private final Simulation simulation;
    private final RandomGenerator random;
    private final SimulatedPartition<JournalCommand, JournalReply> partition;
    private final History history;
    private final int client;
    private final double largeBatchProbability;

    private SimulatedPartition<JournalCommand, JournalReply>.@Nullable Owner owner;
    private long quota;
    private long next = 1;
    private long acknowledged;
    private long connection;
    private int inFlight;
    private boolean connecting;

    JournalClient(
            Simulation simulation,
            SimulatedPartition<JournalCommand, JournalReply> partition,
            History history,
            int client,
            double largeBatchProbability,
            long quota) {
        this.simulation = simulation;
        this.random = simulation.random();
        this.partition = partition;
        this.history = history;
        this.client = client;
        this.largeBatchProbability = largeBatchProbability;
        this.quota = quota;
    }

    /** Starts the client, which runs until its quota of operations is acknowledged. */
    void start() {
        simulation.after(random.nextInt(2_000), this::tick);
    }

    /** Skips the operations that have not been sent yet. */
    void finish() {
        quota = Math.min(quota, next - 1);
    }

    boolean isDone() {
        return acknowledged >= quota;
    }

    long acknowledged() {
        return acknowledged;
    }

    int client() {
        return client;
    }

    private void tick() {
        if (isDone()) {
            return;
        }
        var connected = owner;
        if (connected == null) {
            connect();
        } else if (!connecting) {
            if (inFlight < WINDOW && next <= quota) {
                add(connected);
            }
            if (random.nextInt(4) == 0) {
                readOrTrim(connected);
            }
        }
        simulation.after(random.nextInt(3_000), this::tick);
    }

    private void connect() {
        var serving = partition.owners().stream().filter(o -> o.isServing()).toList();
        if (serving.isEmpty()) {
            return;
        }
        // Usually pick the newest owner, but sometimes simulate stale routing to a previous one.
        var chosen = serving.get(random.nextInt(8) == 0 ? random.nextInt(serving.size()) : serving.size() - 1);
        owner = chosen;
        connecting = true;
        inFlight = 0;
        connection++;
        send(chosen, new JournalCommand.Observe(client), reply -> {
            connecting = false;
            next = ((JournalReply.State) reply).lastOperation() + 1;
            acknowledged = Math.max(acknowledged, next - 1);
        });
    }

    private void add(SimulatedPartition<JournalCommand, JournalReply>.Owner to) {
        boolean big = simulation.chance(largeBatchProbability);
        int parts = big ? 1 + random.nextInt(6) : 1 + random.nextInt(3);
        int bytes = big ? 100_000 + random.nextInt(700_000) : random.nextInt(300);
        long operation = next++;
        inFlight++;
        send(to, new JournalCommand.Add(client, operation, parts, bytes), reply -> {
            inFlight--;
            JournalReply.State state = (JournalReply.State) reply;
            if (state.lastOperation() < operation) {
                throw simulation.violation("operation " + operation + " was not applied: " + state);
            }
            if (state.lastOperation() == operation) {
                for (int part = 0; part < parts; part++) {
                    long version = state.version() - parts + 1 + part;
                    history.confirmed.add(new ConfirmedEntry(version, client, operation, part, bytes));
                }
            }
            acknowledged = Math.max(acknowledged, operation);
        });
    }

    private void readOrTrim(SimulatedPartition<JournalCommand, JournalReply>.Owner target) {
        if (random.nextInt(4) == 0) {
            send(target, new JournalCommand.Observe(client), reply -> {});
        } else if (simulation.chance(history.trimProbability)) {
            long version = 1 + random.nextLong(1 + history.maxObservedVersion(Long.MAX_VALUE));
            history.trimmedTo = Math.max(history.trimmedTo, version);
            send(target, new JournalCommand.Trim(version), reply -> {});
        } else if (!history.confirmed.isEmpty()) {
            ConfirmedEntry entry = history.confirmed.get(random.nextInt(history.confirmed.size()));
            send(target, new JournalCommand.ReadBack(entry.version), reply -> check(entry, target, reply));
        }
    }

    private void check(
            ConfirmedEntry entry, SimulatedPartition<JournalCommand, JournalReply>.Owner source, JournalReply reply) {
        if (reply instanceof JournalReply.Payload payload) {
            history.payloads++;
            boolean matches = payload.bytes().readableBytes() == entry.length;
            for (int i = 0; i < entry.length && matches; i++) {
                matches = payload.bytes().getByte(payload.bytes().readerIndex() + i)
                        == JournalMachine.payload(entry.client, entry.operation, entry.part, i);
            }
            payload.bytes().release();
            if (!matches) {
                throw simulation.violation(source + " returned the wrong payload for " + entry);
            }
        } else if (reply instanceof JournalReply.Missing missing && entry.version >= history.trimmedTo) {
            throw simulation.violation(source + " returned " + missing + " for " + entry);
        }
    }

    private void send(
            SimulatedPartition<JournalCommand, JournalReply>.Owner to,
            JournalCommand command,
            Consumer<JournalReply> onReply) {
        long sentOn = connection;
        long minVersion = history.maxObservedVersion(to.epoch());
        to.submit(command, new ReplyTo<>() {
            @Override
            public void reply(JournalReply reply) {
                history.replies++;
                if (reply instanceof JournalReply.State state) {
                    checkState(state, to.epoch(), minVersion);
                }
                if (sentOn == connection) {
                    onReply.accept(reply);
                } else if (reply instanceof JournalReply.Payload payload) {
                    payload.bytes().release();
                }
            }

            @Override
            public void lost(String reason) {
                if (sentOn == connection && owner != null) {
                    owner = null;
                    connecting = false;
                }
            }
        });
    }

    private void checkState(JournalReply.State state, long epoch, long minVersion) {
        if (state.version() < minVersion) {
            throw simulation.violation("epoch " + epoch + " returned version " + state.version() + " after version "
                    + minVersion + " had been observed");
        }
        Long before = history.chains.putIfAbsent(state.version(), state.chain());
        if (before != null && before != state.chain()) {
            throw simulation.violation("histories diverge at or before version " + state.version());
        }
        history.observed.merge(epoch, state.version(), Math::max);
    }
}
