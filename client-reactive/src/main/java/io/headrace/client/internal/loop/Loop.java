/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.loop;

import io.headrace.client.ClosedException;
import io.headrace.client.internal.Errors;
import io.headrace.codecs.flow.Backoff;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.plugins.RxJavaPlugins;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client event loop. Objects bound to a loop must be accessed only from its thread, as enforced by {@link #check}.
 */
public final class Loop {
    /** An effectively infinite timeout. */
    public static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE / 2);

    private static final Duration MAX_SHUTDOWN = Duration.ofSeconds(3);

    private final ContextInternal context;

    /** Tasks to run when the loop closes, in registration order. */
    private final Set<Runnable> endings = new LinkedHashSet<>();

    /** Asynchronous tasks to complete before the loop closes. */
    private final Set<Supplier<Future<Void>>> shutdownHooks = new LinkedHashSet<>();

    /** Non-null once the loop has started closing. */
    private @Nullable Future<Void> ending;

    private volatile boolean ended;

    Loop(ContextInternal context) {
        this.context = context;
    }

    /**
     * Schedules {@code task} for a later turn of this loop. Thread-safe.
     *
     * @return false if the loop is closed, in which case the task never runs and the caller must notify any waiters
     */
    public boolean execute(Runnable task) {
        if (ended) {
            return false;
        }
        try {
            context.runOnContext(nothing -> task.run());
            return true;
        } catch (RejectedExecutionException e) {
            return false; // the thread terminated after the check above
        }
    }

    /**
     * Registers a task that fails pending work when the loop closes. Runs it immediately if the loop is already closed.
     *
     * @return a handle that cancels the registration
     */
    public Cancellable whenEnding(Runnable task) {
        check();
        if (ended) {
            task.run();
            return () -> {};
        }
        Runnable hook = () -> task.run();
        endings.add(hook);
        return () -> endings.remove(hook);
    }

    /**
     * Registers an asynchronous task, such as leaving a reader group, to complete before the loop closes. The loop
     * waits for it only briefly.
     *
     * @return a handle that cancels the registration
     */
    public Cancellable beforeEnding(Supplier<Future<Void>> task) {
        check();
        Supplier<Future<Void>> hook = () -> task.get();
        shutdownHooks.add(hook);
        return () -> shutdownHooks.remove(hook);
    }

    /** Runs the registered hooks. Once the result succeeds, the loop's thread can be stopped. */
    Future<Void> end() {
        Promise<Void> done = Promise.promise();
        execute(() -> beginEnd().onComplete(over -> done.tryComplete()));
        return ended ? Future.succeededFuture() : done.future();
    }

    private Future<Void> beginEnd() {
        Future<Void> begun = ending;
        if (begun != null) {
            return begun;
        }
        Promise<Void> done = Promise.promise();
        ending = done.future();
        List<Future<Void>> asked =
                List.copyOf(shutdownHooks).stream().map(Loop::answerTo).toList();
        Promise<Void> waited = Promise.promise();
        Cancellable limit = after(MAX_SHUTDOWN, waited::tryComplete);
        Future.join(asked).onComplete(all -> waited.tryComplete());
        waited.future().onComplete(over -> {
            limit.cancel();
            ended = true;
            List.copyOf(endings).forEach(task -> call(Runnable::run, task));
            endings.clear();
            done.tryComplete();
        });
        return done.future();
    }

    /**
     * Invokes a callback that may run user code. Any exception is routed to RxJava's undeliverable error handler, so
     * that the caller can continue with other callbacks.
     */
    public static <T> void call(Consumer<? super T> code, T argument) {
        try {
            code.accept(argument);
        } catch (Throwable e) {
            RxJavaPlugins.onError(e);
        }
    }

    /**
     * Returns whether the loop has started closing. Tasks passed to {@link #beforeEnding} after that point are not run.
     */
    boolean isEnding() {
        return ending != null;
    }

    /** Creates the exception for calls on a closed loop. */
    public static ClosedException closed() {
        return new ClosedException("client is closed");
    }

    public boolean inLoop() {
        return context.nettyEventLoop().inEventLoop();
    }

    /** Throws if the caller is not on this loop, which indicates a bug in this module. */
    public void check() {
        if (!inLoop()) {
            throw new IllegalStateException(
                    "must be called on the owning event loop, but was called on " + Thread.currentThread());
        }
    }

    /** Schedules {@code task} to run on this loop after {@code delay}. The minimum delay is one millisecond. */
    public Cancellable after(Duration delay, Runnable task) {
        check();
        long id = context.setTimer(Math.max(1, delay.toMillis()), fired -> task.run());
        return () -> context.owner().cancelTimer(id);
    }

    /** Creates the client's standard retry backoff, from 10 ms to 500 ms. */
    public static Backoff newBackoff() {
        return new Backoff(10, 500);
    }

    /**
     * Invokes {@code call} and retries transient failures with backoff until the deadline expires or the loop closes.
     *
     * @param call receives the remaining time
     */
    public <T> Future<T> retry(Duration deadline, Function<Duration, Future<T>> call) {
        Promise<T> result = Promise.promise();
        Cancellable closeHook = whenEnding(() -> result.tryFail(closed()));
        attempt(call, System.nanoTime() + deadline.toNanos(), newBackoff(), result);
        return result.future().onComplete(ignored -> closeHook.cancel());
    }

    private <T> void attempt(Function<Duration, Future<T>> call, long endNanos, Backoff backoff, Promise<T> result) {
        call.apply(Duration.ofNanos(endNanos - System.nanoTime())).onComplete(result::tryComplete, cause -> {
            Duration pause = backoff.nextWithJitter();
            boolean isLate = endNanos - System.nanoTime() <= pause.toNanos();
            if (isLate || !Errors.of(cause).isRetryable()) {
                result.tryFail(cause);
            } else if (!result.future().isComplete()) {
                after(pause, () -> attempt(call, endNanos, backoff, result));
            }
        });
    }

    /** Returns a {@link Single} that runs the operation on this loop for each subscription. */
    public <T> Single<T> single(Supplier<Future<T>> question) {
        return Single.create(answer -> ask(question, answer::onSuccess, answer::tryOnError));
    }

    /** Like {@link #single}, for an operation without a result. */
    public Completable completable(Supplier<Future<Void>> question) {
        return Completable.create(answer -> ask(question, done -> answer.onComplete(), answer::tryOnError));
    }

    private <T> void ask(Supplier<Future<T>> question, Consumer<? super T> onSuccess, Consumer<Throwable> onFailure) {
        boolean isAsked = execute(() -> {
            Cancellable closeHook = whenEnding(() -> onFailure.accept(closed()));
            answerTo(question)
                    .onComplete(ignored -> closeHook.cancel())
                    .onComplete(result -> call(onSuccess, result), cause -> call(onFailure, cause));
        });
        if (!isAsked) {
            onFailure.accept(closed());
        }
    }

    /** Invokes the operation, which may run user code, and converts any exception to a failed future. */
    private static <T> Future<T> answerTo(Supplier<Future<T>> question) {
        try {
            return question.get();
        } catch (Throwable e) {
            return Future.failedFuture(e);
        }
    }

    /** A handle to a scheduled task. */
    @FunctionalInterface
    public interface Cancellable {
        /** Cancels the task if it has not run yet. */
        void cancel();
    }
}
