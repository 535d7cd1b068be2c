/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.FailureReply.ErrorMessage;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.OperationUnsupported;
import io.headrace.codecs.wire.FailureReply.SegmentAlreadyExists;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.codecs.wire.FailureReply.SegmentIsTruncated;
import io.headrace.codecs.wire.FailureReply.TableKeyBadVersion;
import io.headrace.codecs.wire.FailureReply.TableKeyDoesNotExist;
import io.headrace.codecs.wire.FailureReply.TableSegmentNotEmpty;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentReply.SegmentDeleted;
import io.headrace.codecs.wire.SegmentReply.SegmentSealed;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.CreateSegment;
import io.headrace.codecs.wire.SegmentRequest.DeleteSegment;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.SegmentRequest.SealSegment;
import io.headrace.codecs.wire.TableReply.TableEntriesDeltaRead;
import io.headrace.codecs.wire.TableReply.TableEntriesRead;
import io.headrace.codecs.wire.TableReply.TableEntriesUpdated;
import io.headrace.codecs.wire.TableReply.TableKeysRead;
import io.headrace.codecs.wire.TableReply.TableKeysRemoved;
import io.headrace.codecs.wire.TableReply.TableRead;
import io.headrace.codecs.wire.TableReply.TableSegmentInfo;
import io.headrace.codecs.wire.TableRequest.CreateTableSegment;
import io.headrace.codecs.wire.TableRequest.DeleteTableSegment;
import io.headrace.codecs.wire.TableRequest.GetTableSegmentInfo;
import io.headrace.codecs.wire.TableRequest.IteratorArgs;
import io.headrace.codecs.wire.TableRequest.ReadTable;
import io.headrace.codecs.wire.TableRequest.ReadTableEntries;
import io.headrace.codecs.wire.TableRequest.ReadTableEntriesDelta;
import io.headrace.codecs.wire.TableRequest.ReadTableKeys;
import io.headrace.codecs.wire.TableRequest.RemoveTableKeys;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.codecs.wire.TableRequest.UpdateTableEntries;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.security.AccessService;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the success and failure replies and the memory accounting for each table request. */
@ExtendWith(VertxExtension.class)
final class WireTablesTest {
    private static final long ID = 0x1_0000_0007L;
    private static final String FIXED = "s/t_kvtable/0.#epoch.0";
    private static final String HASHED = "_system/_tables/a";
    private static final String MISSING = "s/t_kvtable/7.#epoch.0";
    private static final long ANY = TableKey.NO_VERSION;
    private static final long ABSENT = TableKey.NOT_EXISTS;
    private static final ByteBuf NONE = Unpooled.EMPTY_BUFFER;
    private static final int MIB = 1 << 20;

    private TestStore store;
    private WireClient client;
    private Vertx vertx;

    @BeforeEach
    void setUp(Vertx vertx) {
        this.vertx = vertx;
        // With this clock, versions start at 0.
        store = new TestStore(vertx, TestStore.OPTIONS, 64 * MIB, AccessService.OPEN, () -> 0);
        create();
    }

    private void create() {
        client = store.connect();
        client.assertReply(new CreateTableSegment(ID, FIXED, "", false, 3, 0), new SegmentCreated(ID, FIXED));
        client.assertReply(new CreateTableSegment(ID, HASHED, "", true, 0, 0), new SegmentCreated(ID, HASHED));
    }

    @AfterEach
    void close() {
        client.close();
        store.logs.releaseAcks();
        store.close();
    }

