/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.testkit.net.FaultProxy;
import io.pravega.client.BatchClientFactory;
import io.pravega.client.KeyValueTableFactory;
import io.pravega.client.admin.KeyValueTableManager;
import io.pravega.client.batch.SegmentIterator;
import io.pravega.client.byteStream.ByteStreamWriter;
import io.pravega.client.state.InitialUpdate;
import io.pravega.client.state.Revision;
import io.pravega.client.state.Revisioned;
import io.pravega.client.state.RevisionedStreamClient;
import io.pravega.client.state.StateSynchronizer;
import io.pravega.client.state.SynchronizerConfig;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.StreamCut;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.impl.JavaSerializer;
import io.pravega.client.tables.BadKeyVersionException;
import io.pravega.client.tables.Insert;
import io.pravega.client.tables.KeyValueTable;
import io.pravega.client.tables.KeyValueTableClientConfiguration;
import io.pravega.client.tables.KeyValueTableConfiguration;
import io.pravega.client.tables.NoSuchKeyException;
import io.pravega.client.tables.Put;
import io.pravega.client.tables.Remove;
import io.pravega.client.tables.TableKey;
import io.pravega.client.tables.TableModification;
import io.pravega.client.tables.Version;
import io.pravega.shared.protocol.netty.WireCommandType;
import java.io.Serializable;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Records what each write of the Pravega client reports and stores if its final response is lost, as the guarantees in
 * {@code docs/concepts.md} state. A proxy closes the connection instead of forwarding that response.
 */
@DisplayName("Lost responses")
class LostResponseTest {
    private static final String PROXY_HOST = "127.0.0.2";
    private static final int HTTP2_HEADERS = 1;
    private static final TableKey KEY = new TableKey(ByteBuffer.allocate(1));
    private static final SynchronizerConfig SYNCHRONIZING =
            SynchronizerConfig.builder().build();

    private static HeadraceProcess server;
    private static FaultProxy store;
    private static FaultProxy controller;

    private Client client;

    @BeforeAll
    static void startServer() {
        server = Server.startHeadrace("lost-responses", "--advertised-host", PROXY_HOST);
        store = FaultProxy.at(PROXY_HOST, server.storePort());
        controller = FaultProxy.to(server.controller().getPort());
    }

    @AfterAll
    static void stopServer() {
        controller.close();
        store.close();
        server.close();
    }

    @BeforeEach
    void connect() {
        client = new Client(new ExternalServer(URI.create("tcp://" + controller.address())));
        client.createStream("a", 1);
    }

    @AfterEach
    void disconnect() {
        client.close();
        assertThat(store.hasLostResponses()).isTrue();
        assertThat(controller.hasLostResponses()).isTrue();
    }

    @Test
    void storesEventsOnce() {
        EventStreamWriter<String> writer = client.writer("a");

        lose(WireCommandType.DATA_APPENDED);
        writer.writeEvent("k", "a").join();
        lose(WireCommandType.DATA_APPENDED);
        writer.writeEvents("k", List.of("b", "c")).join();

        assertThat(stored()).containsExactly("a", "b", "c");
    }

    /** The client stages and merges the event again, and nothing identifies that as a retry. */
    @Test
    void storesLargeEventTwice() {
        EventStreamWriter<String> writer = client.writer(
                "a", EventWriterConfig.builder().enableLargeEvents(true).build());

        lose(WireCommandType.SEGMENTS_MERGED);
        writer.writeEvent("k", "x".repeat(9 << 20)).join();

        assertThat(stored().stream().map(String::length)).containsExactly(9 << 20, 9 << 20);
    }

    @Test
    void storesTransactionOnce() throws Exception {
        Transaction<String> transaction = client.transactions("a").beginTxn();

        lose(WireCommandType.DATA_APPENDED);
        transaction.writeEvent("k", "a");
        transaction.flush();
        controller.loseResponse(LostResponseTest::containsGrpcResponse);
        transaction.commit();

        assertThat(controller.hasLostResponses()).isTrue();
        eventually(() -> transaction.checkStatus() == Transaction.Status.COMMITTED);
        assertThat(stored()).containsExactly("a");
    }

    @Test
    void storesBytesOnce() throws Exception {
        ByteStreamWriter writer = client.register(client.bytes().createByteStreamWriter("a"));

        lose(WireCommandType.DATA_APPENDED);
        writer.write(new byte[3]);
        writer.flush();

        assertThat(writer.fetchTailOffset()).isEqualTo(3);
    }

    @Test
    void storesRevisionsOnce() {
        RevisionedStreamClient<String> log = revisionedStream();

        lose(WireCommandType.DATA_APPENDED);
        log.writeUnconditionally("a");
        Revision latest = log.fetchLatestRevision();
        lose(WireCommandType.DATA_APPENDED);
        assertThat(log.writeConditionally(latest, "b")).isEqualTo(log.fetchLatestRevision());

        assertThat(stored()).containsExactly("a", "b");
    }

