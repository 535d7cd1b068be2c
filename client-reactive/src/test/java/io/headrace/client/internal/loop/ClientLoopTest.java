/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.loop;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClosedException;
import io.headrace.client.UnavailableException;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.plugins.RxJavaPlugins;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ClientLoopTest {
    private final ClientLoopGroup loops = ClientLoopGroup.start(1);
    private final ClientLoop loop = loops.all().get(0);

    @AfterEach
    void closeLoops() {
        loops.close().toCompletionStage().toCompletableFuture().join();
    }

    @Test
    void propagatesSupplierErrorToSubscriber() {
        Error thrown = new StackOverflowError();
        loop.<String>single(() -> {
                    throw thrown;
                })
                .test()
                .awaitDone(HANG_SECONDS, SECONDS)
                .assertError(thrown);
        loop.completable(() -> {
                    throw thrown;
                })
                .test()
                .awaitDone(HANG_SECONDS, SECONDS)
                .assertError(thrown);
        loop.single(() -> Future.succeededFuture("still running"))
                .test()
                .awaitDone(HANG_SECONDS, SECONDS)
                .assertResult("still running");
    }

    @Test
    void failsPendingOperationsOnClose() {
        var waiting = loop.single(() -> Promise.promise().future()).test();
        loop.completable(Future::succeededFuture).blockingAwait();
        waiting.assertNotComplete();
        closeLoops();
        waiting.awaitDone(HANG_SECONDS, SECONDS).assertError(ClosedException.class);
        loop.single(() -> Promise.promise().future())
                .test()
                .awaitDone(HANG_SECONDS, SECONDS)
                .assertError(ClosedException.class);
    }

    @Test
    void notifiesRemainingSubscribersWhenOneThrows() {
        List<Throwable> reported = new CopyOnWriteArrayList<>();
        RxJavaPlugins.setErrorHandler(reported::add);
        Error thrown = new StackOverflowError();
        Single<Object> never = loop.single(() -> Promise.promise().future());
        var unused = never.subscribe(result -> {}, cause -> {
            throw thrown;
        });
        var waiting = never.test();
        loop.completable(Future::succeededFuture).blockingAwait();
        closeLoops();
        RxJavaPlugins.setErrorHandler(null);
        waiting.awaitDone(HANG_SECONDS, SECONDS).assertError(ClosedException.class);
        assertThat(reported).extracting(Throwable::getCause).containsExactly(thrown);
    }

    @Test
    void failsSubscriptionStartedDuringShutdown() {
        Promise<Void> hook = Promise.promise();
        loop.completable(() -> {
                    loop.addShutdownHook(hook::future);
                    return Future.succeededFuture();
                })
                .blockingAwait();
        var unused = loops.close();
        TestSubscriber<String> late = new TestSubscriber<>();
        new NeverSubscription(loop, late).begin();
        late.awaitDone(HANG_SECONDS, SECONDS).assertError(ClosedException.class);
        hook.complete();
    }

    @Test
    void retriesOnlyTransientFailures() {
        AtomicInteger calls = new AtomicInteger();
        loop.single(() -> loop.retry(
                        ClientLoop.FOREVER,
                        remaining -> calls.incrementAndGet() < 3
                                ? Future.<String>failedFuture(new UnavailableException("injected failure"))
                                : Future.succeededFuture("done")))
                .test()
                .awaitDone(HANG_SECONDS, SECONDS)
                .assertValue("done");
        loop.single(() -> loop.retry(ClientLoop.FOREVER, remaining -> {
                    calls.incrementAndGet();
                    return Future.<String>failedFuture(new ClosedException("injected failure"));
                }))
                .test()
                .awaitDone(HANG_SECONDS, SECONDS)
                .assertError(ClosedException.class);
        assertThat(calls).hasValue(4);
    }

    /** Group members fail their subscriber from a shutdown hook in the same way. */
    @Test
    void closesEvenIfSubscriberThrowsInOnError() {
        List<Throwable> reported = new CopyOnWriteArrayList<>();
        RxJavaPlugins.setErrorHandler(reported::add);
        Error thrown = new StackOverflowError();
        NeverSubscription subscription = new NeverSubscription(loop, new TestSubscriber<>() {
            @Override
            public void onError(Throwable cause) {
                throw thrown;
            }
        });
        loop.completable(() -> {
                    subscription.begin();
                    loop.addShutdownHook(() -> {
                        subscription.fail(ClientLoop.closedError());
                        return Future.succeededFuture();
                    });
                    return Future.succeededFuture();
                })
                .blockingAwait();
        closeLoops();
        RxJavaPlugins.setErrorHandler(null);
        assertThat(reported).extracting(Throwable::getCause).containsExactly(thrown);
    }

    /** A subscription that never emits. */
    private static final class NeverSubscription extends LoopSubscription<String> {
        NeverSubscription(ClientLoop loop, TestSubscriber<String> subscriber) {
            super(loop, subscriber);
        }

        @Override
        protected void start() {}

        @Override
        protected boolean hasNext() {
            return false;
        }

        @Override
        protected void emitNext() {}

        @Override
        protected void fetchMore() {}

        @Override
        protected void releaseResources() {}
    }
}
