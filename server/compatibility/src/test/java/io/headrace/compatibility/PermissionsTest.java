/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.next;
import static io.headrace.compatibility.Failures.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ImmutableMap;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.pravega.auth.InvalidTokenException;
import io.pravega.client.BatchClientFactory;
import io.pravega.client.ByteStreamClientFactory;
import io.pravega.client.KeyValueTableFactory;
import io.pravega.client.admin.KeyValueTableManager;
import io.pravega.client.batch.SegmentIterator;
import io.pravega.client.batch.SegmentRange;
import io.pravega.client.byteStream.ByteStreamReader;
import io.pravega.client.byteStream.ByteStreamWriter;
import io.pravega.client.connection.impl.SocketConnectionFactoryImpl;
import io.pravega.client.control.impl.Controller;
import io.pravega.client.control.impl.ControllerImpl;
import io.pravega.client.control.impl.ControllerImplConfig;
import io.pravega.client.state.SynchronizerConfig;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.Stream;
import io.pravega.client.stream.StreamCut;
import io.pravega.client.stream.TimeWindow;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import io.pravega.client.stream.impl.ClientFactoryImpl;
import io.pravega.client.tables.KeyValueTable;
import io.pravega.client.tables.KeyValueTableClientConfiguration;
import io.pravega.client.tables.KeyValueTableConfiguration;
import io.pravega.client.tables.Put;
import io.pravega.client.tables.TableKey;
import io.pravega.schemaregistry.contract.data.Compatibility;
import io.pravega.schemaregistry.contract.data.GroupProperties;
import io.pravega.schemaregistry.contract.data.SchemaInfo;
import io.pravega.schemaregistry.contract.data.SchemaWithVersion;
import io.pravega.schemaregistry.contract.data.SerializationFormat;
import io.pravega.schemaregistry.storage.SchemaStore;
import io.pravega.schemaregistry.storage.SchemaStoreFactory;
import io.pravega.shared.protocol.netty.WireCommands;
import io.pravega.shared.security.auth.AccessOperation;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DisplayName;

@DisplayName("Permissions")
class PermissionsTest extends SecuredCases {
    @Case({"SEC-01"})
    void whoHasAllRightsDoesEverything() throws Exception {
        Client admin = client(SecuredServer.ADMIN);
        admin.stream("t", 2);
        admin.write("t", "a", "b");
        try (TransactionalEventStreamWriter<String> writer = admin.transactions("t")) {
            Transaction<String> transaction = writer.beginTxn();
            transaction.writeEvent("k", "c");
            transaction.commit();
        }
        assertThat(admin.readAll(3, "t")).containsExactly("a", "b", "c");
    }

    @Case({"SEC-03", "SEC-16", "SEC-22", "SEC-26"})
    void whoHasNoPermissionHearsThat() {
        client(SecuredServer.ADMIN).stream("t", 1);
        String guest = named("guest");
        server.put(guest);
        Client client = client(guest);
        assertStatus(Status.Code.PERMISSION_DENIED, () -> client.streams().createScope(named("x")));
        assertStatus(Status.Code.PERMISSION_DENIED, () -> client.streams().createStream(scope, "u", Client.fixed(1)));
        assertStatus(Status.Code.PERMISSION_DENIED, () -> client.streams().deleteStream(scope, "t"));
        assertStatus(Status.Code.PERMISSION_DENIED, () -> client.streams().checkScopeExists(scope));
        assertStatus(
                Status.Code.PERMISSION_DENIED,
                () -> client.streams().listScopes().hasNext());
        assertStatus(
                Status.Code.PERMISSION_DENIED,
                () -> client.streams().listStreams(scope).hasNext());
        assertStatus(
                Status.Code.PERMISSION_DENIED,
                () -> client.streams().fetchStreamInfo(scope, "t").get());
        KeyValueTableManager tables = client.own(KeyValueTableManager.create(client.config()));
        KeyValueTableFactory opening = client.own(KeyValueTableFactory.withScope(scope, client.config()));
        for (ThrowingCallable call : List.<ThrowingCallable>of(
                () -> client.writer("t"),
                () -> client.groups()
                        .createReaderGroup(
                                "g",
                                ReaderGroupConfig.builder().stream(client.named("t"))
                                        .build()),
                () -> client.reader("r", "g"),
                () -> client.transactions("t").beginTxn(),
                () -> client.bytes().createByteStreamWriter("t"),
                () -> client.bytes().createByteStreamReader("t"),
                () -> client.batches().getSegments(client.named("t"), StreamCut.UNBOUNDED, StreamCut.UNBOUNDED),
                () -> client.synchronizers()
                        .createRevisionedStreamClient(
                                "t",
                                Client.STRINGS,
                                SynchronizerConfig.builder().build()),
                () -> tables.createKeyValueTable(
                        scope,
                        "k",
                        KeyValueTableConfiguration.builder()
                                .partitionCount(1)
                                .primaryKeyLength(1)
                                .build()),
                () -> opening.forKeyValueTable(
                        "k", KeyValueTableClientConfiguration.builder().build()))) {
            assertStatus(Status.Code.PERMISSION_DENIED, call);
        }
    }