    @Test
    void changesSharedStateOnce() {
        StateSynchronizer<Count> state = client.register(client.synchronizers()
                .createStateSynchronizer(
                        "a", new JavaSerializer<Increment>(), new JavaSerializer<Increment>(), SYNCHRONIZING));

        lose(WireCommandType.DATA_APPENDED);
        state.initialize(new Increment());
        lose(WireCommandType.DATA_APPENDED);
        state.updateState((count, updates) -> {
            updates.add(new Increment());
        });
        lose(WireCommandType.DATA_APPENDED);
        state.updateStateUnconditionally(new Increment());

        state.fetchUpdates();
        assertThat(state.getState().value()).isEqualTo(3);
    }

    @Test
    void reportsFailureForMarkThatWasSet() {
        RevisionedStreamClient<String> log = revisionedStream();
        Revision mark = log.fetchLatestRevision();

        lose(WireCommandType.SEGMENT_ATTRIBUTE_UPDATED);
        assertThat(log.compareAndSetMark(null, mark)).isFalse();

        assertThat(log.getMark()).isEqualTo(mark);
    }

    @Test
    void reportsConflictForConditionalTableUpdateThatWasApplied() {
        KeyValueTable table = table();

        lose(WireCommandType.TABLE_ENTRIES_UPDATED);
        assertFails(table, new Insert(KEY, value("a")), BadKeyVersionException.class);
        assertThat(table.get(KEY).join().getValue()).isEqualTo(value("a"));

        lose(WireCommandType.TABLE_ENTRIES_UPDATED);
        assertFails(table, new Put(KEY, value("b"), table.get(KEY).join().getVersion()), BadKeyVersionException.class);
        assertThat(table.get(KEY).join().getValue()).isEqualTo(value("b"));

        lose(WireCommandType.TABLE_KEYS_REMOVED);
        assertFails(table, new Remove(KEY, table.get(KEY).join().getVersion()), NoSuchKeyException.class);
        assertThat(table.get(KEY).join()).isNull();
    }

    @Test
    void repeatsUnconditionalTableUpdate() {
        KeyValueTable table = table();
        long first = offset(table.update(new Put(KEY, value("a"))).join());
        long second = offset(table.update(new Put(KEY, value("b"))).join());

        // Versions are offsets, so they count the updates.
        lose(WireCommandType.TABLE_ENTRIES_UPDATED);
        assertThat(offset(table.update(new Put(KEY, value("c"))).join())).isEqualTo(second + 2 * (second - first));
        assertThat(table.get(KEY).join().getValue()).isEqualTo(value("c"));

        lose(WireCommandType.TABLE_KEYS_REMOVED);
        table.update(new Remove(KEY)).join();
        assertThat(table.get(KEY).join()).isNull();
    }

    private static void lose(WireCommandType response) {
        assertThat(store.hasLostResponses()).isTrue();
        store.loseResponse(bytes -> {
            ByteBuffer commands = ByteBuffer.wrap(bytes);
            for (int at = 0; at + 8 <= bytes.length; at += 8 + commands.getInt(at + 4)) {
                if (commands.getInt(at) == response.getCode()) {
                    return true;
                }
            }
            return false;
        });
    }

    /** An HTTP/2 frame has a header of nine bytes, which starts with a length of three bytes and the type. */
    private static boolean containsGrpcResponse(byte[] bytes) {
        ByteBuffer frames = ByteBuffer.wrap(bytes);
        for (int at = 0; at + 9 <= bytes.length; at += 9 + (frames.getInt(at) >>> 8)) {
            if (frames.get(at + 3) == HTTP2_HEADERS) {
                return true;
            }
        }
        return false;
    }

    private List<String> stored() {
        BatchClientFactory batches = client.batches();
        List<String> all = new ArrayList<>();
        batches.getSegments(client.scopedStream("a"), StreamCut.UNBOUNDED, StreamCut.UNBOUNDED)
                .getIterator()
                .forEachRemaining(range -> {
                    try (SegmentIterator<String> events = batches.readSegment(range, Client.STRINGS)) {
                        events.forEachRemaining(all::add);
                    }
                });
        return all;
    }

    private RevisionedStreamClient<String> revisionedStream() {
        return client.register(client.synchronizers().createRevisionedStreamClient("a", Client.STRINGS, SYNCHRONIZING));
    }

    private KeyValueTable table() {
        client.register(KeyValueTableManager.create(client.config()))
                .createKeyValueTable(
                        client.scope(),
                        "t",
                        KeyValueTableConfiguration.builder()
                                .partitionCount(1)
                                .primaryKeyLength(1)
                                .build());
        return client.register(client.register(KeyValueTableFactory.withScope(client.scope(), client.config()))
                .forKeyValueTable(
                        "t", KeyValueTableClientConfiguration.builder().build()));
    }

    private static void assertFails(KeyValueTable table, TableModification update, Class<? extends Throwable> cause) {
        assertThatThrownBy(() -> table.update(update).join()).hasCauseInstanceOf(cause);
    }

    private static ByteBuffer value(String text) {
        return Client.STRINGS.serialize(text);
    }

    private static long offset(Version version) {
        return version.asImpl().getSegmentVersion();
    }

    private record Count(String getScopedStreamName, Revision getRevision, int value) implements Revisioned {}

    private record Increment() implements InitialUpdate<Count>, Serializable {
        @Override
        public Count create(String stream, Revision revision) {
            return new Count(stream, revision, 1);
        }

        @Override
        public Count applyTo(Count count, Revision revision) {
            return new Count(count.getScopedStreamName(), revision, count.value() + 1);
        }
    }
}
