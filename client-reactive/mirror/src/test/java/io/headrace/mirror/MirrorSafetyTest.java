/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import static io.headrace.mirror.SimulatedStream.resultOf;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.mirror.archive.ArchiveTarget;
import io.headrace.mirror.endpoint.ByteRange;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.mirror.remote.MirrorLoop;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Verifies that a mirror between two in-memory archives neither destroys nor omits acknowledged data. */
final class MirrorSafetyTest {
    private static final StreamName STREAM = new StreamName("shop", "orders");
    private static final TableName TABLE = new TableName("other", "table");
    private static final TableConfiguration SETTINGS = TableConfiguration.of(1, 2, 0);

    private final MirrorLoop loop = MirrorLoop.start();
    private final MirrorTarget origin = archive();
    private final MirrorTarget target = archive();
    private final Map<String, Future<?>> stubs = new HashMap<>();
    private final List<String> calls = new ArrayList<>();
    private final CompletableFuture<Mirror.Progress> progress = new CompletableFuture<>();
    private final Mirror mirror = new Mirror(
            loop,
            spy(MirrorSource.class, origin.contents()),
            spy(MirrorTarget.class, target),
            new MirrorSelection(List.of("shop", "other"), List.of()),
            new MirrorListener() {},
            progress::complete);

    @AfterEach
    void closeLoop() {
        loop.close().toCompletionStage().toCompletableFuture().join();
    }

    @Test
    void preservesAllScopesWhenSourceHasDiverged() {
        origin.setOrigin("shop", new UUID(0, 2));
        origin.setOrigin("other", new UUID(0, 3));
        target.setOrigin("shop", new UUID(0, 2));
        target.setOrigin("other", new UUID(0, 3));
        resultOf(append(target));
        resultOf(target.createTable(TABLE, SETTINGS));

        assertThat(firstPass().failures().toString()).contains("the source has lost data");
        assertThat(callsSoFar()).doesNotContain("configure", "deleteTable", "complete");
    }

    @Test
    void rejectsSourceWithoutScopeIdsThatHasNoneOfTheData() {
        resultOf(append(target));
        resultOf(origin.delete(STREAM));

        assertThatThrownBy(() -> run(mirror::start)).hasMessageContaining("does not continue the copy of scope shop");
    }

    @Test
    void copiesDeletionFromSourceWithoutScopeIds() {
        resultOf(append(origin));
        resultOf(append(target));
        StreamName gone = new StreamName("shop", "gone");
        StreamEpoch first = new StreamEpoch(0, 1, List.of(new StreamSegment(0, 0, 1)));
        resultOf(target.createStream(gone, StreamConfiguration.fixed(1), List.of(first)));
        resultOf(target.skip(gone, 0, 8));

        assertThat(firstPass().failures()).isEmpty();
        assertThat(callsSoFar()).contains("delete");
    }

    @Test
    void rejectsReleaseAfterLateWrite() {
        assertThat(firstPass().failures()).isEmpty();

        assertThatThrownBy(() -> run(() -> append(origin).compose(end -> mirror.release())))
                .hasMessageContaining("new writes to shop/orders");
    }

    @Test
    void rejectsReleaseDuringCommit() {
        stubs.put("hasCommittingTransactions", Future.succeededFuture(true));
        assertThat(firstPass().failures()).isEmpty();

        assertThatThrownBy(() -> run(mirror::release)).hasMessageContaining("new writes to shop/orders");
    }

    @Test
    void claimsTablesBeforeStreamsCatchUp() {
        resultOf(append(origin));
        resultOf(origin.createTable(TABLE, SETTINGS));
        resultOf(origin.createTableSegment("other/index/0", 0));
        Promise<Long> append = Promise.promise();
        stubs.put("append", append.future());

        run(mirror::start);

        assertThat(callsSoFar()).contains("createTable", "createTableSegment");
        run(() -> {
            mirror.stop();
            append.complete(8L);
            return Future.succeededFuture();
        });
    }

    private Mirror.Progress firstPass() {
        run(mirror::start);
        return progress.orTimeout(HANG_SECONDS, TimeUnit.SECONDS).join();
    }

    private void run(Supplier<Future<Void>> operation) {
        loop.completable(operation).timeout(HANG_SECONDS, TimeUnit.SECONDS).blockingAwait();
    }

    private List<String> callsSoFar() {
        return loop.single(() -> Future.succeededFuture(List.copyOf(calls))).blockingGet();
    }

    private static Future<Long> append(MirrorTarget side) {
        return side.append(
                STREAM,
                new ByteRange(0, 0, 8),
                (from, maxBytes) -> Future.succeededFuture(Unpooled.wrappedBuffer(new byte[8])));
    }

    private static MirrorTarget archive() {
        MirrorTarget side = resultOf(ArchiveTarget.open(new InMemoryArchiveStorage(), Runnable::run, new UUID(0, 1)));
        resultOf(side.createScope("shop"));
        resultOf(side.createScope("other"));
        StreamEpoch first = new StreamEpoch(0, 1, List.of(new StreamSegment(0, 0, 1)));
        resultOf(side.createStream(STREAM, StreamConfiguration.fixed(1), List.of(first)));
        return side;
    }

    private <T> T spy(Class<T> type, T delegate) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            calls.add(method.getName());
            Future<?> stub = stubs.get(method.getName());
            return stub != null ? stub : method.invoke(delegate, args);
        }));
    }
}