    @Case({"LST-07", "SEC-23", "SEC-24", "SEC-37"})
    void listsHaveWhatMayBeSeen() {
        Client admin = client(SecuredServer.ADMIN);
        admin.stream("s1", 1);
        admin.stream("s2", 1);
        admin.stream("s3", 1);
        String user = named("viewer");
        server.put(user, "prn::/,READ", "prn::/scope:" + scope + ",READ", stream(scope, "s2") + ",READ");
        Client viewer = client(user);
        assertThat(viewer.streams().listScopes()).toIterable().containsExactly(scope);
        assertThat(viewer.streams().listStreams(scope)).toIterable().containsExactly(Stream.of(scope, "s2"));
        String inside = named("inside");
        server.put(inside, "prn::/scope:" + scope + "/*,READ");
        assertStatus(
                Status.Code.PERMISSION_DENIED, () -> client(inside).streams().checkScopeExists(scope));
        assertThat(client(inside).streams().fetchStreamInfo(scope, "s1").join()).isNotNull();
    }

    @Case({"SEC-27"})
    void aWriterNeedsItsStreamOnly() throws Exception {
        client(SecuredServer.ADMIN).stream("t", 1);
        String user = named("writer");
        server.put(user, stream(scope, "t") + ",READ_UPDATE");
        Client writing = client(user);
        writing.write("t", "a");
        try (TransactionalEventStreamWriter<String> writer = writing.transactions("t")) {
            Transaction<String> transaction = writer.beginTxn();
            transaction.writeEvent("k", "b");
            transaction.commit();
        }
        try (EventStreamWriter<String> writer = writing.writer("t")) {
            writer.noteTime(1);
        }
        assertThat(client(SecuredServer.ADMIN).readAll(2, "t")).containsExactly("a", "b");
    }

    @Case({"SEC-27", "BAT-07"})
    void bytesAndBatchesNeedTheirStreamOnly() throws Exception {
        Client admin = client(SecuredServer.ADMIN);
        admin.stream("bytes", 1);
        admin.stream("t", 1);
        admin.write("t", "a");
        String user = named("least");
        server.put(user, stream(scope, "bytes") + ",READ_UPDATE", stream(scope, "t") + ",READ");
        Client client = client(user);
        try (ByteStreamWriter writer = client.bytes().createByteStreamWriter("bytes");
                ByteStreamReader reader = client.bytes().createByteStreamReader("bytes")) {
            writer.write(7);
            writer.flush();
            assertThat(reader.read()).isEqualTo(7);
        }
        BatchClientFactory batches = client.batches();
        SegmentRange range = batches.getSegments(client.named("t"), StreamCut.UNBOUNDED, StreamCut.UNBOUNDED)
                .getIterator()
                .next();
        try (SegmentIterator<String> events = batches.readSegment(range, Client.STRINGS)) {
            assertThat(events.next()).isEqualTo("a");
        }
    }

