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
import io.headrace.verticles.host.FeatureLevel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Ends tickets whose streams or tables have been deleted. Confined to the event loop of one gateway instance. */
final class TicketTargetMonitor implements PermissionWatcher.Monitor {
    private static final int TICKS_PER_LISTING = 2;
    private static final int LISTING_TIMEOUT_SECONDS = 5;

    /** @param hasKeys false for a stream of values */
    record Description(String id, boolean hasKeys) {}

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

    private static boolean hasStatus(Throwable cause, int status) {
        return cause instanceof ProblemException problem && problem.status() == status;
    }

    /** Returns the ID of what has the target's name now, or an empty string if nothing has. */
    private Future<String> currentId(TicketTarget target) {
        return onLoop(describe(target))
                .map(Description::id)
                .recover(cause -> hasStatus(cause, 404) ? Future.succeededFuture("") : Future.failedFuture(cause));
    }

    /** Without a context, a future would report its timeout on another thread. */
    private <T> Future<T> onLoop(Future<T> future) {
        return Future.fromCompletionStage(future.toCompletionStage(), loop);
    }

    private SharedLookups<TicketTarget, String> idsOf(TicketTarget target) {
        return byPartition.computeIfAbsent(partitions.partitionOf(target.scope()), PartitionTargets::new).ids;
    }

    /** Checks a ticket that has just been presented. Fails with {@link LoginFailedException} if it has ended. */
    Future<?> verify(TicketHolder holder) {
        return Future.all(
                holder.targets().stream().map(target -> verify(holder, target)).toList());
    }

    private Future<Void> verify(TicketHolder holder, TicketTarget target) {
        return idsOf(target)
                .get(target.withId(""))
                .recover(cause -> Future.failedFuture(new ProblemException(
                        503, "cannot verify the ticket while " + target + " is unavailable; retry later")))
                .compose(id -> id.equals(target.id())
                        ? Future.succeededFuture()
                        : Future.failedFuture(holder.deletedError(target)));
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
        return idsOf(target).watch(target.withId(""), id -> {
            if (!id.equals(target.id())) {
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
        private final SharedLookups<TicketTarget, String> ids =
                new SharedLookups<>(TicketTargetMonitor.this::currentId);
        private StreamCommand.ListDeletions next = new StreamCommand.ListDeletions(0, 0);
        private boolean isListing;

        PartitionTargets(int partition) {
            this.partition = partition;
        }

        void listDeletions() {
            if (isListing || !ids.hasWatchers()) {
                return;
            }
            if (!partitions.featureLevel().supports(FeatureLevel.V0_5)) {
                // The owner may be an older node, which keeps no list.
                ids.invalidateAll();
                ids.refresh();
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
                        ids.refresh();
                    });
        }

        private void invalidate(StreamReply.Deletions deletions) {
            next = new StreamCommand.ListDeletions(deletions.owner(), deletions.count());
            if (!deletions.complete()) {
                ids.invalidateAll();
            }
            for (StreamName name : deletions.names()) {
                ids.invalidate(new TicketTarget(false, name.scope(), name.stream(), ""));
                ids.invalidate(new TicketTarget(true, name.scope(), name.stream(), ""));
            }
        }
    }
}
