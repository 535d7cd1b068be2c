/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.HeadraceException;
import io.headrace.client.ProcessingException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Enforces a member's acknowledgement and drain timeouts. Confined to the event loop. */
final class DeliveryTimer {
    private static final long MAX_CHECK_INTERVAL_MILLIS = 1_000;

    private final GroupEnvironment environment;
    private final ConsumerOptions options;
    private final boolean hasHandler;
    private final Supplier<Stream<PendingDelivery<?>>> unanswered;
    private Cancellable timer = () -> {};

    DeliveryTimer(
            GroupEnvironment environment,
            ConsumerOptions options,
            boolean hasHandler,
            Supplier<Stream<PendingDelivery<?>>> unanswered) {
        this.environment = environment;
        this.options = options;
        this.hasHandler = hasHandler;
        this.unanswered = unanswered;
    }

    void start(EventDispatcher.Owner member) {
        long millis = Math.min(
                MAX_CHECK_INTERVAL_MILLIS,
                Math.min(
                                options.ackTimeout().toMillis(),
                                options.sessionTimeout().toMillis())
                        / 4);
        timer = environment.schedule(environment.untilNextTick(Duration.ofMillis(millis)), () -> {
            start(member);
            check(member);
        });
    }

    void stop() {
        timer.cancel();
    }

    private void check(EventDispatcher.Owner member) {
        long now = environment.nanoTime();
        if (!hasHandler && !member.hasLease(now)) {
            // Another member may take over, so the subscriber must not start the deliveries that it has queued.
            unanswered.get().toList().forEach(PendingDelivery::recall);
        }
        List<PendingDelivery<?>> overdue = unanswered
                .get()
                .filter(delivery -> delivery.isOverdue(now, options.ackTimeout()))
                .toList();
        if (hasHandler) {
            overdue.forEach(PendingDelivery::timeOut);
        } else if (!overdue.isEmpty()) {
            // The subscriber may still be working on the event, so a redelivery could overtake it.
            member.fail(new ProcessingException(
                    overdue.get(0).event().pointer(),
                    "was not acknowledged within " + options.ackTimeout().toMillis()
                            + " ms; call ack or nack for every delivery, or increase ConsumerOptions.ackTimeout",
                    null));
        }
    }

    /** Fails a drain that has not completed within the drain timeout. */
    void limitDrain(Promise<Void> drain) {
        Cancellable limit = environment.schedule(options.drainTimeout(), () -> drain.tryFail(drainError()));
        drain.future().onComplete(result -> limit.cancel());
    }

    private HeadraceException drainError() {
        String limit = " within the drain timeout of " + options.drainTimeout().toMillis() + " ms";
        String remedy = ", and will be delivered again; shorten the call, or increase ConsumerOptions.drainTimeout";
        return unanswered
                .get()
                .findFirst()
                .<HeadraceException>map(call ->
                        new ProcessingException(call.event().pointer(), "was not processed" + limit + remedy, null))
                .orElseGet(() -> new UnavailableException("the output was not committed" + limit));
    }
}
