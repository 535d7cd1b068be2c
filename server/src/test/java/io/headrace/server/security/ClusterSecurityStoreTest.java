/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.security;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.persistence.bookkeeper.SharedZnode;
import io.headrace.persistence.ensemble.TestZooKeeper;
import io.headrace.security.AccessControl;
import io.headrace.security.AccountEditor;
import io.headrace.security.FileSecurityStore;
import io.headrace.security.SecurityDocuments;
import io.headrace.security.SecurityStore;
import io.headrace.security.SecurityStore.Document;
import io.headrace.server.DirectoryTrees;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.verticles.host.FeatureLevel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class ClusterSecurityStoreTest {
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    @TempDir
    Path directory;

    private TestZooKeeper zooKeeper;
    private ChunkStorage storage;

    @BeforeEach
    void start() throws Exception {
        storage = closeLater(ChunkStorages.open(directory.resolve("tier2").toUri()));
        zooKeeper = closeLater(TestZooKeeper.start(directory.resolve("zookeeper")));
    }

    @AfterEach
    void stop() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }

    /** Returns the files of one node, with the given users. */
    private FileSecurityStore files(String node, String... users) throws IOException {
        Path accounts = Files.createDirectories(directory.resolve(node)).resolve("accounts");
        for (String user : users) {
            new AccountEditor(accounts, 1).add(user, user);
        }
        return FileSecurityStore.beside(accounts);
    }

    private ClusterSecurityStore connect() throws IOException {
        return closeLater(new ClusterSecurityStore(zooKeeper.connectString()));
    }

    private ClusterSecurityStore join(FileSecurityStore files, FeatureLevel level) throws IOException {
        ClusterSecurityStore store = connect();
        store.join(files, storage, level, true);
        return store;
    }

    private ClusterSecurityStore join(FileSecurityStore files) throws IOException {
        return join(files, FeatureLevel.LATEST);
    }

    private static List<String> users(SecurityStore store) throws IOException {
        return new AccountEditor(store)
                .users().stream().map(AccountEditor.User::name).toList();
    }

    private Optional<SecurityState> backup() throws IOException {
        return new AccountBackup(storage).readNewerThan(0);
    }

    private static void assertIsNotAcknowledged(ThrowingCallable change) {
        assertThatThrownBy(change)
                .isInstanceOf(SecurityStore.UnavailableException.class)
                .hasMessageContaining("a rebuild would undo it");
    }

    private void loseZooKeeper() throws Exception {
        stop();
        DirectoryTrees.delete(directory.resolve("zookeeper"));
        start();
    }

    @Test
    void appliesConcurrentChangesOfAllNodesEverywhere() throws Exception {
        List<ClusterSecurityStore> nodes = List.of(join(files("a", "admin")), join(files("b")));
        IntStream.range(0, 20).parallel().forEach(i -> {
            try {
                new AccountEditor(nodes.get(i % 2)).setQuota("user" + i, "streams=" + i);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        new AccountEditor(nodes.get(1)).rotateSigningKey();
        for (ClusterSecurityStore node : nodes) {
            eventually(() -> node.read(Document.SIGNING_KEYS).lines().count() == 2);
            assertThat(new AccountEditor(node).quotas()).hasSize(20);
        }
    }

    @Test
    void ignoresFilesAfterFirstStart() throws Exception {
        FileSecurityStore files = files("a", "admin", "eve");
        new AccountEditor(join(files)).remove("eve");
        assertThat(users(join(files))).containsExactly("admin");
    }

    @Test
    void restoresAccountsAndQuotasButNoRemovedUserAfterLossOfZooKeeper() throws Exception {
        FileSecurityStore files = files("a", "admin", "eve");
        ClusterSecurityStore before = join(files);
        new AccountEditor(before).remove("eve");
        new AccountEditor(before).setQuota("*", "connections=5");
        assertThat(backup().orElseThrow().documents().signingKeys()).isEmpty();

        loseZooKeeper();
        ClusterSecurityStore after = join(files);
        assertThat(users(after)).containsExactly("admin");
        assertThat(new AccountEditor(after).quotas()).containsEntry("*", "connections=5");
        assertThat(after.read(Document.SIGNING_KEYS)).isNotBlank();
    }

    @Test
    void keepsChangeAfterRestoringBackupFromClockThatWasAhead() throws Exception {
        FileSecurityStore files = files("a", "admin", "eve");
        long tomorrow = Instant.now().plus(Duration.ofDays(1)).toEpochMilli();
        new AccountBackup(storage).write(new SecurityState(tomorrow, SecurityDocuments.read(files)));
        new AccountEditor(join(files)).remove("eve");
        assertThat(users(join(files))).containsExactly("admin");
    }

    @Test
    void appliesButDoesNotAcknowledgeChangeThatCannotBeCopied() throws Exception {
        ClusterSecurityStore store = join(files("a", "admin", "eve"));
        new AccountEditor(store).setQuota("*", "connections=5");
        Path copies = directory.resolve("tier2/accounts");
        DirectoryTrees.delete(copies);
        Files.createFile(copies);

        ClusterSecurityStore command = connect();
        assertIsNotAcknowledged(() -> new AccountEditor(command).resetAdministrator("admin", "secret"));
        assertIsNotAcknowledged(() -> new AccountEditor(store).remove("eve"));
        assertThat(users(store)).containsExactly("admin");
        assertThat(store.problems()).singleElement().asString().contains("accounts");

        Files.delete(copies);
        eventually(() -> store.problems().isEmpty());
        assertThat(backup().orElseThrow().documents().accounts()).isEqualTo(store.read(Document.ACCOUNTS));
    }

    @Test
    void acknowledgesChangesOfCommandsOnceNodeHasCopiedThem() throws Exception {
        join(files("a", "admin", "eve"));
        ClusterSecurityStore command = connect();

        command.replace(SecurityDocuments.read(files("b", "admin")), change -> {});
        assertThat(backup().orElseThrow().documents().accounts()).doesNotContain("eve:");
        new AccountEditor(command).resetAdministrator("admin", "secret");
        assertThat(backup().orElseThrow().documents().accounts()).isEqualTo(command.read(Document.ACCOUNTS));
    }

    @Test
    void rejectsCorruptBackupUntilAccountsAreImported() throws Exception {
        FileSecurityStore files = files("a", "admin");
        join(files);
        eventually(() -> backup().isPresent());
        loseZooKeeper();
        SyncChunkClient chunks = new SyncChunkClient(storage);
        String chunk = "accounts/" + chunks.list("accounts/").last();
        chunks.delete(chunk);
        chunks.put(chunk, "AAAA");
        assertThatThrownBy(() -> join(files)).hasMessageContainingAll(chunk, "cluster accounts import");

        // No node is running that could copy the import.
        List<String> changes = new ArrayList<>();
        assertIsNotAcknowledged(() -> connect().replace(SecurityDocuments.read(files("b", "ann")), changes::add));
        assertThat(changes).contains("addUser user:ann");
        assertThat(users(join(files))).containsExactly("ann");
    }

    @Test
    void neverImportsFilesOfFirstStartAgainIfBackupIsMissing() throws Exception {
        FileSecurityStore files = files("a", "admin", "eve");
        new AccountEditor(join(files)).remove("eve");
        loseZooKeeper();
        SyncChunkClient chunks = new SyncChunkClient(storage);
        chunks.list("accounts/").forEach(name -> chunks.delete("accounts/" + name));

        assertThatThrownBy(() -> join(files)).hasMessageContainingAll("accounts/", "cluster accounts import");

        assertIsNotAcknowledged(() -> connect().replace(SecurityDocuments.read(files("b", "ann")), change -> {}));
        assertThat(users(join(files))).containsExactly("ann");
    }

    @Test
    void rejectsDifferentFilesAndChangesDuringUpgrade() throws Exception {
        FileSecurityStore first = files("a", "admin", "eve");
        AccessControl.rotate(first.signingKeys());
        FileSecurityStore second =
                FileSecurityStore.beside(DirectoryTrees.copy(directory.resolve("a"), directory.resolve("b"))
                        .resolve("accounts"));
        new AccountEditor(second).remove("eve");
        ClusterSecurityStore upgraded = join(first, FeatureLevel.PREVIOUS);

        assertThatThrownBy(() -> join(second, FeatureLevel.PREVIOUS)).hasMessageContaining("(removeUser user:eve)");
        assertThatThrownBy(() -> new AccountEditor(upgraded).remove("eve"))
                .isInstanceOf(SecurityStore.UnavailableException.class);
        List<String> changes = new ArrayList<>();
        connect().replace(SecurityDocuments.read(second), changes::add);
        assertThat(changes).containsExactly("removeUser user:eve");
        assertThat(users(join(second, FeatureLevel.PREVIOUS))).containsExactly("admin");
    }

    @Test
    void keepsAccountsWhileZooKeeperIsUnavailable() throws Exception {
        ClusterSecurityStore store = join(files("a", "admin"));
        zooKeeper.close();
        assertThatThrownBy(() -> new AccountEditor(store).remove("admin"))
                .isInstanceOf(SecurityStore.UnavailableException.class)
                .hasMessageContaining("nothing was changed");
        assertThat(users(store)).containsExactly("admin");
    }

    @Test
    void rejectsStateThatExceedsZnode() throws Exception {
        ClusterSecurityStore store = join(files("a", "admin"));
        byte[] random = new byte[SharedZnode.MAX_BYTES];
        new Random(1).nextBytes(random);
        assertThatThrownBy(() -> store.update(
                        Document.ACCOUNTS, text -> text + HexFormat.of().formatHex(random)))
                .hasMessageContaining("the limit is");
        assertThat(users(store)).containsExactly("admin");
    }

    @Test
    void requiresAccountsFileInNewCluster() {
        assertThatThrownBy(() -> join(files("a"))).hasMessageContaining("accounts does not exist");
    }
}
