/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Loop;
import io.headrace.persistence.bookkeeper.LogDescriptor.LedgerRef;
import io.headrace.persistence.ensemble.TestEnsemble;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.InterceptedBookKeeper;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how descriptors and ledgers are handled during failover, rollover and truncation. */
@Tag("long")
class LogFailoverTest {
    private static final int MAX_PENDING_BYTES = 2 << 20;
    private static final int SHORT_LEASE_MILLIS = 4_000;

    @TempDir
    private static Path directory;

    private static TestEnsemble ensemble;
    private static BookKeeperLogStore store;

    /** A second store for the same logs, simulating another process. */
    private static BookKeeperLogStore otherStore;

    private final TestLog logs = new TestLog("test-" + UUID.randomUUID());

    @BeforeAll
    static void start() throws InterruptedException {
        ensemble = TestEnsemble.start(directory);
        LogOptions options = LogOptions.of(ensemble.connectString()).withRollBytes(10_000);
        store = BookKeeperLogStore.connect(options);
        otherStore = BookKeeperLogStore.connect(options);
    }

    @AfterAll
    static void closeAll() {
        otherStore.close();
        store.close();
        ensemble.close();
    }

    @AfterEach
    void stop() {
        logs.close();
    }

    @Test
    void deletesLedgersOnTruncation() throws Exception {
        PartitionLog log = logs.open(store);
        logs.append(log, 100);
        List<LedgerRef> before = descriptor().ledgers();
        assertThat(before).hasSizeGreaterThan(5);

        logs.truncate(log, 95);
        eventually(() -> descriptor().ledgers().size() < before.size()
                && !descriptor().isTruncated(0)
                && Collections.disjoint(existingLedgerIds(), ids(removedLedgers(before))));
        assertThat(descriptor().ledgers().get(0).firstFrame()).isLessThanOrEqualTo(95);
        assertThat(existingLedgerIds()).containsAll(ids(descriptor().ledgers()));
        logs.read(log, 95, 100);
    }

    /**
     * Uses a separate log per iteration. With a shared log, each iteration would add a ledger and thus a step, so the
     * test would never finish.
     */
    @Test
    void recoversFromCrashAtAnyStepOfOpen() {
        boolean opened = false;
        for (int steps = 0; !opened; steps++) {
            try (TestLog log = new TestLog(logs.partition() + "-" + steps)) {
                log.append(log.open(store), 25);
                opened = openAndCrash(log, steps);
                PartitionLog next = log.open(store);
                assertThat(next.nextFrame()).as("after %s steps", steps).isEqualTo(26);
                log.append(next, 1);
                log.read(log.open(store), 1, 26);
            }
        }
    }

    @Test
    void recoversFromRepeatedCrashesDuringOpen() {
        logs.append(logs.open(store), 25);
        for (int steps = 2; steps < 12; steps++) {
            openAndCrash(logs, steps);
        }
        PartitionLog next = logs.open(store);
        assertThat(next.nextFrame()).isEqualTo(26);
        logs.read(next, 1, 25);
    }

    /**
     * Ownership changes repeatedly during writes and rollovers. Acknowledged frames must survive at their original
     * positions.
     */
    @Test
    void preservesAcknowledgedFramesOnFailoverDuringWrites() {
        PartitionLog owner = logs.open(store);
        long acknowledged = 0;
        for (int round = 0; round < 6; round++) {
            List<CompletableFuture<Done>> appends = new ArrayList<>();
            for (int i = 0; i < 5 + 4 * round; i++) {
                appends.add(logs.appendAsync(owner));
            }
            CompletableFuture<PartitionLog> opening = logs.openAsync(round % 2 == 0 ? otherStore : store);
            while (!opening.isDone() && appends.size() < 100) {
                appends.add(logs.appendAsync(owner));
                logs.await(logs.call(callback -> callback.done(Done.DONE)));
            }
            PartitionLog next = logs.await(opening);
            assertThat(next.epoch()).isGreaterThan(owner.epoch());
            acknowledged += countAcknowledged(appends);
            assertThat(next.nextFrame()).isGreaterThan(acknowledged);
            logs.read(next, 1, next.nextFrame() - 1);
            acknowledged = next.nextFrame() - 1;
            owner = next;
        }
    }