    @Case({"SEC-04", "SEC-28", "SEC-29", "SEC-30", "SEC-31", "SEC-32"})
    void aReaderReadsAndChangesNothing() throws Exception {
        Client admin = client(SecuredServer.ADMIN);
        admin.stream("t", 1);
        admin.stream("secret", 1);
        admin.write("t", "a", "b");
        admin.write("secret", "x");
        String user = named("reader");
        server.put(
                user,
                "prn::/scope:" + scope + ",READ",
                stream(scope, "t") + ",READ",
                "prn::/scope:" + scope + "/reader-group:*,READ");
        Client reading = client(user);
        assertThat(reading.readAll(2, "t")).containsExactly("a", "b");

        assertStatus(Status.Code.PERMISSION_DENIED, () -> reading.readAll(1, "secret"));
        StreamCut tail = admin.streams().fetchStreamInfo(scope, "t").join().getTailStreamCut();
        assertStatus(Status.Code.PERMISSION_DENIED, () -> reading.streams().truncateStream(scope, "t", tail));
        assertStatus(Status.Code.PERMISSION_DENIED, () -> reading.controller()
                .startScale(reading.named("t"), List.of(0L), Map.of(0.0, 0.5, 0.5, 1.0))
                .join());
        assertStatus(Status.Code.PERMISSION_DENIED, () -> reading.streams().sealStream(scope, "t"));
        assertStatus(Status.Code.PERMISSION_DENIED, () -> reading.streams().updateStream(scope, "t", Client.fixed(2)));
        assertStatus(Status.Code.PERMISSION_DENIED, () -> reading.streams().deleteStream(scope, "t"));
        assertRefusedByStore(() -> reading.write("t", "c"));
        try (ByteStreamClientFactory bytes = ByteStreamClientFactory.withScope(scope, reading.config())) {
            assertRefusedByStore(() -> {
                try (ByteStreamWriter writer = bytes.createByteStreamWriter("t")) {
                    writer.write(new byte[] {1});
                    writer.flush();
                }
            });
        }
        assertThat(admin.readAll(2, "t")).containsExactly("a", "b");
    }

    /** To read watermarks, the client also sets up a writer on the mark stream. */
    @Case("SEC-28")
    void aReaderKnowsTheWatermarks() {
        Client admin = client(SecuredServer.ADMIN);
        admin.stream("t", 1);
        EventStreamWriter<String> writer = admin.writer("t");
        writer.writeEvent("k", "a").join();
        writer.noteTime(100);
        String user = named("reader");
        server.put(user, "prn::/scope:" + scope + "*,READ");
        Client reading = client(user);
        reading.group(
                "g",
                ReaderGroupConfig.builder().stream(admin.named("t"))
                        .disableAutomaticCheckpoints()
                        .groupRefreshTimeMillis(100)
                        .build());
        EventStreamReader<String> reader = reading.reader("r", "g");
        TimeWindow window;
        do {
            var unused = reader.readNextEvent(100);
            window = reader.getCurrentTimeWindow(admin.named("t"));
        } while (window.getLowerTimeBound() == null && window.getUpperTimeBound() == null);
        assertThat(Arrays.asList(window.getLowerTimeBound(), window.getUpperTimeBound()))
                .contains(100L);
    }

    /** Asserts immediate rejection. After 90 seconds of retries, the client would throw a different exception. */
    private static void assertRefusedByStore(ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOf(InvalidTokenException.class);
    }

    @Case("SEC-35")
    void theFirstPermissionThatFitsCounts() {
        String user = named("excepted");
        server.put(user, stream(scope, "t") + ",READ", "prn::*,READ_UPDATE");
        Client client = client(user);
        client.stream("t", 1);
        client.stream("u", 1);
        client.write("u", "a");
        assertRefusedByStore(() -> client.write("t", "a"));
    }

    @Case({"SEC-05", "SEC-08"})
    void readingMayNeedMoreAndTokensHaveAnEnd() throws Exception {
        try (SecuredServer strict = new SecuredServer("strict", "--readers-need", "read_update", "--token-life", "-1");
                Client admin = new Client(strict.process(), scope, strict.as(SecuredServer.ADMIN))) {
            admin.stream("t", 1);
            admin.write("t", "a");
            String permission = "prn::/scope:" + scope + "*,";
            strict.put("reader", permission + "READ");
            strict.put("updater", permission + "READ_UPDATE");
            ReaderGroupConfig config = ReaderGroupConfig.builder().stream(Stream.of(scope, "t"))
                    .disableAutomaticCheckpoints()
                    .build();
            try (Client reading = new Client(strict.process(), scope, strict.as("reader"));
                    Client updating = new Client(strict.process(), scope, strict.as("updater"))) {
                assertStatus(Status.Code.PERMISSION_DENIED, () -> reading.group("refused", config));
                updating.group("g", config);
                assertThat(next(updating.reader("r", "g"))).isEqualTo("a");
            }
        }
    }

