/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ClosedException;
import io.headrace.client.Event;
import io.headrace.client.EventConsumer;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.loop.ClientLoop;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.subjects.CompletableSubject;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Controls the sessions of a {@link GroupConsumer} that calls a handler. Thread-safe. */
final class RunningConsumer implements EventConsumer {

    private static final Logger LOG = LoggerFactory.getLogger(RunningConsumer.class);
    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(15);

    private final ClientLoop loop;
    private final ConsumerState state;
    private final Supplier<Optional<GroupSubscription<?, ?>>> session;
    private final CompletableSubject termination = CompletableSubject.create();

    /** @param session returns the latest session, or empty before the first */
    RunningConsumer(ClientLoop loop, ConsumerState state, Supplier<Optional<GroupSubscription<?, ?>>> session) {
        this.loop = loop;
        this.state = state;
        this.session = session;
    }

    /** Subscribes to the sequence of sessions on the caller's context. */
    void start(String description, Completable sessions) {
        ClientLoop.Cancellable hook = loop.addDrainHook(this::drain);
        Completable left = loop.completable(this::awaitLeave);
        // Leaving cannot succeed while the server is unavailable, so that error is not delayed.
        sessions.onErrorResumeNext(cause -> cause instanceof UnavailableException
                        ? Completable.error(cause)
                        : left.onErrorComplete().andThen(Completable.error(cause)))
                .andThen(left)
                .onErrorComplete(cause -> state.isClosing && cause instanceof ClosedException)
                .doOnError(cause -> {
                    if (!termination.hasObservers()) {
                        LOG.error("{} has stopped", description, cause);
                    }
                })
                .doOnTerminate(hook::cancel)
                .subscribe(termination);
    }

    private Future<Void> awaitLeave() {
        Promise<Void> left = Promise.promise();
        ClientLoop.Cancellable timer = loop.schedule(
                LEAVE_TIMEOUT,
                () -> left.tryFail(new UnavailableException("the reader could not leave its group within "
                        + LEAVE_TIMEOUT.toSeconds() + " s; the events since its last commit may be delivered again")));
        session.get()
                .map(GroupSubscription::left)
                .orElseGet(Future::succeededFuture)
                .onSuccess(left::tryComplete);
        return left.future().onComplete(result -> timer.cancel());
    }

    /** The result succeeds once no call is in progress. It does not depend on the handler's context. */
    private Future<Void> drain() {
        state.isClosing = true;
        Promise<Void> drained = Promise.promise();
        boolean isScheduled = loop.execute(() -> session.get()
                .map(GroupSubscription::drain)
                .orElseGet(Future::succeededFuture)
                .onComplete(result -> drained.complete()));
        return isScheduled ? drained.future() : Future.succeededFuture();
    }

    @Override
    public void pause() {
        state.isPaused = true;
    }

    @Override
    public void resume() {
        state.isPaused = false;
        session.get().ifPresent(GroupSubscription::scheduleTurn);
    }

    @Override
    public void extendTimeout(Event<?> event) {
        loop.execute(() -> session.get().ifPresent(current -> current.extendTimeout(event.pointer())));
    }

    @Override
    public Completable close() {
        if (termination.hasThrowable()) {
            return Completable.complete();
        }
        var unused = drain();
        return completion();
    }

    @Override
    public Completable completion() {
        return loop.onSubscriberContext(termination);
    }
}
