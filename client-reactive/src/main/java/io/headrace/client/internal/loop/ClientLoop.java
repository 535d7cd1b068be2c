/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.loop;

import io.headrace.client.ClosedException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.vertx.ApplicationContexts;
import io.headrace.client.internal.vertx.EventLoopContexts;
import io.headrace.client.internal.vertx.UndeploymentGuard;
import io.headrace.codecs.flow.Backoff;
import io.headrace.codecs.wire.MirroredNotice;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.CompletableOnSubscribe;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.core.SingleOnSubscribe;
import io.reactivex.rxjava3.plugins.RxJavaPlugins;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client event loop. Objects bound to a loop must be accessed only from its thread, as enforced by {@link #checkInLoop}.
 */
public final class ClientLoop {
    /** An effectively infinite timeout. */
    public static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE / 2);

    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(3);

    private final Context context;
    private final InstantSource clock;

    /** Whether the loop runs on the application's Vert.x instance. */
    private final boolean isShared;

    /** Tasks to run when the loop closes, in registration order. */
    private final Set<Runnable> closeHooks = new LinkedHashSet<>();

    /** Asynchronous tasks to complete before the loop closes. */
    private final Set<Supplier<Future<Void>>> shutdownHooks = new LinkedHashSet<>();

    private final Set<Supplier<Future<Void>>> drainHooks = ConcurrentHashMap.newKeySet();

    /** Non-null once the loop has started closing. */
    private @Nullable Future<Void> closeFuture;

    private volatile boolean isClosed;

    ClientLoop(Context context, boolean isShared, InstantSource clock) {
        this.clock = clock;
        this.context = context;
        this.isShared = isShared;
    }

    /** Returns the loop's own context, which belongs to no verticle. */
    public Context context() {
        return context;
    }

    /**
     * Schedules {@code task} for a later turn of this loop. Thread-safe.
     *
     * @return false if the loop is closed, in which case the task never runs and the caller must notify any waiters
     */
    public boolean execute(Runnable task) {
        if (isClosed) {
            return false;
        }
        try {
            context.runOnContext(ignored -> task.run());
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
    public Cancellable addCloseHook(Runnable task) {
        checkInLoop();
        if (isClosed) {
            task.run();
            return () -> {};
        }
        Runnable hook = () -> task.run();
        closeHooks.add(hook);
        return () -> closeHooks.remove(hook);
    }

    /**
     * Registers an asynchronous task, such as leaving a reader group, to complete before the loop closes. The loop
     * waits for it only briefly.
     *
     * @return a handle that cancels the registration
     */
    public Cancellable addShutdownHook(Supplier<Future<Void>> task) {
        checkInLoop();
        Supplier<Future<Void>> hook = () -> task.get();
        shutdownHooks.add(hook);
        return () -> shutdownHooks.remove(hook);
    }

    /**
     * Registers a task that finishes the application's work while all of the client is still usable. On a shared Vert.x
     * instance, undeploying the caller's verticle also runs it. Thread-safe.
     *
     * @param task must be thread-safe and idempotent, and limit its own duration
     * @return a handle that cancels the registration
     */
    public Cancellable addDrainHook(Supplier<Future<Void>> task) {
        drainHooks.add(task);
        Runnable unregister = isShared ? ApplicationContexts.closeWithCaller(context.owner(), task) : () -> {};
        Runnable unguard = isShared ? UndeploymentGuard.runBeforeCallerStops(context.owner(), task) : () -> {};
        return () -> {
            drainHooks.remove(task);
            unguard.run();
            unregister.run();
        };
    }

    /** Runs the drain hooks. Thread-safe. */
    Future<?> drain() {
        return Future.join(drainHooks.stream().map(Supplier::get).toList());
    }

    /** Runs the remaining hooks. Once the result succeeds, the loop's thread can be stopped. */
    Future<Void> close() {
        Promise<Void> done = Promise.promise();
        execute(() -> startClose().onComplete(ignored -> done.tryComplete()));
        return isClosed ? Future.succeededFuture() : done.future();
    }

    private Future<Void> startClose() {
        Future<Void> existing = closeFuture;
        if (existing != null) {
            return existing;
        }
        Promise<Void> done = Promise.promise();
        closeFuture = done.future();
        List<Future<Void>> hookResults =
                List.copyOf(shutdownHooks).stream().map(ClientLoop::tryInvoke).toList();
        Promise<Void> waited = Promise.promise();
        Cancellable timeout = schedule(SHUTDOWN_TIMEOUT, waited::tryComplete);
        Future.join(hookResults).onComplete(all -> waited.tryComplete());
        waited.future().onComplete(ignored -> {
            timeout.cancel();
            isClosed = true;
            List.copyOf(closeHooks).forEach(task -> invokeSafely(Runnable::run, task));
            closeHooks.clear();
            done.tryComplete();
        });
        return done.future();
    }

    /**
     * Invokes a callback that may run user code. Any exception is routed to RxJava's undeliverable error handler, so
     * that the caller can continue with other callbacks.
     */
    public static <T> void invokeSafely(Consumer<? super T> callback, T argument) {
        try {
            callback.accept(argument);
        } catch (Throwable e) {
            RxJavaPlugins.onError(e);
        }
    }

    /**
     * Returns whether the loop has started closing. Tasks passed to {@link #addShutdownHook} after that point are not run.
     */
    boolean isClosing() {
        return closeFuture != null;
    }

    /** Creates the exception for calls on a closed loop. */
    public static ClosedException closedError() {
        return new ClosedException("client is closed");
    }

    /** Returns the wall-clock time. Unlike timers, it advances while the machine is suspended. */
    public long currentTimeMillis() {
        return clock.millis();
    }

    public boolean inLoop() {
        return EventLoopContexts.inEventLoop(context);
    }

    /** Throws if the caller is not on this loop, which indicates a bug in this module. */
    public void checkInLoop() {
        if (!inLoop()) {
            throw new IllegalStateException(
                    "must be called on the owning event loop, but was called on " + Thread.currentThread());
        }
    }

    /**
     * Schedules {@code task} to run on this loop after {@code delay}, unless the loop has closed by then. The minimum
     * delay is one millisecond.
     */
    public Cancellable schedule(Duration delay, Runnable task) {
        checkInLoop();
        long id = EventLoopContexts.setTimer(context, Math.max(1, delay.toMillis()), () -> {
            // A shared thread outlives the loop, so periodic tasks would otherwise run forever.
            if (!isClosed) {
                task.run();
            }
        });
        return () -> context.owner().cancelTimer(id);
    }

    /** Returns a future that succeeds after {@code delay}, or never if the loop closes first. */
    public Future<Void> delay(Duration delay) {
        Promise<Void> elapsed = Promise.promise();
        var unused = schedule(delay, elapsed::complete);
        return elapsed.future();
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
        Cancellable closeHook = addCloseHook(() -> result.tryFail(closedError()));
        attempt(call, System.nanoTime() + deadline.toNanos(), newBackoff(), result);
        return result.future().onComplete(ignored -> closeHook.cancel());
    }

    /** Returns whether a call that failed with {@code cause} must give up instead of retrying after {@code delay}. */
    public static boolean isTooLateToRetry(long deadlineNanos, Duration delay, Throwable cause) {
        // A last attempt without time for a response would replace the explanation with a timeout.
        Duration needed = MirroredNotice.isIn(cause.getMessage()) ? delay.plusSeconds(1) : delay;
        return deadlineNanos - System.nanoTime() <= needed.toNanos();
    }

    private <T> void attempt(
            Function<Duration, Future<T>> call, long deadlineNanos, Backoff backoff, Promise<T> result) {
        call.apply(Duration.ofNanos(deadlineNanos - System.nanoTime())).onComplete(result::tryComplete, cause -> {
            Duration delay = backoff.nextWithJitter();
            boolean isExpired = isTooLateToRetry(deadlineNanos, delay, cause);
            if (isExpired || !ClientErrors.of(cause).isRetryable()) {
                result.tryFail(cause);
            } else if (!result.future().isComplete()) {
                schedule(delay, () -> attempt(call, deadlineNanos, backoff, result));
            }
        });
    }

    /**
     * Returns the place where the calling subscriber must be signalled. A client with its own Vert.x instance ignores
     * the caller's context.
     */
    public SubscriberContext subscriberContext() {
        return isShared ? SubscriberContext.current() : SubscriberContext.NONE;
    }

    /** Like {@link Single#create}, but signals each observer on its {@link #subscriberContext}. */
    public <T> Single<T> createSingle(SingleOnSubscribe<T> source) {
        return Single.create(source).lift(observer -> subscriberContext().bind(observer));
    }

    /** Like {@link Completable#create}, but signals each observer on its {@link #subscriberContext}. */
    public Completable createCompletable(CompletableOnSubscribe source) {
        return onSubscriberContext(Completable.create(source));
    }

    /** Moves the result of {@code source} to each observer's {@link #subscriberContext}. */
    public Completable onSubscriberContext(Completable source) {
        return source.lift(observer -> subscriberContext().bind(observer));
    }

    /** Returns a {@link Single} that runs the operation on this loop for each subscription. */
    public <T> Single<T> single(Supplier<Future<T>> operation) {
        return createSingle(emitter -> submit(operation, emitter::onSuccess, emitter::tryOnError));
    }

    /**
     * Like {@link #single(Supplier)}, but first computes the operation's input on the subscribing thread, which may
     * change the application's objects as soon as it has subscribed.
     */
    public <I, T> Single<T> single(Supplier<I> input, Function<I, Future<T>> operation) {
        return createSingle(emitter -> {
            I captured = input.get();
            submit(() -> operation.apply(captured), emitter::onSuccess, emitter::tryOnError);
        });
    }

    /** Like {@link #single(Supplier, Function)}, for an operation without a result. */
    public <I> Completable completable(Supplier<I> input, Function<I, Future<Void>> operation) {
        return single(input, captured -> operation.apply(captured).map(true)).ignoreElement();
    }

    /** Like {@link #single(Supplier)}, for an operation without a result. */
    public Completable completable(Supplier<Future<Void>> operation) {
        return createCompletable(emitter -> submit(operation, done -> emitter.onComplete(), emitter::tryOnError));
    }

    /** Subscribes to a result of the public API on behalf of code on this loop, and completes the future on the loop. */
    public <T> Future<T> toFuture(Single<T> source) {
        Promise<T> result = Promise.promise();
        Cancellable closeHook = addCloseHook(() -> result.tryFail(closedError()));
        var unused = source.subscribe(
                value -> execute(() -> result.tryComplete(value)), cause -> execute(() -> result.tryFail(cause)));
        return result.future().onComplete(ignored -> closeHook.cancel());
    }

    private <T> void submit(
            Supplier<Future<T>> operation, Consumer<? super T> onSuccess, Consumer<Throwable> onFailure) {
        boolean isScheduled = execute(() -> {
            Cancellable closeHook = addCloseHook(() -> onFailure.accept(closedError()));
            tryInvoke(operation)
                    .onComplete(ignored -> closeHook.cancel())
                    .onComplete(result -> invokeSafely(onSuccess, result), cause -> invokeSafely(onFailure, cause));
        });
        if (!isScheduled) {
            onFailure.accept(closedError());
        }
    }

    /** Invokes the operation, which may run user code, and converts any exception to a failed future. */
    private static <T> Future<T> tryInvoke(Supplier<Future<T>> operation) {
        try {
            return operation.get();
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
