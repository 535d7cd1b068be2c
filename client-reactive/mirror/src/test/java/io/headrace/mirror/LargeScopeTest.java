/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import static io.headrace.mirror.SimulatedStream.resultOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.mirror.archive.ArchiveTarget;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.NamePageReader;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.mirror.remote.MirrorLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a mirror of a scope whose streams exceed a page, the concurrent polls and the lag report. */
final class LargeScopeTest {
    private static final String SCOPE = "orders";
    private static final int STREAMS = 1_100;
    private static final int PAGE_NAMES = 100;

    private final MirrorLoop loop = MirrorLoop.start();
    private final MirrorTarget origin = archive();
    private final MirrorTarget target = archive();
    private final BlockingQueue<Mirror.Progress> passes = new LinkedBlockingQueue<>();
    private int requests;
    private int maxRequests;
    private int reportedLags;

    @AfterEach
    void closeLoop() {
        loop.close().await();
    }

    private static MirrorTarget archive() {
        return resultOf(ArchiveTarget.open(new InMemoryArchiveStorage(), Runnable::run, new UUID(0, 1)));
    }

    private Future<Void> create(String name) {
        StreamEpoch epoch = new StreamEpoch(0, 1, List.of(new StreamSegment(0, 0, 1)));
        return origin.createStream(new StreamName(SCOPE, name), StreamConfiguration.fixed(1), List.of(epoch));
    }

    @Test
    void followsAllPagesWithBoundedRequests() throws InterruptedException {
        resultOf(origin.createScope(SCOPE));
        origin.setOrigin(SCOPE, new UUID(0, 2));
        IntStream.range(0, STREAMS).forEach(number -> resultOf(create("order-" + number)));
        Mirror mirror = new Mirror(
                loop,
                slowSource(),
                observedTarget(),
                new MirrorSelection(List.of(SCOPE), List.of()),
                new MirrorListener() {},
                passes::add);
        loop.completable(mirror::start).blockingAwait();
        assertThat(passes.take().failures()).isEmpty();
        assertThat(passes.take().changed()).isEmpty();

        loop.completable(() -> origin.delete(new StreamName(SCOPE, "order-999")).compose(done -> create("new")))
                .blockingAwait();
        while (namesOf(target).contains("order-999")) {
            assertThat(passes.take().changed()).isSubsetOf(SCOPE + "/new", SCOPE + "/order-999");
        }

        assertThat(namesOf(target)).isEqualTo(namesOf(origin));
        assertThat(maxRequests).isLessThan(2 * PollLimiter.MAX_RUNNING);
        assertThat(reportedLags).isEqualTo(1_000);
    }

    private List<String> namesOf(MirrorTarget side) {
        return loop.single(() -> side.contents().streams(SCOPE).next()).blockingGet().stream()
                .sorted()
                .toList();
    }

    /** Lists in small pages, and returns bounds in a later turn. */
    private MirrorSource slowSource() {
        return (MirrorSource) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {MirrorSource.class}, (proxy, method, arguments) -> {
                    Object result = method.invoke(origin.contents(), arguments);
                    if (result instanceof NamePageReader all) {
                        Iterator<String> names = resultOf(all.next()).iterator();
                        return (NamePageReader) () -> Future.succeededFuture(Stream.generate(() -> names)
                                .limit(PAGE_NAMES)
                                .filter(Iterator::hasNext)
                                .map(Iterator::next)
                                .toList());
                    }
                    return method.getName().equals("bounds") ? delayed((Future<?>) result) : result;
                });
    }

    private Future<?> delayed(Future<?> result) {
        maxRequests = Math.max(maxRequests, ++requests);
        Promise<Void> turn = Promise.promise();
        loop.execute(turn::complete);
        return turn.future().compose(done -> {
            requests--;
            return result;
        });
    }

    private MirrorTarget observedTarget() {
        return (MirrorTarget) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {MirrorTarget.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("reportLags")) {
                        reportedLags = ((List<?>) arguments[0]).size();
                    }
                    return method.invoke(target, arguments);
                });
    }
}
