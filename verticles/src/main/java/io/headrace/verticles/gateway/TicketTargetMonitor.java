/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.formats.ProblemException;
import io.headrace.security.LoginFailedException;
import io.headrace.security.Principal;
import io.headrace.security.TicketHolder;
import io.headrace.security.TicketTarget;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Ends tickets whose streams or tables have been deleted. Confined to the event loop of one gateway instance. */
final class TicketTargetMonitor {
    /** Repeated lookups are spread over this time, so that many streams do not cause a burst. */
    private static final int SPREAD_MILLIS = 2_000;

    /** Shorter than the time that a WebSocket has to authenticate, so that its peer is told to retry. */
    private static final int LOOKUP_TIMEOUT_SECONDS = 5;

    /** @param hasKeys false for a stream of values */
    record Description(String id, boolean hasKeys) {}

    private final Vertx vertx;
    private final GatewayCommandSender partitions;

    /** The holders that share the scheduled or running lookup of a target. */
    private final Map<TicketTarget, Set<TicketHolder>> waiting = new HashMap<>();

    TicketTargetMonitor(Vertx vertx, GatewayCommandSender partitions) {
        this.vertx = vertx;
        this.partitions = partitions;
    }

    /** Describes what has the target's name now. Fails with {@link ProblemException}, with status 404 if nothing has. */
    Future<Description> describe(TicketTarget target) {
        if (target.isTable()) {
            return partitions
                    .submit(
                            new StreamCommand.GetTableConfiguration(target.scope(), target.name()),
                            StreamReply.Table.class)
                    .map(table -> {
                        StreamReply.Identity identity = table.identity();
                        if (identity == null) {
                            throw new ProblemException(404, target + " does not exist");
                        }
                        return new Description(identity.id().toString(), true);
                    });
        }
        return partitions
                .submit(
                        new StreamCommand.GetStreamConfiguration(new StreamName(target.scope(), target.name())),
                        StreamReply.Configuration.class)
                .map(stream -> new Description(
                        stream.identity().id().toString(),
                        stream.configuration().storesRecords()));
    }

    private static boolean isMissing(Throwable cause) {
        return cause instanceof ProblemException problem && problem.status() == 404;
    }

    private Future<Boolean> exists(TicketTarget target) {
        return describe(target)
                .timeout(LOOKUP_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .map(found -> found.id.equals(target.id()))
                .recover(cause -> isMissing(cause)
                        ? Future.succeededFuture(false)
                        : Future.failedFuture(new ProblemException(
                                503, "cannot verify the ticket while " + target + " is unavailable; retry later")));
    }

    /** Checks a ticket that has just been presented. Fails with {@link LoginFailedException} if it has ended. */
    Future<Principal> verify(TicketHolder holder) {
        return Future.all(holder.targets().stream()
                        .map(target -> verify(holder, target))
                        .toList())
                .map(verified -> holder);
    }

    private Future<Void> verify(TicketHolder holder, TicketTarget target) {
        return exists(target)
                .compose(
                        exists -> exists ? Future.succeededFuture() : Future.failedFuture(holder.deletedError(target)));
    }

    /** Checks a ticket in use again soon. It stays valid while a lookup fails, so that a failover disconnects nobody. */
    void recheck(TicketHolder holder) {
        for (TicketTarget target : holder.targets()) {
            waiting.computeIfAbsent(target, this::schedule).add(holder);
        }
    }

    private Set<TicketHolder> schedule(TicketTarget target) {
        Set<TicketHolder> holders = new HashSet<>();
        vertx.setTimer(1L + Math.floorMod(target.hashCode(), SPREAD_MILLIS), timer -> exists(target)
                .onComplete(found -> {
                    waiting.remove(target);
                    if (found.succeeded() && !found.result()) {
                        holders.forEach(TicketHolder::onTargetDeleted);
                    }
                }));
        return holders;
    }
}
