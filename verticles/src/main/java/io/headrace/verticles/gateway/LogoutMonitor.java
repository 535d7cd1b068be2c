/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.formats.ProblemException;
import io.headrace.platform.LogLimiter;
import io.headrace.security.AccessService;
import io.headrace.security.LoginFailedException;
import io.headrace.security.Principal;
import io.headrace.security.TicketHolder;
import io.headrace.security.TicketSubject;
import io.headrace.verticles.host.FeatureLevel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * Revokes ticket subjects, and ends the tickets and sessions that the {@link LogoutStore} lists. Confined to the event
 * loop of one gateway instance.
 */
final class LogoutMonitor implements PermissionWatcher.Monitor {
    private static final LogLimiter LOG = new LogLimiter(LoggerFactory.getLogger(LogoutMonitor.class), 1);

    /** Bounds the growth of the store that one caller can cause through one node. */
    static final int MAX_REVOCATIONS_PER_HOUR = 10_000;

    private final Context loop;
    private final GatewaySecurity security;
    private final SharedLookups<UUID, Long> entries = new SharedLookups<>(this::read);
    private final LogoutStore.Listener listener = this::onEntry;

    LogoutMonitor(Context loop, GatewaySecurity security) {
        this.loop = loop;
        this.security = security;
    }

    /**
     * Ends the subject's tickets, and refuses new ones for {@code blockMillis}. Completes when this is durable.
     *
     * @throws ProblemException if the caller revokes too often, or if some node would ignore the revocation
     */
    Future<?> revoke(Principal caller, TicketSubject subject, long blockMillis, FeatureLevel level) {
        long now = security.access.clock().millis();
        if (!level.supports(FeatureLevel.V0_5)) {
            throw new ProblemException(
                    412,
                    "cannot revoke tickets while older nodes can join the cluster; complete its"
                            + " upgrade and wait for format-upgrade-delay, or change the issuer's password"
                            + " to end all its tickets");
        }
        if (!security.revocations.tryAcquire(caller, now)) {
            throw new ProblemException(
                    429,
                    "more than " + MAX_REVOCATIONS_PER_HOUR + " revocations in one hour; retry"
                            + " at the next full hour, or change the issuer's password to end all its tickets");
        }
        long end = now + Math.max(blockMillis, TimeUnit.SECONDS.toMillis(TicketRoutes.MAX_LIFETIME_SECONDS));
        // The block is written first and read last, so a concurrent ticket is either refused or revoked.
        Future<?> blocked = blockMillis == 0 ? Future.succeededFuture() : write(subject.blockKey(), now + blockMillis);
        return blocked.compose(done -> write(subject.revocationKey(), end))
                .recover(cause -> unavailable("revoke tickets", cause));
    }

    /** Returns the last revocation for a new ticket. Fails with {@link ProblemException} if the subject is blocked. */
    @SuppressWarnings("ReferenceEquality")
    Future<Long> admit(TicketSubject subject) {
        if (subject.name().isEmpty() || security.access == AccessService.OPEN) {
            return Future.succeededFuture(0L);
        }
        return readToIssue(subject.revocationKey())
                .compose(revocation -> revocation == 0
                        ? Future.succeededFuture(revocation)
                        : readToIssue(subject.blockKey())
                                .compose(this::requireElapsed)
                                .map(revocation));
    }

    private Future<Long> readToIssue(UUID key) {
        return read(key).recover(cause -> unavailable("issue a ticket", cause));
    }

    private Future<Void> requireElapsed(long blockEndMillis) {
        return security.access.clock().millis() >= blockEndMillis
                ? Future.succeededFuture()
                : Future.failedFuture(new ProblemException(
                        403,
                        "subject was revoked and is blocked; retry after " + Instant.ofEpochMilli(blockEndMillis)));
    }

    /** Checks a ticket that has just been presented. Fails with {@link LoginFailedException} if it was revoked. */
    Future<Void> verify(TicketHolder holder) {
        if (holder.ticketSubject().name().isEmpty()) {
            return Future.succeededFuture();
        }
        return entries.get(holder.ticketSubject().revocationKey())
                .recover(cause -> unavailable("verify the ticket", cause))
                .compose(revocation -> holder.isRevokedBy(revocation)
                        ? Future.failedFuture(holder.loginError("ticket was revoked; obtain a new ticket"))
                        : Future.succeededFuture());
    }

    @Override
    public List<Runnable> watch(Principal principal, Runnable onEnded) {
        if (principal instanceof BrowserSessionManager.SessionUser user) {
            return List.of(entries.watch(user.token().id(), end -> {
                if (end != 0) {
                    user.onLoggedOut();
                    onEnded.run();
                }
            }));
        }
        if (principal instanceof TicketHolder holder
                && !holder.ticketSubject().name().isEmpty()) {
            return List.of(entries.watch(holder.ticketSubject().revocationKey(), revocation -> {
                if (holder.isRevokedBy(revocation)) {
                    holder.end();
                    onEnded.run();
                }
            }));
        }
        return List.of();
    }

    @Override
    public void tick() {
        if (entries.hasWatchers()) {
            security.logouts.watch(listener);
            entries.refresh();
        }
    }

    private void onEntry(UUID key, long endMillis) {
        if (entries.isWatched(key)) {
            loop.runOnContext(nothing -> entries.publish(key, endMillis));
        }
    }

    private Future<Long> read(UUID key) {
        return Future.fromCompletionStage(security.logouts.get(key), loop);
    }

    private Future<Void> write(UUID key, long endMillis) {
        return Future.fromCompletionStage(security.logouts.add(key, endMillis), loop)
                .mapEmpty();
    }

    private static <T> Future<T> unavailable(String action, Throwable cause) {
        LOG.warn("Cannot {}, because the list of revocations is unavailable: {}", action, cause.toString());
        return Future.failedFuture(new ProblemException(
                503, "cannot " + action + " while the list of revocations is unavailable; retry later"));
    }
}