    private static ByteBuf text(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.ISO_8859_1);
    }

    private static TableKey key(String key, long version) {
        return new TableKey(text(key), version);
    }

    private static TableEntry entry(String key, long version, String value) {
        return new TableEntry(key(key, version), text(value));
    }

    private static UpdateTableEntries update(String table, TableEntry... entries) {
        return new UpdateTableEntries(ID, table, "", List.of(entries), -1);
    }

    private static RemoveTableKeys remove(String table, TableKey... keys) {
        return new RemoveTableKeys(ID, table, "", List.of(keys), -1);
    }

    private static ReadTable read(String table, String... keys) {
        return new ReadTable(
                ID, table, "", Arrays.stream(keys).map(key -> key(key, ANY)).toList());
    }

    private static IteratorArgs range(String from, String to) {
        return new IteratorArgs(NONE, text(from), text(to));
    }

    private static IteratorArgs after(ByteBuf token) {
        return new IteratorArgs(token, NONE, NONE);
    }

    private void put(String table, TableEntry... entries) {
        assertThat(client.call(update(table, entries))).isInstanceOf(TableEntriesUpdated.class);
    }

    private void assertRejected(WireCommand request) {
        assertThat(client.call(request)).isInstanceOfSatisfying(ErrorMessage.class, error -> {
            assertThat(error.requestId()).isEqualTo(ID);
            assertThat(error.errorCode()).isEqualTo(ErrorMessage.ILLEGAL_ARGUMENT);
            assertThat(error.message()).isNotEmpty();
        });
    }

    @Test
    void rejectsDuplicateOrInvalidCreate() {
        client.assertReply(new CreateTableSegment(ID, FIXED, "", false, 3, 0), new SegmentAlreadyExists(ID, FIXED));
        assertRejected(new CreateTableSegment(ID, MISSING, "", false, 8193, 0));
        assertRejected(new CreateTableSegment(ID, MISSING, "", false, -1, 0));
        client.assertReply(new GetTableSegmentInfo(ID, MISSING, ""), new NoSuchSegment(ID, MISSING, -1));
    }

    @Test
    void deletesTable() {
        put(HASHED, entry("k", ANY, "v"));
        client.assertReply(new DeleteTableSegment(ID, HASHED, true, ""), new TableSegmentNotEmpty(ID, HASHED));
        client.assertReply(
                new DeleteTableSegment(ID, FIXED, true, ""), new OperationUnsupported(ID, "deleteTableSegment"));
        client.assertReply(remove(HASHED, key("k", ANY)), new TableKeysRemoved(ID, HASHED));
        client.assertReply(new DeleteTableSegment(ID, HASHED, true, ""), new SegmentDeleted(ID, HASHED));
        client.assertReply(new DeleteTableSegment(ID, HASHED, false, ""), new NoSuchSegment(ID, HASHED, -1));
        client.assertReply(new DeleteSegment(ID, FIXED, ""), new SegmentDeleted(ID, FIXED));
        client.createSegment(FIXED);
        assertRejected(new DeleteTableSegment(ID, FIXED, false, ""));
    }

    @Test
    void updatesAndReadsEntries() {
        client.assertReply(
                update(FIXED, entry("abc", ABSENT, "de"), entry("abd", ANY, "")),
                new TableEntriesUpdated(ID, List.of(0L, 22L)));
        client.assertReply(
                read(FIXED, "abd", "xyz", "abc"),
                new TableRead(
                        ID, FIXED, List.of(entry("abd", 22, ""), entry("xyz", ABSENT, ""), entry("abc", 0, "de"))));
        client.assertReply(update(FIXED, entry("abc", 0, "f")), new TableEntriesUpdated(ID, List.of(42L)));
        client.assertReply(remove(FIXED, key("abc", 42), key("abd", 22)), new TableKeysRemoved(ID, FIXED));
        client.assertReply(read(FIXED, "abc"), new TableRead(ID, FIXED, List.of(entry("abc", ABSENT, ""))));
    }

    @Test
    void enforcesUpdateConditions() {
        put(FIXED, entry("abc", ANY, "1"));
        client.assertReply(update(FIXED, entry("abc", ABSENT, "2")), new TableKeyBadVersion(ID, FIXED));
        client.assertReply(update(FIXED, entry("abc", 7, "2")), new TableKeyBadVersion(ID, FIXED));
        client.assertReply(update(FIXED, entry("abd", 0, "2")), new TableKeyDoesNotExist(ID, FIXED));
        client.assertReply(remove(FIXED, key("abc", 7)), new TableKeyBadVersion(ID, FIXED));
        client.assertReply(remove(FIXED, key("abc", ABSENT)), new TableKeyBadVersion(ID, FIXED));
        client.assertReply(remove(FIXED, key("abd", 7)), new TableKeyDoesNotExist(ID, FIXED));
        client.assertReply(remove(FIXED, key("abd", ABSENT)), new TableKeysRemoved(ID, FIXED));
        client.assertReply(
                update(FIXED, entry("aba", ABSENT, "2"), entry("abc", 7, "2")), new TableKeyBadVersion(ID, FIXED));
        assertRejected(update(FIXED, entry("abc", -2, "2")));
        client.assertReply(
                new UpdateTableEntries(ID, FIXED, "", List.of(entry("abc", ANY, "2")), 20),
                new SegmentIsTruncated(ID, FIXED, 21, 20));
        client.assertReply(
                new RemoveTableKeys(ID, FIXED, "", List.of(key("abc", ANY)), 22),
                new SegmentIsTruncated(ID, FIXED, 21, 22));
        client.assertReply(
                read(FIXED, "abc", "aba"),
                new TableRead(ID, FIXED, List.of(entry("abc", 0, "1"), entry("aba", ABSENT, ""))));
        client.assertReply(
                new UpdateTableEntries(ID, FIXED, "", List.of(entry("abc", ANY, "2")), 21),
                new TableEntriesUpdated(ID, List.of(21L)));
    }

    @Test
    void handlesMissingAndSealedTables() {
        List<TableEntry> entries = List.of(entry("abc", ANY, "1"));
        client.assertReply(new UpdateTableEntries(ID, MISSING, "", entries, 5), new NoSuchSegment(ID, MISSING, 5));
        client.assertReply(remove(MISSING, key("abc", ANY)), new NoSuchSegment(ID, MISSING, -1));
        client.assertReply(read(MISSING, "abc"), new NoSuchSegment(ID, MISSING, -1));
        client.assertReply(new ReadTableKeys(ID, MISSING, "", 9, range("", "")), new NoSuchSegment(ID, MISSING, -1));
        client.assertReply(new SealSegment(ID, FIXED, ""), new SegmentSealed(ID, FIXED));
        client.assertReply(new UpdateTableEntries(ID, FIXED, "", entries, 5), new SegmentIsSealed(ID, FIXED, 5));
        client.assertReply(remove(FIXED, key("abc", ANY)), new SegmentIsSealed(ID, FIXED, -1));
        client.assertReply(read(FIXED, "abc"), new TableRead(ID, FIXED, List.of(entry("abc", ABSENT, ""))));
    }

    @Test
    void leavesTableUnchangedOnInvalidInput() {
        put(FIXED, entry("abc", ANY, "1"));
        put(HASHED, entry("k", ANY, "1"));
        assertRejected(update(FIXED, entry("abc", ANY, "2"), entry("abcd", ANY, "2")));
        assertRejected(remove(FIXED, key("abc", ANY), key("ab", ANY)));
        assertRejected(read(FIXED, "abc", "ab"));
        assertRejected(update(HASHED, entry("k", ANY, "2"), entry("k".repeat(8193), ANY, "2")));
        assertRejected(update(HASHED, entry("k", ANY, "2"), entry("l", ANY, "v".repeat(MIB - 17))));
        assertRejected(update(HASHED, entry("k", ANY, "2"), entry("", ANY, "2")));
        client.assertReply(read(FIXED, "abc"), new TableRead(ID, FIXED, List.of(entry("abc", 0, "1"))));
        client.assertReply(read(HASHED, "k"), new TableRead(ID, HASHED, List.of(entry("k", 0, "1"))));
    }

    @Test
    void rejectsRequestsForWrongSegmentType() {
        client.createSegment(MISSING);
        assertRejected(update(MISSING, entry("abc", ANY, "1")));
        assertRejected(read(MISSING, "abc"));
        assertRejected(new GetTableSegmentInfo(ID, MISSING, ""));
        assertRejected(new SetupAppend(ID, new UUID(1, 2), FIXED, ""));
        assertRejected(new ReadSegment(FIXED, 0, 10, "", ID));
        client.assertReply(new CreateSegment(ID, FIXED, 0, 0, "", 0), new SegmentAlreadyExists(ID, FIXED));
    }

    @Test
    void returnsTableInfo() {
        put(FIXED, entry("abc", ANY, "1"), entry("abd", ANY, "2"));
        put(FIXED, entry("abc", ANY, "3"));
        client.assertReply(new GetTableSegmentInfo(ID, FIXED, ""), new TableSegmentInfo(ID, FIXED, 0, 63, 2, 3));
        client.assertReply(new GetTableSegmentInfo(ID, HASHED, ""), new TableSegmentInfo(ID, HASHED, 0, 0, 0, 0));
        assertThat(client.call(new GetStreamSegmentInfo(ID, FIXED, "")))
                .isInstanceOfSatisfying(
                        StreamSegmentInfo.class,
                        info -> assertThat(info.writeOffset()).isEqualTo(63));
    }

    @Test
    void iteratesKeyRange() {
        put(FIXED, entry("abc", ANY, "1"), entry("b\u00ffz", ANY, "2"), entry("b\u0000a", ANY, "3"));
        TableEntriesRead all = (TableEntriesRead) client.call(new ReadTableEntries(ID, FIXED, "", 9, range("", "")));
        assertThat(all.entries())
                .containsExactly(entry("abc", 0, "1"), entry("b\u0000a", 42, "3"), entry("b\u00ffz", 21, "2"));
        TableKeysRead subset =
                (TableKeysRead) client.call(new ReadTableKeys(ID, FIXED, "", 9, range("b\u0000a", "b\u00ffz")));
        assertThat(subset.keys()).containsExactly(key("b\u0000a", 42), key("b\u00ffz", 21));
        client.assertReply(
                new ReadTableKeys(ID, FIXED, "", 9, range("c", "")), new TableKeysRead(ID, FIXED, List.of(), NONE));
        assertRejected(new ReadTableKeys(ID, FIXED, "", 9, after(subset.continuationToken())));
    }

    @Test
    void iteratesWithContinuationTokens() {
        for (int i = 10; i < 35; i++) {
            put(HASHED, entry("k" + i, ANY, "v" + i));
        }
        List<String> found = new ArrayList<>();
        ByteBuf token = NONE;
        while (true) {
            TableEntriesRead page =
                    (TableEntriesRead) client.call(new ReadTableEntries(ID, HASHED, "", 10, after(token)));
            token = page.continuationToken();
            if (page.entries().isEmpty()) {
                break;
            }
            page.entries().forEach(entry -> found.add(entry.key().data().toString(StandardCharsets.ISO_8859_1)));
        }
        assertThat(token.isReadable()).isFalse();
        assertThat(found).hasSize(25).doesNotHaveDuplicates();
        assertRejected(new ReadTableEntries(ID, HASHED, "", 10, after(text("nonsense"))));
        assertRejected(new ReadTableKeys(ID, HASHED, "", 10, range("k", "")));
    }

    @Test
    void readsEntryDeltas() {
        put(HASHED, entry("a", ANY, "1"), entry("b", ANY, "2"));
        put(HASHED, entry("a", ANY, "3"));
        client.assertReply(
                new ReadTableEntriesDelta(ID, HASHED, "", 0, 1),
                new TableEntriesDeltaRead(ID, HASHED, List.of(entry("b", 19, "2")), false, false, 38));
        client.assertReply(
                new ReadTableEntriesDelta(ID, HASHED, "", 38, 9),
                new TableEntriesDeltaRead(ID, HASHED, List.of(entry("a", 38, "3")), false, true, 57));
        client.assertReply(
                new ReadTableEntriesDelta(ID, HASHED, "", 57, 9),
                new TableEntriesDeltaRead(ID, HASHED, List.of(), false, true, 0));
        assertRejected(new ReadTableEntriesDelta(ID, HASHED, "", 58, 9));
        client.assertReply(
                new ReadTableEntriesDelta(ID, FIXED, "", 0, 9), new OperationUnsupported(ID, "readTableEntriesDelta"));
    }

    @Test
    void returnsWrongHostForRemoteTable() {
        store.partitions.setLocal(store.partitions.indexOf(FIXED), null);
        WrongHost wrongHost = new WrongHost(ID, FIXED);
        client.assertReply(update(FIXED, entry("abc", ANY, "1")), wrongHost);
        client.assertReply(read(FIXED, "abc"), wrongHost);
        client.assertReply(new DeleteTableSegment(ID, FIXED, false, ""), wrongHost);
    }

    @Test
    void handlesMaximumSizeRequestsAndReplies() {
        String large = "v".repeat(1_040_384);
        for (int i = 10; i < 25; i++) {
            put(FIXED, entry("k" + i, ANY, large));
        }
        String[] keys = new String[15];
        Arrays.setAll(keys, i -> "k" + (10 + i));
        TableRead reply = (TableRead) client.call(read(FIXED, keys));
        assertThat(reply.entries())
                .hasSize(15)
                .allSatisfy(entry -> assertThat(entry.value()).isEqualTo(text(large)));
        TableEntry[] batch = new TableEntry[16];
        Arrays.setAll(batch, i -> entry("m" + (10 + i), ABSENT, large));
        TableEntriesUpdated stored = (TableEntriesUpdated) client.call(update(FIXED, batch));
        assertThat(stored.updatedVersions()).hasSize(16).isSorted();
        client.assertReply(update(FIXED, batch), new TableKeyBadVersion(ID, FIXED));
    }

    private void restart(int bytes) {
        client.close();
        store.close();
        store = new TestStore(
                vertx, new WireOptions("127.0.0.1", 0, 9090, 100, bytes, MIB, bytes, WireLimits.DEFAULT), 64L * MIB);
        client = store.connect();
        create();
    }

    @Test
    void chargesUpdatesToRequestBudget() {
        restart(MIB);
        store.logs.holdAcks();
        String value = "v".repeat(64 << 10);
        int updates = 200;
        CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < updates; i++) {
                client.send(update(FIXED, entry("abc", ANY, value)));
            }
        });
        eventually("the socket is paused", () -> store.node.counters().pauses() > 0);
        assertThat(store.node.requestBytes().inFlight()).isBetween((long) MIB, (long) MIB + (256 << 10));
        store.logs.releaseAcks();
        for (int i = 0; i < updates; i++) {
            client.read(TableEntriesUpdated.class);
        }
        writing.join();
        eventually(
                "the request budget is released",
                () -> store.node.requestBytes().inFlight() == 0);
    }

    @Test
    void countsUpdateOfDisconnectedPeerUntilComplete() {
        store.logs.holdAcks();
        client.send(update(FIXED, entry("abc", ANY, "v".repeat(64 << 10))));
        eventually("the update is received", () -> store.node.requestBytes().inFlight() > 64 << 10);
        client.close();
        eventually("the connection is closed", () -> store.node.counters().openConnections() == 0);
        long counted = store.node.requestBytes().inFlight();
        store.logs.releaseAcks();
        assertThat(counted).isGreaterThan(64 << 10);
        eventually(
                "the request budget is released",
                () -> store.node.requestBytes().inFlight() == 0);
    }

    @Test
    void chargesReadsPerKey() {
        String[] keys = new String[15];
        Arrays.setAll(keys, i -> "k" + (10 + i));
        store.logs.holdAcks();
        client.send(update(FIXED, entry("abc", ANY, "1")), read(FIXED, keys));
        eventually(
                "the read is charged for all keys",
                () -> store.node.requestBytes().inFlight() >= 15L * (256 << 10));
        store.logs.releaseAcks();
        client.read(TableEntriesUpdated.class);
        assertThat(client.read(TableRead.class).entries()).hasSize(keys.length);
    }

    @Test
    @Tag("long")
    void releasesDeferredRepliesOnDisconnect() {
        restart(4 * MIB);
        put(FIXED, entry("abc", ANY, "v".repeat(MIB - 100)));
        for (int i = 0; i < 100; i++) {
            client.send(read(FIXED, "abc"));
        }
        eventually("unsent replies accumulate", () -> store.node.unsent().inFlight() > 2 * MIB);
        client.close();
        eventually("the connection is closed", () -> store.node.counters().openConnections() == 0);
        eventually(
                "the request budget is released",
                () -> store.node.requestBytes().inFlight() == 0);
    }

    @Test
    void pausesPeerThatDoesNotReadReplies() {
        restart(4 * MIB);
        put(FIXED, entry("abc", ANY, "v".repeat(MIB - 100)));
        int reads = 100;
        CompletableFuture<Void> sending = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < reads; i++) {
                client.send(read(FIXED, "abc"));
            }
        });
        eventually("the socket is paused", () -> store.node.counters().pauses() > 0);
        for (int i = 0; i < reads; i++) {
            assertThat(client.read(TableRead.class).entries()).hasSize(1);
        }
        sending.join();
        eventually(
                "the request budget is released",
                () -> store.node.requestBytes().inFlight() == 0);
        client.send(read(FIXED, "abc"), read(FIXED, "abc"));
    }
}
