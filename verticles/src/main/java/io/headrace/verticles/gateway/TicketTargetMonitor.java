/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.formats.ProblemException;
import io.headrace.security.LoginFailedException;
import io.headrace.security.Principal;
import io.headrace.security.TicketHolder;
import io.headrace.security.TicketTarget;
import io.headrace.verticles.host.FeatureLevel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Checks the streams and tables of tickets, and ends those whose target has been deleted. Confined to the event loop of one
 * gateway instance.
 */
final class TicketTargetMonitor implements PermissionWatcher.Monitor {
    private static final int TICKS_PER_LISTING = 2;
    private static final int LISTING_TIMEOUT_SECONDS = 5;

    /**
     * @param hasKeys false for a stream of values
     * @param separatesKeys false if a record may contain bytes that were appended for another key
     */
    record Description(String id, boolean hasKeys, boolean separatesKeys) {
        private static final Description MISSING = new Description("", false, false);
    }

    private final Context loop;
    private final GatewayCommandSender partitions;
    private final Map<Integer, PartitionTargets> byPartition = new HashMap<>();
    private long ticks;

    TicketTargetMonitor(Context loop, GatewayCommandSender partitions) {
        this.loop = loop;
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
                        return new Description(identity.id().toString(), true, true);
                    });
        }
        return partitions
                .submit(
                        new StreamCommand.GetStreamConfiguration(new StreamName(target.scope(), target.name())),
                        StreamReply.Configuration.class)
                .map(stream -> new Description(
                        stream.identity().id().toString(),
                        stream.configuration().storesRecords(),
                        stream.configuration().hasWholeEvents()));
    }

    /** Explains why a ticket cannot read a stream that does not {@linkplain Description#separatesKeys separate keys}. */
    static String describeUncheckedAppends(TicketTarget target) {
        return "a ticket cannot read " + target + " by key, because an earlier version may have stored incomplete"
                + " events in it; if its producers were trusted, add the tag " + StreamConfiguration.WHOLE_EVENTS_TAG
                + " to the stream";
    }

    private static boolean hasStatus(Throwable cause, int status) {
        return cause instanceof ProblemException problem && problem.status() == status;
    }

    private Future<Description> describeOrMissing(TicketTarget target) {
        return onLoop(describe(target))
                .recover(cause -> hasStatus(cause, 404)
                        ? Future.succeededFuture(Description.MISSING)
                        : Future.failedFuture(cause));
    }

    /** Without a context, a future would report its timeout on another thread. */
    private <T> Future<T> onLoop(Future<T> future) {
        return Future.fromCompletionStage(future.toCompletionStage(), loop);
    }

    private SharedLookups<TicketTarget, Description> lookupsOf(TicketTarget target) {
        return byPartition.computeIfAbsent(partitions.partitionOf(target.scope()), PartitionTargets::new).lookups;
    }

    /** Checks a ticket that has just been presented. Fails with {@link LoginFailedException} if it has ended. */
    Future<?> verify(TicketHolder holder) {
        return Future.all(
                holder.targets().stream().map(target -> verify(holder, target)).toList());
    }

    private Future<Void> verify(TicketHolder holder, TicketTarget target) {
        return lookupsOf(target)
                .get(target.withId(""))
                .recover(cause -> Future.failedFuture(new ProblemException(
                        503, "cannot verify the ticket while " + target + " is unavailable; retry later")))
                .compose(found -> {
                    if (!found.id().equals(target.id())) {
                        return Future.failedFuture(holder.loginError(
                                "ticket has ended because " + target + " was deleted; obtain a new ticket"));
                    }
                    // An earlier version may have issued the ticket.
                    return found.separatesKeys() || !holder.readsByKey(target)
                            ? Future.succeededFuture()
                            : Future.failedFuture(holder.loginError(describeUncheckedAppends(target)));
                });
    }

    /** A ticket in use stays valid while a partition is unavailable, so that a failover disconnects nobody. */
    @Override
    public List<Runnable> watch(Principal principal, Runnable onEnded) {
        return principal instanceof TicketHolder holder
                ? holder.targets().stream()
                        .map(target -> watch(holder, target, onEnded))
                        .toList()
                : List.of();
    }

    private Runnable watch(TicketHolder holder, TicketTarget target, Runnable onEnded) {
        return lookupsOf(target).watch(target.withId(""), found -> {
            if (!found.id().equals(target.id())) {
                holder.end();
                onEnded.run();
            }
        });
    }

    @Override
    public void tick() {
        if (ticks++ % TICKS_PER_LISTING == 0) {
            byPartition.values().forEach(PartitionTargets::listDeletions);
        }
    }

    private final class PartitionTargets {
        private final int partition;
        private final SharedLookups<TicketTarget, Description> lookups =
                new SharedLookups<>(TicketTargetMonitor.this::describeOrMissing);
        private StreamCommand.ListDeletions next = new StreamCommand.ListDeletions(0, 0);
        private boolean isListing;

        PartitionTargets(int partition) {
            this.partition = partition;
        }

        void listDeletions() {
            if (isListing || !lookups.hasWatchers()) {
                return;
            }
            if (!partitions.featureLevel().supports(FeatureLevel.V0_5)) {
                // The owner may be an older node, which keeps no list.
                lookups.invalidateAll();
                lookups.refresh();
                return;
            }
            isListing = true;
            onLoop(partitions.listDeletions(partition, next))
                    .timeout(LISTING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .onComplete(listed -> {
                        isListing = false;
                        if (listed.succeeded()) {
                            invalidate(listed.result());
                        }
                        lookups.refresh();
                    });
        }

        private void invalidate(StreamReply.Deletions deletions) {
            next = new StreamCommand.ListDeletions(deletions.owner(), deletions.count());
            if (!deletions.complete()) {
                lookups.invalidateAll();
            }
            for (StreamName name : deletions.names()) {
                lookups.invalidate(new TicketTarget(false, name.scope(), name.stream(), ""));
                lookups.invalidate(new TicketTarget(true, name.scope(), name.stream(), ""));
            }
        }
    }
}
