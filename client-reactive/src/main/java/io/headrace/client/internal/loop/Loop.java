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

/** One event loop. Objects that are bound to it may be used only on it, which {@link #check} enforces. */
public final class Loop {
    /** A deadline that never comes. */
    public static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE / 2);

    private static final Duration MAX_SHUTDOWN = Duration.ofSeconds(3);

    private final ContextInternal context;

    /** Tasks to run when the loop ends, in the order of registration. */
    private final Set<Runnable> endings = new LinkedHashSet<>();

    /** Tasks to finish before the loop ends. */
    private final Set<Supplier<Future<Void>>> shutdownHooks = new LinkedHashSet<>();

    /** Set when the loop has begun to end. */
    private @Nullable Future<Void> ending;

    private volatile boolean ended;

    Loop(ContextInternal context) {
        this.context = context;
    }

    /**
     * Runs {@code task} in a later turn of this loop. False if the loop has ended: then it never runs, and whoever waits for it
     * has to be told by the caller. May be called by any thread.
     */
    public boolean execute(Runnable task) {
        if (ended) {
            return false;
        }
        try {
            context.runOnContext(nothing -> task.run());
            return true;
        } catch (RejectedExecutionException e) {
            return false; // its thread has ended since
        }
    }

    /**
     * Registers a task that fails pending work when the loop ends. Runs it at once if the loop has ended. The result
     * cancels the registration.
     */
    public Cancellable whenEnding(Runnable task) {
        check();
        if (ended) {
            task.run();
            return () -> {};
        }
        Runnable ending = () -> task.run();
        endings.add(ending);
        return () -> endings.remove(ending);
    }

    /**
     * Registers a task to be finished before the loop ends, such as telling others. The loop waits for it only for a
     * short time. The result cancels the registration.
     */
    public Cancellable beforeEnding(Supplier<Future<Void>> task) {
        check();
        Supplier<Future<Void>> hook = () -> task.get();
        shutdownHooks.add(hook);
        return () -> shutdownHooks.remove(hook);
    }

    /** Runs the registered tasks. When this succeeds, the loop's thread may be stopped. */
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
     * Calls code that may lead to code of the user and throw anything. Exceptions go to RxJava's handler for
     * undeliverable errors, so that the caller can go on with other calls.
     */
    public static <T> void call(Consumer<? super T> code, T argument) {
        try {
            code.accept(argument);
        } catch (Throwable e) {
            RxJavaPlugins.onError(e);
        }
    }

    /** Whether the loop has begun to end. Tasks that are given to {@link #beforeEnding} from now on do not run. */
    boolean isEnding() {
        return ending != null;
    }

    /** The error for calls on a loop that has ended. */
    public static ClosedException closed() {
        return new ClosedException("the client was closed");
    }

    public boolean inLoop() {
        return context.nettyEventLoop().inEventLoop();
    }

    /** Throws if the caller is not on this loop, which would be a mistake in this module. */
    public void check() {
        if (!inLoop()) {
            throw new IllegalStateException("to be called on its event loop, not by " + Thread.currentThread());
        }
    }

    /** Runs {@code task} on this loop after {@code delay}, which is at least a millisecond, unless it is cancelled before. */
    public Cancellable after(Duration delay, Runnable task) {
        check();
        long id = context.setTimer(Math.max(1, delay.toMillis()), fired -> task.run());
        return () -> context.owner().cancelTimer(id);
    }

    /** The pauses of a client between attempts: from 10 ms to half a second. */
    public static Backoff newBackoff() {
        return new Backoff(10, 500);
    }

    /**
     * Makes a call, and repeats it after a pause while it fails temporarily, until the deadline or the end of this loop.
     *
     * @param call is given the time that is left
     */
    public <T> Future<T> retry(Duration deadline, Function<Duration, Future<T>> call) {
        Promise<T> result = Promise.promise();
        Cancellable ending = whenEnding(() -> result.tryFail(closed()));
        attempt(call, System.nanoTime() + deadline.toNanos(), newBackoff(), result);
        return result.future().onComplete(ended -> ending.cancel());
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

    /** Asks the question on this loop, for each subscription anew. */
    public <T> Single<T> single(Supplier<Future<T>> question) {
        return Single.create(answer -> ask(question, answer::onSuccess, answer::tryOnError));
    }

    /** Does the same for a question without a result. */
    public Completable completable(Supplier<Future<Void>> question) {
        return Completable.create(answer -> ask(question, done -> answer.onComplete(), answer::tryOnError));
    }

    private <T> void ask(Supplier<Future<T>> question, Consumer<? super T> onSuccess, Consumer<Throwable> onFailure) {
        boolean isAsked = execute(() -> {
            Cancellable ending = whenEnding(() -> onFailure.accept(closed()));
            answerTo(question)
                    .onComplete(answered -> ending.cancel())
                    .onComplete(answer -> call(onSuccess, answer), cause -> call(onFailure, cause));
        });
        if (!isAsked) {
            onFailure.accept(closed());
        }
    }

    /** Asks the question, and turns an exception into a failed future: code of the user may throw anything. */
    private static <T> Future<T> answerTo(Supplier<Future<T>> question) {
        try {
            return question.get();
        } catch (Throwable e) {
            return Future.failedFuture(e);
        }
    }

    /** Something that may happen later. */
    @FunctionalInterface
    public interface Cancellable {
        /** Cancels it, unless it has happened. */
        void cancel();
    }
}
