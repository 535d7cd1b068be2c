/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.headrace.server.DirectoryTrees;
import io.headrace.server.StartException;
import io.headrace.server.TestServer;
import io.headrace.tiering.Callback;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.Done;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.claim.StorageClaim;
import io.headrace.tiering.claim.TokenIssuer;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StorageClaimTest {
    private static final Duration NEVER = Duration.ofDays(1);
    private static final String CONFLICT_MESSAGE = "another copy of this data directory";
    private static final Pattern TOKEN = Pattern.compile("chunks/tokens/\\S+");

    @TempDir
    Path temporary;

    private Path data;
    private Path storage;

    @BeforeEach
    void setUp() {
        data = temporary.resolve("data");
        storage = temporary.resolve("storage");
    }

    @Test
    void rejectsCopyAfterOriginalHasRestarted() throws IOException {
        start(data);
        Path copy = copy(data);
        start(data);
        assertThatThrownBy(() -> start(copy)).hasMessageContaining(CONFLICT_MESSAGE);
        start(data);
    }

    @Test
    void rejectsOriginalAfterCopyHasStartedUnlessOverridden() throws IOException {
        start(data);
        Path copy = copy(data);
        start(copy);
        Matcher token = TOKEN.matcher(String.valueOf(catchThrowable(() -> start(data))));
        assertThat(token.find()).isTrue();
        Files.createFile(data.resolve(token.group()));
        start(data);
        assertThatThrownBy(() -> start(copy)).hasMessageContaining(CONFLICT_MESSAGE);
    }

    @Test
    void rejectsStorageThatDoesNotListNewFiles() {
        try (ChunkStorage chunks = chunks(data);
                ChunkStorage longTerm = ChunkStorages.open(storage.toUri());
                ChunkStorage empty = chunks(temporary)) {
            ChunkStorage unlisted = (ChunkStorage) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {ChunkStorage.class},
                    (proxy, method, arguments) ->
                            method.invoke(method.getName().equals("list") ? empty : longTerm, arguments));
            try (StorageClaim claim = claim(chunks, unlisted, NEVER, reason -> {})) {
                assertThatThrownBy(() -> identify(claim.guard(unlisted))).hasMessageContaining("does not list");
            }
        }
    }

    @Test
    void recoversFromCrashBetweenTokenWrites() throws IOException {
        start(data);
        Files.createFile(singleEntry(data.resolve("chunks/tokens")).resolve("000000000003-killed"));
        start(data);
        start(data);
    }

    @Test
    void verifiesClaimAfterStorageOutage() throws IOException {
        start(data);
        Path copy = copy(data);
        start(data);
        Path moved = temporary.resolve("away");
        try (ChunkStorage chunks = chunks(copy);
                ChunkStorage longTerm = ChunkStorages.open(storage.toUri());
                StorageClaim claim = claim(chunks, longTerm, NEVER, reason -> {})) {
            ChunkStorage shared = claim.guard(longTerm);
            Files.move(storage, moved);
            assertThatThrownBy(() -> identify(shared)).hasMessageContaining("remount the file system");
            Files.move(moved, storage);
            assertThatThrownBy(() -> identify(shared)).hasMessageContaining(CONFLICT_MESSAGE);
        }
    }

    @Test
    void detectsAnotherCopyWhileRunning() throws Exception {
        CompletableFuture<String> lost = new CompletableFuture<>();
        try (ChunkStorage chunks = chunks(data);
                ChunkStorage longTerm = ChunkStorages.open(storage.toUri());
                StorageClaim claim = claim(chunks, longTerm, Duration.ofMillis(10), lost::complete)) {
            SyncChunkClient guarded = new SyncChunkClient(claim.guard(longTerm));
            assertThatThrownBy(() -> guarded.delete("chunk")).hasMessageContaining("has not been verified yet");
            guarded.identity();
            guarded.put("chunk", "data");
            simulateClaimByAnotherCopy();
            assertThat(lost.get(HANG_SECONDS, TimeUnit.SECONDS)).contains(CONFLICT_MESSAGE);
            assertThatThrownBy(() -> guarded.delete("chunk")).hasMessageContaining(CONFLICT_MESSAGE);
            assertThat(guarded.read("chunk")).contains("data");
        }
    }

    @Test
    void failsToStartWithStorageClaimedByAnotherCopy() throws IOException {
        Map<String, String> settings = Map.of("tier2", storage.toUri().toString());
        TestServer.with(data, settings).close();
        simulateClaimByAnotherCopy();
        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> TestServer.with(data, settings))
                .withMessageContaining(CONFLICT_MESSAGE);
    }

    /** The copy has the newest token, so only the original's next renewal reveals it. */
    @Test
    void rejectsCurrentCopyOfRunningServer() throws IOException {
        try (ChunkStorage chunks = chunks(data);
                ChunkStorage longTerm = ChunkStorages.open(storage.toUri())) {
            StorageClaim original = lockedClaim(chunks, longTerm, "original", NEVER);
            identify(original.guard(longTerm));
            try (ChunkStorage copied = chunks(copy(data));
                    StorageClaim copy = lockedClaim(copied, longTerm, "copy", NEVER)) {
                assertThat(copy.mayBeCopyOfRunningServer()).isTrue();
                CompletableFuture<Void> started = CompletableFuture.runAsync(() -> identify(copy.guard(longTerm)));
                eventually(() -> copy.isAwaitingPredecessor() || started.isDone());
                original.close();
                assertThatThrownBy(started::join).hasMessageContaining(CONFLICT_MESSAGE);
            }
            assertThat(original.conflict()).isEmpty();
        }
    }

    @Test
    void doesNotWaitForPredecessorThatHeldTheSameLock() {
        try (ChunkStorage chunks = chunks(data);
                ChunkStorage longTerm = ChunkStorages.open(storage.toUri());
                StorageClaim killed = lockedClaim(chunks, longTerm, "lock", NEVER);
                StorageClaim restarted = lockedClaim(chunks, longTerm, "lock", NEVER)) {
            identify(killed.guard(longTerm));
            assertThat(restarted.mayBeCopyOfRunningServer()).isFalse();
            identify(restarted.guard(longTerm));
        }
    }

    @Test
    void deletesNothingAfterCopyReplacedSuspendedServer() throws Exception {
        Duration period = Duration.ofMillis(100);
        Semaphore running = new Semaphore(1, true);
        try (ChunkStorage chunks = chunks(data);
                ChunkStorage longTerm = ChunkStorages.open(storage.toUri())) {
            TokenIssuer issuer = LocalClaims.longTermIssuer(chunks, longTerm, Optional.of("original"));
            TokenIssuer suspendable = (TokenIssuer) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {TokenIssuer.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals("issue")) {
                            running.acquire();
                            running.release();
                        }
                        return method.invoke(issuer, arguments);
                    });
            try (StorageClaim original = new StorageClaim(longTerm, suspendable, period, reason -> {})) {
                ChunkStorage guarded = original.guard(longTerm);
                identify(guarded);
                new SyncChunkClient(guarded).put("chunk", "data");
                running.acquire();
                eventually(running::hasQueuedThreads);
                try (ChunkStorage copied = chunks(copy(data));
                        StorageClaim copy = lockedClaim(copied, longTerm, "copy", period)) {
                    identify(copy.guard(longTerm));
                }

                CompletableFuture<Done> deleted = new CompletableFuture<>();
                guarded.delete("chunk", Runnable::run, Callback.of(deleted::complete, deleted::completeExceptionally));
                running.release();
                assertThatThrownBy(deleted::join).hasMessageContaining(CONFLICT_MESSAGE);
                assertThat(storage.resolve("chunk")).exists();
            }
        }
    }

    private static StorageClaim lockedClaim(ChunkStorage chunks, ChunkStorage longTerm, String lock, Duration period) {
        return new StorageClaim(
                longTerm, LocalClaims.longTermIssuer(chunks, longTerm, Optional.of(lock)), period, reason -> {});
    }

    /** A copy of the data directory contains only the symlink, so it shares the storage. */
    @Test
    void guardsSymlinkedDefaultStorage() throws IOException {
        TestServer.in(data).close();
        Files.createSymbolicLink(data.resolve("tier2"), Files.move(data.resolve("tier2"), storage));
        TestServer.in(data).close();
        simulateClaimByAnotherCopy();
        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> TestServer.in(data))
                .withMessageContaining(CONFLICT_MESSAGE);
    }

    /** Claims the storage as a server starting on this directory would, then closes it. */
    private void start(Path directory) {
        try (ChunkStorage chunks = chunks(directory);
                ChunkStorage longTerm = ChunkStorages.open(storage.toUri());
                StorageClaim claim = claim(chunks, longTerm, NEVER, reason -> {})) {
            identify(claim.guard(longTerm));
        }
    }

    private static ChunkStorage chunks(Path directory) {
        return ChunkStorages.open(directory.resolve("chunks").toUri());
    }

    private static StorageClaim claim(
            ChunkStorage chunks, ChunkStorage longTerm, Duration period, Consumer<String> onLoss) {
        return new StorageClaim(
                longTerm, LocalClaims.longTermIssuer(chunks, longTerm, Optional.empty()), period, onLoss);
    }

    private static void identify(ChunkStorage shared) {
        CompletableFuture<String> identity = new CompletableFuture<>();
        shared.identity(Runnable::run, Callback.of(identity::complete, identity::completeExceptionally));
        assertThat(identity.join()).isNotEmpty();
    }

    private void simulateClaimByAnotherCopy() throws IOException {
        Files.createFile(singleEntry(storage.resolve("tokens")).resolve("999999999999-another"));
    }

    private static Path singleEntry(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.findFirst().orElseThrow();
        }
    }

    private Path copy(Path directory) throws IOException {
        return DirectoryTrees.copy(directory, temporary.resolve("copy"));
    }
}