    @Case({"SEC-06"})
    void aGroupMayBeInAnotherScope() {
        client(SecuredServer.ADMIN).stream("t", 1);
        client(SecuredServer.ADMIN).write("t", "a");
        String other = named("groups");
        String user = named("reader");
        server.put(user, "prn::/scope:" + other + "*,READ", stream(scope, "t") + ",READ");
        assertThat(client(SecuredServer.ADMIN).streams().createScope(other)).isTrue();
        Client reading = new Client(server.process(), other, server.as(user));
        clients.push(reading);
        reading.group(
                "g",
                ReaderGroupConfig.builder().stream(Stream.of(scope, "t"))
                        .disableAutomaticCheckpoints()
                        .build());
        assertThat(next(reading.reader("r", "g"))).isEqualTo("a");
    }

    @Case({"SEC-33", "SEC-34"})
    void tablesHaveRightsOfTheirOwn() throws Exception {
        Client admin = client(SecuredServer.ADMIN);
        admin.stream("k", 1);
        try (KeyValueTableManager tables = KeyValueTableManager.create(admin.config())) {
            assertThat(tables.createKeyValueTable(
                            scope,
                            "k",
                            KeyValueTableConfiguration.builder()
                                    .partitionCount(2)
                                    .primaryKeyLength(1)
                                    .build()))
                    .isTrue();
        }
        String user = named("tables");
        server.put(user, "prn::/scope:" + scope + "/key-value-table:k,READ_UPDATE");
        TableKey key = new TableKey(ByteBuffer.wrap(new byte[] {1}));
        try (KeyValueTableFactory factory = KeyValueTableFactory.withScope(scope, server.as(user));
                KeyValueTable table = factory.forKeyValueTable(
                        "k", KeyValueTableClientConfiguration.builder().build())) {
            table.update(new Put(key, ByteBuffer.wrap(new byte[] {2}))).join();
            assertThat(table.get(key).join().getValue()).isEqualTo(ByteBuffer.wrap(new byte[] {2}));
            assertThat(table.iterator().all().entries().getNext().join().getItems())
                    .hasSize(1);
        }
        String ofStream = named("streams");
        server.put(ofStream, stream(scope, "k") + ",READ_UPDATE");
        assertStatus(Status.Code.PERMISSION_DENIED, () -> {
            try (KeyValueTableFactory factory = KeyValueTableFactory.withScope(scope, server.as(ofStream));
                    KeyValueTable table = factory.forKeyValueTable(
                            "k", KeyValueTableClientConfiguration.builder().build())) {
                table.get(key).join();
            }
        });
        String token = client(ofStream)
                .controller()
                .getOrRefreshDelegationTokenFor(scope, "k", AccessOperation.READ_WRITE)
                .join();
        String segment = scope + "/k_kvtable/0.#epoch.0";
        try (StoreConnection store = new StoreConnection(admin, segment)) {
            assertThat(store.ask(new WireCommands.ReadTable(1, segment, token, List.of())))
                    .isInstanceOf(WireCommands.AuthTokenCheckFailed.class);
        }
    }

    @Case({"SEC-36", "SEC-38"})
    void patternsOpenWhatTheyName() {
        Client admin = client(SecuredServer.ADMIN);
        String team = named("team");
        for (String name : List.of(team + "-a", team + "-b", team + ".b")) {
            assertThat(admin.streams().createScope(name)).isTrue();
        }
        String prefix = named("prefix");
        server.put(prefix, "prn::/scope:" + team + "-*,READ_UPDATE");
        Client client = client(prefix);
        assertThat(client.streams().createStream(team + "-a", "t", Client.fixed(1)))
                .isTrue();
        assertStatus(Status.Code.PERMISSION_DENIED, () -> client.streams().checkScopeExists(team + ".b"));
        String dotted = named("dotted");
        server.put(dotted, "prn::/scope:" + team + ".b,READ");
        assertThat(client(dotted).streams().checkScopeExists(team + ".b")).isTrue();
        assertStatus(
                Status.Code.PERMISSION_DENIED, () -> client(dotted).streams().checkScopeExists(team + "-b"));
    }

