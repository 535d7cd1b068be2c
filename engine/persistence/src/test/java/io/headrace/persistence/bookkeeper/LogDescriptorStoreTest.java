/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.Callback;
import io.headrace.persistence.bookkeeper.LossyProxy.Loss;
import io.headrace.persistence.ensemble.TestEnsemble;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests compare-and-set over a connection that drops requests and responses. */
@Tag("long")
class LogDescriptorStoreTest {
    private static final int SESSION_MILLIS = 30_000;

    @TempDir
    private static Path directory;

    private static TestEnsemble ensemble;

    private final String partition = "test-" + UUID.randomUUID();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private LossyProxy proxy;
    private ZooKeeperSession session;
    private LogDescriptorStore nodes;

    @BeforeAll
    static void start() throws Exception {
        ensemble = TestEnsemble.start(directory);
        BookKeeperLogStore.connect(LogOptions.of(ensemble.connectString())).close();
    }

    @AfterAll
    static void stop() {
        ensemble.close();
    }

    @BeforeEach
    void connect() throws Exception {
        proxy = LossyProxy.to(ensemble.connectString());
        session = new ZooKeeperSession(proxy.address(), SESSION_MILLIS);
        nodes = new LogDescriptorStore(session, timer, 60_000);
    }

    @AfterEach
    void disconnect() {
        session.close();
        proxy.close();
        timer.shutdownNow();
    }

    @Test
    void appliesWritesExactlyOnceDespiteMessageLoss() {
        LogDescriptorStore.VersionedDescriptor stored = read();
        assertThat(stored.version()).isEqualTo(LogDescriptorStore.ABSENT);
        int version = 0;
        for (Loss loss :
                new Loss[] {Loss.RESPONSE, Loss.NONE, Loss.REQUEST, Loss.RESPONSE, Loss.REQUEST, Loss.RESPONSE}) {
            LogDescriptor next = stored.descriptor()
                    .withEpoch(stored.descriptor().epoch() + 1)
                    .withAttempt(UUID.randomUUID());
            proxy.dropNext(loss);
            LogDescriptorStore.WriteResult outcome = write(stored.version(), next);
            assertThat(outcome.applied()).as("lost: %s", loss).isTrue();
            assertThat(outcome.stored()).isEqualTo(new LogDescriptorStore.VersionedDescriptor(next, version));
            assertThat(read()).isEqualTo(outcome.stored());
            stored = outcome.stored();
            version++;
        }
        assertThat(proxy.losses()).isEqualTo(5);
    }

    @Test
    void reportsConflictWhenResponseIsLost() {
        LogDescriptorStore.VersionedDescriptor stored = read();
        LogDescriptor winner = stored.descriptor().withEpoch(1).withAttempt(UUID.randomUUID());
        LogDescriptor loser = stored.descriptor().withEpoch(1).withAttempt(UUID.randomUUID());
        write(stored.version(), winner);
        proxy.dropNext(Loss.RESPONSE);
        LogDescriptorStore.WriteResult outcome = write(stored.version(), loser);
        assertThat(outcome.applied()).isFalse();
        assertThat(outcome.stored()).isEqualTo(new LogDescriptorStore.VersionedDescriptor(winner, 0));
    }

    /** Simulates a write that is retried on a new connection although the first attempt was applied. */
    @Test
    void treatsDuplicateWriteAsApplied() {
        LogDescriptorStore.VersionedDescriptor stored = read();
        LogDescriptor original = stored.descriptor().withEpoch(100).withAttempt(UUID.randomUUID());
        assertThat(write(stored.version(), original).applied()).isTrue();
        LogDescriptorStore.WriteResult retried = write(stored.version(), original);
        assertThat(retried.applied()).isTrue();
        assertThat(retried.stored().version()).isEqualTo(stored.version() + 1);

        LogDescriptor other = original.withEpoch(101).withAttempt(UUID.randomUUID());
        LogDescriptorStore.WriteResult rejected = write(stored.version(), other);
        assertThat(rejected.applied()).isFalse();
        assertThat(rejected.stored().descriptor()).isEqualTo(original);
    }

    @Test
    void completesWriteAfterSessionExpiry() throws Exception {
        LogDescriptorStore.VersionedDescriptor stored = read();
        ZooKeeper expiring = session.client();
        ZooKeeperSessionExpirer.expire(expiring, ensemble.connectString());
        LogDescriptor next = stored.descriptor().withEpoch(1).withAttempt(UUID.randomUUID());
        assertThat(write(stored.version(), next)).isEqualTo(new LogDescriptorStore.WriteResult(true, stored(next, 0)));
        assertThat(session.client()).isNotSameAs(expiring);
        session.client()
                .create("/ephemeral-" + partition, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
    }

    @Test
    void retriesFailedSessionReplacement() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        CompletableFuture<ZooKeeper> replaced = new CompletableFuture<>();
        ZooKeeperSession.ClientFactory clientFactory = watcher -> {
            if (attempts.incrementAndGet() == 2) {
                throw new OutOfMemoryError("injected failure: unable to create thread");
            }
            ZooKeeper client = new ZooKeeper(ensemble.connectString(), SESSION_MILLIS, watcher);
            if (attempts.get() == 3) {
                replaced.complete(client);
            }
            return client;
        };
        try (ZooKeeperSession failing = new ZooKeeperSession(proxy.address(), clientFactory)) {
            nodes = new LogDescriptorStore(failing, timer, 60_000);
            LogDescriptorStore.VersionedDescriptor stored = read();
            ZooKeeperSessionExpirer.expire(failing.client(), ensemble.connectString());
            replaced.get(HANG_SECONDS, TimeUnit.SECONDS);
            assertThat(read()).isEqualTo(stored);
        }
    }

    private static LogDescriptorStore.VersionedDescriptor stored(LogDescriptor descriptor, int version) {
        return new LogDescriptorStore.VersionedDescriptor(descriptor, version);
    }

    private LogDescriptorStore.VersionedDescriptor read() {
        return await(callback -> nodes.read(partition, callback));
    }

    private LogDescriptorStore.WriteResult write(int version, LogDescriptor descriptor) {
        return await(callback -> nodes.write(partition, version, descriptor, callback));
    }

    private static <T> T await(Consumer<Callback<T>> call) {
        CompletableFuture<T> future = new CompletableFuture<>();
        call.accept(Callback.of(future::complete, future::completeExceptionally));
        return future.orTimeout(HANG_SECONDS, TimeUnit.SECONDS).join();
    }
}
