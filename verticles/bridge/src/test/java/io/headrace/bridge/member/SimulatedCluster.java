/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.FeedLoop;
import io.headrace.codecs.flow.BudgetOwner;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Nodes with worker pools, and the links between them, in virtual time and with seeded delays. */
final class SimulatedCluster implements FeedLoop, WorkerRouter {
    static final PoolKey POOL = new PoolKey("s/g", "ann", 10_000, true, 3, "skip");

    private record Task(long millis, long number, Runnable action) {}

    final Random random;
    final SimulatedGroup group = new SimulatedGroup(this);
    final Map<String, WorkerPool> pools = new TreeMap<>();
    Nodes nodes = new Nodes(List.of("a", "b"), List.of("a"));

    /** The probability that a command or a reply is lost. */
    double lossRate;

    int reservations;

    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::millis).thenComparingLong(Task::number));
    private final Map<String, Long> lastArrivals = new HashMap<>();
    private final Set<String> killed = new HashSet<>();
    private long now;
    private long lastTask;
    private int poolCount;

    SimulatedCluster(long seed) {
        random = new Random(seed);
        repeat(() -> List.copyOf(pools.values()).forEach(WorkerPool::tick));
    }

    void repeat(Runnable tick) {
        schedule(WorkerPool.TICK_MILLIS, () -> {
            tick.run();
            repeat(tick);
        });
    }

    void run(long millis) {
        long end = now + millis;
        while (tasks.element().millis <= end) {
            Task task = tasks.remove();
            now = task.millis;
            task.action.run();
        }
        now = end;
    }

    /** Stops a node at once. The others notice a few seconds later. */
    void kill(String node) {
        killed.add(node);
        if (pools.remove(node) != null) {
            group.crash(node);
        }
        schedule(3_000, () -> {
            List<String> live =
                    nodes.live().stream().filter(other -> !other.equals(node)).toList();
            nodes = new Nodes(live, live);
        });
    }

    @Override
    public String self() {
        return "gateway";
    }

    @Override
    public Nodes nodes() {
        return nodes;
    }

    @Override
    public void send(String node, WorkerCommand command, Executor loop, Consumer<WorkerReply> handler) {
        AtomicBoolean hasReply = new AtomicBoolean();
        Consumer<WorkerReply> once = reply -> {
            if (hasReply.compareAndSet(false, true)) {
                handler.accept(reply);
            }
        };
        Runnable onLoss =
                () -> schedule(random.nextInt(12_000), () -> once.accept(new WorkerReply.Unavailable("timeout")));
        transmit("to " + node, onLoss, () -> {
            if (killed.contains(node)) {
                onLoss.run();
            } else {
                execute(node, command, reply -> transmit("from " + node, onLoss, () -> once.accept(reply)));
            }
        });
    }

    private void transmit(String link, Runnable onLoss, Runnable onArrival) {
        long arrival = lastArrivals.merge(link, now + random.nextInt(5), Math::max);
        schedule(arrival - now, random.nextDouble() < lossRate ? onLoss : onArrival);
    }

    private void execute(String node, WorkerCommand command, Consumer<WorkerReply> handler) {
        WorkerPool pool = pools.get(node);
        if (command instanceof WorkerCommand.Fetch fetch) {
            if (pool == null && !Objects.requireNonNull(fetch.session()).isNew()) {
                handler.accept(WorkerPool.EXPIRED);
            } else {
                (pool == null ? start(node) : pool).fetch(fetch, handler);
            }
            return;
        }
        Set<String> stale = new LinkedHashSet<>();
        if (command instanceof WorkerCommand.Answer answer) {
            stale.addAll(answer.deliveries());
            Optional.ofNullable(pool).ifPresent(running -> running.answer(answer, stale));
        } else if (pool != null) {
            pool.leave((WorkerCommand.Leave) command);
        }
        handler.accept(new WorkerReply.Answered(List.copyOf(stale)));
    }

    private WorkerPool start(String node) {
        WorkerPool pool = new WorkerPool(this, POOL, node + ++poolCount + "-", new WorkerPool.Host() {
            @Override
            public Runnable reserve(BudgetOwner owner) {
                reservations++;
                return () -> reservations--;
            }

            @Override
            public WorkerReply.Failure describe(Throwable cause) {
                return WorkerPoolManager.toFailure(cause);
            }

            @Override
            public void onClosed() {
                pools.remove(node);
            }
        });
        pools.put(node, pool);
        execute(() -> pool.authorize("s/a").onSuccess(allowed -> pool.join(() -> group.join(node))));
        return pool;
    }

    @Override
    public void execute(Runnable task) {
        schedule(0, task);
    }

    @Override
    public void yieldThen(Runnable task) {
        schedule(0, task);
    }

    @Override
    public void schedule(long millis, Runnable task) {
        tasks.add(new Task(now + millis, lastTask++, task));
    }

    @Override
    public long nowMillis() {
        return now;
    }
}