    @Test
    void rejectsAppendsAndTruncationFromFencedOwner() {
        PartitionLog previous = logs.open(store);
        logs.append(previous, 7);
        PartitionLog owner = logs.open(otherStore);
        List<CompletableFuture<Done>> rejected = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            rejected.add(logs.appendAsync(previous));
            logs.append(owner, 1);
        }
        assertThat(countAcknowledged(rejected)).isZero();
        assertThatThrownBy(() -> logs.truncate(previous, 5))
                .isInstanceOfSatisfying(
                        LogException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(LogException.Kind.FENCED));
        logs.read(logs.open(store), 1, 57);
    }

    /** Simulates a process pause: appends time out before the owner detects that it has been replaced. */
    @Test
    void reportsFencedWhenAppendTimesOutAfterFailover() throws InterruptedException {
        LogOptions options = LogOptions.of(ensemble.connectString()).withTimeouts(1, 15_000);
        BookKeeperLogStore.ClientFactory clientFactory = () ->
                new InterceptedBookKeeper(BookKeeperLogStore.configuration(options), LogFailoverTest::dropAppends);
        try (BookKeeperLogStore unresponsive = BookKeeperLogStore.connect(options, clientFactory)) {
            PartitionLog previous = logs.open(unresponsive);
            logs.open(store);
            assertAppendFails(previous, LogException.Kind.FENCED);
        }
    }

    /**
     * Before failing, the log checks its ownership. Late acknowledgements during that check could complete a rollover,
     * even though the frames appended in the meantime are not in any ledger.
     */
    @Test
    void preservesFramesAcknowledgedDuringOwnershipCheck() throws Exception {
        DelayedAppends delayed = new DelayedAppends();
        try (LossyProxy zooKeeper = LossyProxy.to(ensemble.connectString())) {
            LogOptions options = new LogOptions(
                    zooKeeper.address(),
                    1,
                    1,
                    1,
                    10_000,
                    600_000,
                    MAX_PENDING_BYTES,
                    60_000,
                    15_000,
                    30_000,
                    Optional.empty());
            BookKeeperLogStore.ClientFactory clientFactory =
                    () -> new InterceptedBookKeeper(BookKeeperLogStore.configuration(options), delayed::wrap);
            try (BookKeeperLogStore slow = BookKeeperLogStore.connect(options, clientFactory)) {
                PartitionLog log = logs.open(slow);
                logs.append(log, 8);
                int ledgers = descriptor().ledgers().size();
                delayed.hold();
                List<CompletableFuture<Done>> appends = new ArrayList<>();
                eventually(() -> {
                    appends.add(logs.appendAsync(log));
                    return descriptor().ledgers().size() > ledgers;
                });
                logs.truncate(log, 1); // waits for the descriptor update that adds the next ledger
                zooKeeper.block();
                for (long bytes = 0; bytes <= 2 * MAX_PENDING_BYTES; bytes += TestLog.FRAME_BYTES) {
                    appends.add(logs.appendAsync(log));
                }
                logs.await(logs.<Done>call(callback -> callback.done(Done.DONE)));
                delayed.release();
                logs.await(appends.get(0));
                zooKeeper.unblock();
                long acknowledged = 8 + appends.stream().filter(this::succeeds).count();
                PartitionLog next = logs.open(store);
                assertThat(next.nextFrame()).isGreaterThan(acknowledged);
                logs.read(next, 1, acknowledged);
            }
        }
    }

    private boolean succeeds(CompletableFuture<Done> future) {
        try {
            logs.await(future);
            return true;
        } catch (LogException e) {
            return false;
        }
    }

    /** Intercepts bookie requests and delays appends until they are released. */
    private static final class DelayedAppends {
        private final List<Callable<Object>> delayedCalls = new ArrayList<>();
        private boolean isDelaying;

        BookieClient wrap(BookieClient bookies) {
            return (BookieClient) Proxy.newProxyInstance(
                    BookieClient.class.getClassLoader(),
                    new Class<?>[] {BookieClient.class},
                    (proxy, method, arguments) ->
                            call(method.getName().equals("addEntry"), () -> method.invoke(bookies, arguments)));
        }

        private synchronized @Nullable Object call(boolean isAppend, Callable<Object> call) throws Exception {
            return isAppend && isDelaying ? delayedCalls.add(call) : call.call();
        }

        synchronized void hold() {
            isDelaying = true;
        }

        synchronized void release() throws Exception {
            isDelaying = false;
            for (Callable<Object> call : delayedCalls) {
                call.call();
            }
        }
    }

    private static BookieClient dropAppends(BookieClient bookies) {
        return (BookieClient) Proxy.newProxyInstance(
                BookieClient.class.getClassLoader(),
                new Class<?>[] {BookieClient.class},
                (proxy, method, arguments) ->
                        method.getName().equals("addEntry") ? null : method.invoke(bookies, arguments));
    }

    /** Simulates re-replication of a lost bookie, which closes the ledger. */
    @Test
    void reopensAfterLedgerIsClosedWithoutOwnerChange() {
        PartitionLog log = logs.open(store);
        logs.append(log, 3);
        List<LedgerRef> ledgers = descriptor().ledgers();
        long current = ledgers.get(ledgers.size() - 1).id();
        logs.await(logs.<LedgerHandle>call(callback -> otherStore.ledgers().recover(current, logs.loop(), callback)));
        assertAppendFails(log, LogException.Kind.UNAVAILABLE);
        logs.read(logs.open(store), 1, 3);
    }

    /** Only the epoch is incremented, so the bookies acknowledge as if they had lost the fenced state. */
    @Test
    void doesNotAcknowledgeWithExpiredLease() throws Exception {
        try (LossyProxy zooKeeper = LossyProxy.to(ensemble.connectString());
                BookKeeperLogStore isolated = BookKeeperLogStore.connect(
                        LogOptions.of(zooKeeper.address()).withSessionTimeout(SHORT_LEASE_MILLIS))) {
            PartitionLog previous = logs.open(isolated);
            logs.append(previous, 1);
            zooKeeper.block();
            long isolatedAt = System.nanoTime();
            write(descriptor().withEpoch(previous.epoch() + 1));
            eventually(() -> System.nanoTime() - isolatedAt > TimeUnit.MILLISECONDS.toNanos(SHORT_LEASE_MILLIS));
            CompletableFuture<Done> append = logs.appendAsync(previous);
            zooKeeper.unblock();
            assertThat(succeeds(append)).isFalse();
        }
    }

    private void assertAppendFails(PartitionLog log, LogException.Kind kind) {
        assertThatThrownBy(() -> logs.append(log, 1))
                .isInstanceOfSatisfying(
                        LogException.class,
                        failure -> assertThat(failure.kind())
                                .as(failure.getMessage())
                                .isEqualTo(kind));
    }

    /**
     * Returns the number of acknowledged appends, asserting that they form a prefix and that the rest failed with
     * FENCED.
     */
    private int countAcknowledged(List<CompletableFuture<Done>> appends) {
        int acknowledged = 0;
        int rejected = 0;
        for (CompletableFuture<Done> future : appends) {
            try {
                logs.await(future);
                acknowledged++;
                assertThat(rejected)
                        .as("appends rejected before an acknowledged append")
                        .isZero();
            } catch (LogException e) {
                assertThat(e.kind()).as(e.getMessage()).isEqualTo(LogException.Kind.FENCED);
                rejected++;
            }
        }
        return acknowledged;
    }

    @Test
    void ignoresUnusedLedgerInDescriptor() {
        PartitionLog log = logs.open(store);
        logs.append(log, 3);
        // Simulate an owner that crashed during rollover with frames 4 and 5 in flight.
        LogDescriptor rolling = descriptor();
        List<LedgerRef> ledgers = new ArrayList<>(rolling.ledgers());
        ledgers.add(new LedgerRef(emptyLedger(), 6));
        write(rolling.withLedgers(ledgers));

        PartitionLog next = logs.open(store);
        assertThat(next.nextFrame()).isEqualTo(4);
        logs.append(next, 2);
        logs.read(logs.open(store), 1, 5);
    }

    @Test
    void reportsGapInChainAsCorruption() {
        logs.append(logs.open(store), 50);
        LogDescriptor intact = descriptor();
        List<LedgerRef> ledgers = new ArrayList<>(intact.ledgers());
        LedgerRef lost = ledgers.remove(2);
        write(intact.withLedgers(ledgers));
        logs.assertOpenFails(store, LogException.Kind.CORRUPT);

        // Nothing was deleted, so the log opens once the descriptor is repaired.
        ledgers.add(2, lost);
        write(descriptor().withLedgers(ledgers));
        logs.read(logs.open(store), 1, 50);
    }

    @Test
    void reportsMissingLedgerAsCorruptionUnlessTruncated() throws Exception {
        logs.append(logs.open(store), 50);
        LedgerRef first = descriptor().ledgers().get(0);
        delete(first);
        logs.assertOpenFails(store, LogException.Kind.CORRUPT);

        write(descriptor().withTruncation(descriptor().ledgers().get(1).firstFrame()));
        try (BookKeeperLogStore next = connectWithShortLease()) {
            PartitionLog log = logs.open(next);
            logs.read(log, log.firstFrame(), 50);
            eventually(() -> !descriptor().ledgers().contains(first));
        }
    }

    @Test
    void keepsFencedLedgersUntilPreviousLeaseHasExpired() throws Exception {
        logs.append(logs.open(store), 1);
        List<Long> fenced = new ArrayList<>(ids(descriptor().ledgers()));
        logs.open(otherStore); // leaves an empty ledger
        fenced.addAll(ids(descriptor().ledgers()));
        try (BookKeeperLogStore next = connectWithShortLease()) {
            long replacedAt = System.nanoTime();
            logs.truncate(logs.open(next), 2);

            eventually(() -> !existingLedgerIds().containsAll(fenced));
            assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - replacedAt))
                    .isGreaterThanOrEqualTo(SHORT_LEASE_MILLIS);
            eventually(() -> Collections.disjoint(existingLedgerIds(), fenced));
        }
    }

    private static BookKeeperLogStore connectWithShortLease() throws InterruptedException {
        return BookKeeperLogStore.connect(
                LogOptions.of(ensemble.connectString()).withSessionTimeout(SHORT_LEASE_MILLIS));
    }

    @Test
    void doesNotTreatCorruptDescriptorAsEmptyLog() throws Exception {
        logs.append(logs.open(store), 1);
        String path = LogDescriptorStore.ROOT + "/" + logs.partition();
        byte[] intact = store.session().client().getData(path, false, null);
        byte[] corrupt = intact.clone();
        corrupt[20]++;
        store.session().client().setData(path, corrupt, -1);
        logs.assertOpenFails(store, LogException.Kind.CORRUPT);
        store.session().client().setData(path, intact, -1);
        logs.read(logs.open(store), 1, 1);
    }

    @Test
    void assignsDistinctEpochsToConcurrentOwners() {
        List<CompletableFuture<PartitionLog>> openings = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            openings.add(logs.openAsync(i % 2 == 0 ? store : otherStore));
        }
        Set<Long> epochs = new HashSet<>();
        PartitionLog newest = null;
        for (CompletableFuture<PartitionLog> opening : openings) {
            PartitionLog log = opening.handle((opened, cause) -> opened).join();
            if (log != null) {
                assertThat(epochs.add(log.epoch())).isTrue();
                newest = newest == null || log.epoch() > newest.epoch() ? log : newest;
            }
        }
        assertThat(newest).isNotNull();
        PartitionLog owner = logs.open(store);
        logs.append(owner, 3);
        logs.read(logs.open(store), 1, 3);
    }

    @Test
    void survivesZooKeeperSessionExpiry() throws Exception {
        PartitionLog log = logs.open(store);
        logs.append(log, 3);
        ZooKeeper expiring = store.session().client();
        ZooKeeperSessionExpirer.expire(expiring, ensemble.connectString());
        logs.truncate(log, 2);
        eventually(() -> store.session().client() != expiring);
        logs.append(log, 3);
        logs.read(logs.open(store), 2, 6);
    }

    /** The default BookKeeper client would retry only after the session timeout, which is one hour in this test. */
    @Test
    void createsLedgerDespiteZooKeeperConnectionLoss() throws Exception {
        try (LossyProxy zooKeeper = LossyProxy.to(ensemble.connectString());
                BookKeeperLogStore longSessionStore = BookKeeperLogStore.connect(
                        LogOptions.of(zooKeeper.address()).withSessionTimeout(3_600_000))) {
            zooKeeper.dropNext(LossyProxy.Loss.REQUEST);
            logs.await(logs.<LedgerHandle>call(
                    callback -> longSessionStore.ledgers().create(logs.partition(), logs.loop(), callback)));
            assertThat(zooKeeper.losses()).isOne();
        }
    }

    @Test
    void defersRolloverWhileZooKeeperIsUnavailable() throws Exception {
        try (LossyProxy zooKeeper = LossyProxy.to(ensemble.connectString());
                BookKeeperLogStore isolated = BookKeeperLogStore.connect(
                        LogOptions.of(zooKeeper.address()).withRollBytes(10_000))) {
            PartitionLog log = logs.open(isolated);
            logs.append(log, 6); // triggers creation of the next ledger
            // ZooKeeper responds in order, so once a later ledger has been created, the log's next ledger exists too.
            logs.await(logs.<LedgerHandle>call(
                    callback -> isolated.ledgers().create(logs.partition(), logs.loop(), callback)));
            zooKeeper.block();
            eventually(() -> !isolated.session().isConnected());
            logs.append(log, 30);

            zooKeeper.unblock();
            eventually(() -> {
                logs.append(log, 1);
                return descriptor().ledgers().size() > 1;
            });
            PartitionLog next = logs.open(store);
            assertThat(next.nextFrame()).isGreaterThan(37);
            logs.read(next, 1, next.nextFrame() - 1);
        }
    }

    /** Opens a log on an event loop that stops after {@code steps} tasks, and returns whether the open completed. */
    private static boolean openAndCrash(TestLog logs, int steps) {
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        Loop crashingLoop = new Loop() {
            private int left = steps;

            @Override
            public void execute(Runnable task) {
                logs.loop().execute(() -> {
                    if (left-- > 0) {
                        task.run();
                    } else {
                        end.complete(false);
                    }
                });
            }

            @Override
            public boolean inLoop() {
                return logs.loop().inLoop();
            }
        };
        crashingLoop.execute(() -> store.open(
                logs.partition(), crashingLoop, Callback.of(log -> end.complete(true), end::completeExceptionally)));
        return end.orTimeout(HANG_SECONDS, TimeUnit.SECONDS).join();
    }

    private LogDescriptorStore.VersionedDescriptor stored() {
        return logs.await(logs.call(callback -> store.nodes().read(logs.partition(), callback)));
    }

    private LogDescriptor descriptor() {
        return stored().descriptor();
    }

    private LogDescriptorStore.WriteResult tryWrite(int version, LogDescriptor descriptor) {
        return logs.await(logs.call(callback -> store.nodes().write(logs.partition(), version, descriptor, callback)));
    }

    private void write(LogDescriptor descriptor) {
        assertThat(tryWrite(stored().version(), descriptor.withAttempt(UUID.randomUUID()))
                        .applied())
                .isTrue();
    }

    private long emptyLedger() {
        return logs.await(logs.<LedgerHandle>call(
                        callback -> store.ledgers().create(logs.partition(), logs.loop(), callback)))
                .getId();
    }

    private void delete(LedgerRef ledger) {
        logs.await(logs.<Done>call(callback -> store.ledgers().delete(ledger.id(), logs.loop(), callback)));
    }

    private List<LedgerRef> removedLedgers(List<LedgerRef> before) {
        List<LedgerRef> missing = new ArrayList<>(before);
        missing.removeAll(descriptor().ledgers());
        return missing;
    }

    private static List<Long> ids(List<LedgerRef> ledgers) {
        return ledgers.stream().map(LedgerRef::id).toList();
    }

    private static Set<Long> existingLedgerIds() throws Exception {
        Set<Long> ids = new HashSet<>();
        BookKeeperAdmin admin = new BookKeeperAdmin(ensemble.connectString());
        admin.listLedgers().forEach(ids::add);
        admin.close();
        return ids;
    }
}