    /** Uses tokens that outlive the test, so that the failures come from revocation rather than expiry. */
    @Case({"SEC-40", "SEC-52"})
    void aPermissionThatIsWithdrawnEndsWhatRuns() {
        try (SecuredServer lasting = new SecuredServer("lasting");
                Client admin = new Client(lasting.process(), scope, lasting.as(SecuredServer.ADMIN));
                Client leaving = new Client(lasting.process(), scope, lasting.as("leaving"))) {
            admin.stream("t", 1);
            lasting.put("leaving", "prn::/scope:" + scope + "*,READ_UPDATE");
            leaving.group("g", "t");
            EventStreamReader<String> reader = leaving.reader("r", "g");
            // By default the client retries for 90 seconds.
            EventStreamWriter<String> writer = leaving.writer(
                    "t", EventWriterConfig.builder().maxBackoffMillis(500).build());
            writer.writeEvent("k", "a").join();
            assertThat(next(reader)).isEqualTo("a");
            lasting.put("leaving");

            admin.write("t", "not for him");
            assertThatThrownBy(() -> Failures.unexpected(next(reader))).isNotInstanceOf(AssertionError.class);
            // The segment store rechecks writers once per second.
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
            assertThatThrownBy(() -> {
                        while (System.nanoTime() < end) {
                            writer.writeEvent("k", "b").get(2, TimeUnit.MINUTES);
                        }
                    })
                    .isNotInstanceOf(TimeoutException.class);
            Failures.assertEnds(writer::flush);
            Failures.assertEnds(writer::close);
        }
    }

    /** The client stops at an empty page, so only the last page may be empty. */
    @Case("SEC-25")
    void oneOfManyStreamsIsFound() {
        Client admin = client(SecuredServer.ADMIN);
        admin.createScope();
        // Each stream has a mark stream, which is also listed.
        for (int from = 0; from < 1_250; from += 50) {
            List<CompletableFuture<Boolean>> batch = new ArrayList<>();
            for (int i = from; i < from + 50; i++) {
                batch.add(admin.controller().createStream(scope, "s" + i, Client.fixed(1)));
            }
            batch.forEach(created -> assertThat(created.join()).isTrue());
        }
        admin.stream("t", 1);
        String user = named("one");
        server.put(user, "prn::/scope:" + scope + ",READ", stream(scope, "t") + ",READ");
        assertThat(client(user).streams().listStreams(scope)).toIterable().containsExactly(Stream.of(scope, "t"));
    }

    /**
     * Simulates clients up to 0.8 and the Rust and Python clients, which omit the access operation from token requests.
     */
    @Case("SEC-43")
    void clientsNeedNotSayWhatTheyWillDo() {
        client(SecuredServer.ADMIN).stream("t", 1);
        String user = named("older");
        server.put(user, "prn::/scope:" + scope + "*,READ_UPDATE");
        Client older = client(user);
        older.group("g", "t");
        ControllerImplConfig config =
                ControllerImplConfig.builder().clientConfig(older.config()).build();
        Controller silent = older.own(new ControllerImpl(
                NettyChannelBuilder.forAddress("127.0.0.1", older.uri().getPort())
                        .intercept(new WithoutAccessOperation()),
                config,
                older.executor(),
                null));
        ClientFactoryImpl factory = older.own(new ClientFactoryImpl(
                scope, silent, older.config(), new SocketConnectionFactoryImpl(older.config(), older.executor())));
        try (EventStreamWriter<String> writer = factory.createEventWriter(
                        "t", Client.STRINGS, EventWriterConfig.builder().build());
                EventStreamReader<String> reader = factory.createReader(
                        "r", "g", Client.STRINGS, ReaderConfig.builder().build())) {
            writer.writeEvent("k", "a").join();
            assertThat(next(reader)).isEqualTo("a");
        }
    }

    /** The schema registry creates tables that belong to no stream, directly on the segment store. */
    @Case("SEC-41")
    void theSchemaRegistryNeedsNoMoreThanItsOwnScope() {
        String user = named("registry");
        server.put(user, "prn::/,READ_UPDATE", "prn::/scope:_schemaregistry*,READ_UPDATE");
        Client registry = client(user);
        SerializationFormat format = SerializationFormat.custom("text");
        GroupProperties group = new GroupProperties(format, Compatibility.allowAny(), false);
        SchemaInfo schema = new SchemaInfo("type", format, ByteBuffer.wrap(new byte[] {1}), ImmutableMap.of());

        SchemaStore store = SchemaStoreFactory.createPravegaStore(registry.config(), registry.executor());
        assertThat(store.createGroup("n", "g", group).join()).isTrue();
        assertThat(store.getGroupEtag("n", "g")
                        .thenCompose(etag -> store.addSchema("n", "g", schema, schema, BigInteger.ONE, group, etag))
                        .join()
                        .getVersion())
                .isZero();
        SchemaStore restarted = SchemaStoreFactory.createPravegaStore(registry.config(), registry.executor());
        assertThat(restarted.listSchemas("n", "g").join())
                .extracting(SchemaWithVersion::getSchemaInfo)
                .containsExactly(schema);
    }
}
