/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.ContextLoop;
import io.headrace.bridge.flow.FeedLoop;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.protocol.PeerFailure;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ProcessingException;
import io.headrace.client.RejectedException;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.ProblemException;
import io.headrace.platform.LogLimiter;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link WorkerPool}s of one event loop. Confined to it, except for {@link #submit}. */
public final class WorkerPoolManager {
    private static final Logger LOG = LoggerFactory.getLogger(WorkerPoolManager.class);

    /** How long the workers of other nodes get to finish their events when this node stops. */
    private static final long DRAIN_MILLIS = 2_000;

    private static final int LOG_LINES_PER_INTERVAL = 5;

    private final HeadraceClient client;
    private final Context context;
    private final FeedLoop loop;
    private final MemoryLimiter state;
    private final WorkerRouter router;
    private final LogLimiter log = new LogLimiter(LOG, LOG_LINES_PER_INTERVAL);
    private final Promise<Void> stopped = Promise.promise();

    /** Keyed by group. */
    private final Map<String, Map<PoolKey, PoolMember>> members = new HashMap<>();

    private WorkerRouter.Nodes nodes = WorkerRouter.Nodes.of("");
    private boolean isTicking;
    private boolean isStopping;

    /** @param router identifies this node and the others */
    public WorkerPoolManager(HeadraceClient client, Context context, MemoryLimiter state, WorkerRouter router) {
        this.client = client;
        this.context = context;
        this.loop = new ContextLoop(context);
        this.state = state;
        this.router = router;
    }

    /** Returns the start of the IDs of all deliveries that a node makes. */
    public static String deliveryPrefix(String node) {
        return PoolKey.digest(node) + "-";
    }

    /** Executes a command, and calls the handler once on this manager's event loop. Thread-safe. */
    void submit(WorkerCommand command, Consumer<WorkerReply> handler) {
        loop.execute(() -> {
            try {
                execute(command, handler);
            } catch (RuntimeException e) {
                handler.accept(toFailure(e));
            }
        });
    }

    private void execute(WorkerCommand command, Consumer<WorkerReply> handler) {
        Map<PoolKey, PoolMember> ofGroup = members.getOrDefault(command.group(), Map.of());
        if (command instanceof WorkerCommand.Answer answer) {
            handler.accept(answer(ofGroup, answer));
        } else if (command instanceof WorkerCommand.Describe) {
            handler.accept(new WorkerReply.Workers(ofGroup.entrySet().stream()
                    .flatMap(member ->
                            member.getValue().pool().workers(member.getKey().memberName(router.self())))
                    .limit(WorkerCommand.Describe.MAX_WORKERS)
                    .toList()));
        } else if (command instanceof WorkerCommand.Leave leave) {
            Optional.ofNullable(ofGroup.get(leave.pool()))
                    .ifPresent(member -> member.pool().leave(leave));
            handler.accept(new WorkerReply.Answered(List.of()));
        } else {
            WorkerCommand.Fetch fetch = (WorkerCommand.Fetch) command;
            PoolMember member = ofGroup.get(fetch.pool());
            if (member != null) {
                member.pool().fetch(fetch, handler);
            } else if (isStopping) {
                handler.accept(WorkerPool.STOPPING);
            } else if (fetch.session() != null && !fetch.session().isNew()) {
                handler.accept(WorkerPool.EXPIRED);
            } else {
                start(fetch, handler);
            }
        }
    }

    private void start(WorkerCommand.Fetch first, Consumer<WorkerReply> handler) {
        PoolMember member = new PoolMember(loop, client, state, first, router.self(), log, () -> remove(first.pool()));
        members.computeIfAbsent(first.group(), group -> new HashMap<>()).put(first.pool(), member);
        if (!isTicking) {
            nodes = router.nodes();
            scheduleTick();
        }
        member.start(context, router.self());
        removePredecessors(member);
        member.pool().fetch(first, handler);
    }

    /** A node that the others have excluded must not remove their members. */
    private void removePredecessors(PoolMember member) {
        List<String> live = router.nodes().live();
        if (live.contains(router.self())) {
            member.removePredecessors(live);
        }
    }

    private void remove(PoolKey key) {
        members.computeIfPresent(key.group(), (group, ofGroup) -> {
            ofGroup.remove(key);
            return ofGroup.isEmpty() ? null : ofGroup;
        });
        if (isStopping && members.isEmpty()) {
            stopped.tryComplete();
        }
    }

    private List<PoolMember> all() {
        return members.values().stream()
                .flatMap(ofGroup -> ofGroup.values().stream())
                .toList();
    }

    /** Uses one-shot timers, which do not fire in a burst after a process pause. */
    private void scheduleTick() {
        isTicking = !members.isEmpty();
        if (isTicking) {
            loop.schedule(WorkerPool.TICK_MILLIS, () -> {
                scheduleTick();
                all().forEach(member -> member.pool().tick());
                followNodes();
            });
        }
    }

    private void followNodes() {
        WorkerRouter.Nodes previous = nodes;
        nodes = router.nodes();
        if (!nodes.equals(previous)) {
            members.values()
                    .forEach(ofGroup -> ofGroup.forEach((key, member) ->
                            member.pool().setPreferred(nodes.nodeOf(key).equals(router.self()))));
        }
        if (!nodes.live().containsAll(previous.live())) {
            all().forEach(this::removePredecessors);
        }
    }

    private static WorkerReply answer(Map<PoolKey, PoolMember> ofGroup, WorkerCommand.Answer answer) {
        List<WorkerPool> pools = ofGroup.entrySet().stream()
                .filter(member -> member.getKey().account().equals(answer.account()))
                .map(member -> member.getValue().pool())
                .filter(pool -> answer.deliveries().stream().anyMatch(pool::awaits))
                .toList();
        if (!answer.isAuthorized()) {
            WorkerReply.Permissions needed = new WorkerReply.Permissions(new HashSet<>(), new HashSet<>());
            pools.forEach(pool -> pool.addStreams(needed.read(), needed.written()));
            return needed;
        }
        Set<String> stale = new LinkedHashSet<>(answer.deliveries());
        pools.forEach(pool -> pool.answer(answer, stale));
        return new WorkerReply.Answered(List.copyOf(stale));
    }

    /** Converts the error of a member, or of reading its event. */
    public static WorkerReply.Failure toFailure(Throwable cause) {
        if (cause instanceof ProcessingException failed && failed.getCause() instanceof PeerFailure failure) {
            return new WorkerReply.Failure(
                    WorkerReply.Failure.EVENT_FAILED,
                    "the last attempt to process event " + failed.pointer() + " failed: " + failure);
        }
        Throwable original = cause instanceof RejectedException && cause.getCause() instanceof ProblemException denied
                ? denied
                : cause;
        if (HttpErrorMapper.map(original) instanceof ProblemException problem) {
            return new WorkerReply.Failure(problem.status(), String.valueOf(problem.getMessage()));
        }
        LOG.error("Unexpected error in a worker pool", cause);
        return new WorkerReply.Failure(500, "internal error");
    }

    /** Closes all pools, after a short wait for the answers to their deliveries. */
    public Future<Void> stop() {
        isStopping = true;
        all().forEach(member -> member.pool().stop());
        if (members.isEmpty()) {
            stopped.tryComplete();
        } else {
            loop.schedule(
                    DRAIN_MILLIS, () -> all().forEach(member -> member.pool().close()));
        }
        return stopped.future();
    }
}
