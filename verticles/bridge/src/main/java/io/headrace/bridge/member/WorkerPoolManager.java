/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.StreamName;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.ProblemException;
import io.headrace.platform.LogLimiter;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link WorkerPool}s of a node. Confined to the event loop of the membership manager. */
public final class WorkerPoolManager {
    private static final Logger LOG = LoggerFactory.getLogger(WorkerPoolManager.class);

    /** The longest timeout of a worker's delivery. The member's own timeout is longer, because it would end the pool. */
    public static final Duration MAX_ACK_TIMEOUT = Duration.ofHours(12);

    private static final int LOG_LINES_PER_INTERVAL = 5;

    private final Context context;
    private final PeerMembershipManager memberships;
    private final MemoryLimiter state;
    private final String node;
    private final LogLimiter log = new LogLimiter(LOG, LOG_LINES_PER_INTERVAL);

    /** Keyed by group, and then by {@link WorkerCommand.Fetch#poolKey}. */
    private final Map<String, Map<String, WorkerPool>> pools = new HashMap<>();

    /** @param node the ID of this node */
    public WorkerPoolManager(Context context, PeerMembershipManager memberships, MemoryLimiter state, String node) {
        this.context = context;
        this.memberships = memberships;
        this.state = state;
        this.node = node;
    }

    /** Returns the start of the IDs of all deliveries that a node makes. */
    public static String deliveryPrefix(String node) {
        return digest(node) + "-";
    }

    /** Returns a short hash of a text in hexadecimal digits, which is the same on all nodes. */
    public static String digest(String text) {
        return Long.toHexString(
                UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).getLeastSignificantBits() << 16 >>> 16);
    }

    /** Executes a command. The future does not fail. */
    public Future<WorkerReply> handle(WorkerCommand command) {
        return Future.succeededFuture(command)
                .compose(received -> received instanceof WorkerCommand.Fetch fetch
                        ? fetch(fetch)
                        : Future.succeededFuture(answer((WorkerCommand.Answer) received)))
                .otherwise(WorkerPoolManager::toFailure);
    }

    private Future<WorkerReply> fetch(WorkerCommand.Fetch request) {
        MemoryLimiter.Reservation memory = state.reserve(request.owner(), PeerLimits.SUBSCRIPTION_BYTES);
        return Future.succeededFuture(request)
                .compose(admitted -> poolOf(admitted).fetch(admitted))
                .andThen(replied -> memory.release());
    }

    private WorkerPool poolOf(WorkerCommand.Fetch request) {
        String key = request.poolKey();
        WorkerPool pool = pools.getOrDefault(request.group(), Map.of()).get(key);
        return pool != null ? pool : start(request, key);
    }

    private WorkerPool start(WorkerCommand.Fetch request, String key) {
        String group = request.group();
        // With the same name after a restart, the member replaces its predecessor without waiting for the session
        // timeout.
        var reader = new PeerMembershipManager.Reader(StreamName.of(group), "workers-" + digest(key + node));
        ConsumerOptions options = request.consumerOptions().withAckTimeout(MAX_ACK_TIMEOUT.multipliedBy(2));
        MemoryLimiter.Reservation memory = state.reserve(request.owner(), PeerLimits.SUBSCRIPTION_BYTES);
        WorkerPool pool =
                new WorkerPool(context, request.owner(), options.onFailure(), deliveryPrefix(node), log, () -> {
                    memory.release();
                    pools.computeIfPresent(group, (name, ofGroup) -> {
                        ofGroup.remove(key);
                        return ofGroup.isEmpty() ? null : ofGroup;
                    });
                });
        pools.computeIfAbsent(group, name -> new HashMap<>()).put(key, pool);
        // All streams are authorized in advance, because no worker may be waiting when the member acquires a segment.
        memberships
                .streamsOf(reader.group())
                .compose(streams ->
                        Future.all(streams.stream().map(pool::authorize).toList()))
                .map(authorized -> {
                    pool.join(() -> memberships.join(
                            reader,
                            options,
                            reader.name(),
                            pool,
                            stream -> pool.authorize(stream.toString()),
                            0,
                            () -> {}));
                    return pool;
                })
                .onFailure(cause -> pool.sendError(reader.name(), cause));
        return pool;
    }

    private WorkerReply answer(WorkerCommand.Answer answer) {
        Exception error = PeerMessage.parse(answer.reason()).error();
        List<WorkerPool> candidates = pools.getOrDefault(answer.group(), Map.of()).values().stream()
                .filter(pool -> pool.owner().account().equals(answer.account()))
                .filter(pool -> answer.deliveries().stream().anyMatch(pool::awaits))
                .toList();
        if (!answer.isAuthorized()) {
            WorkerReply.Permissions needed = new WorkerReply.Permissions(new HashSet<>(), new HashSet<>());
            candidates.forEach(pool -> pool.addStreams(needed.read(), needed.written()));
            return needed;
        }
        List<String> stale = new ArrayList<>();
        for (String delivery : answer.deliveries()) {
            if (candidates.stream().noneMatch(pool -> pool.answer(delivery, answer.kind(), error))) {
                stale.add(delivery);
            }
        }
        return new WorkerReply.Answered(stale);
    }

    static WorkerReply.Failure toFailure(Throwable cause) {
        if (HttpErrorMapper.map(cause) instanceof ProblemException problem) {
            return new WorkerReply.Failure(problem.status(), String.valueOf(problem.getMessage()));
        }
        LOG.error("Unexpected error in a worker pool", cause);
        return new WorkerReply.Failure(500, "internal error");
    }

    /** Closes all pools. */
    public void close() {
        pools.values().stream()
                .flatMap(ofGroup -> ofGroup.values().stream())
                .toList()
                .forEach(WorkerPool::close);
    }
}
