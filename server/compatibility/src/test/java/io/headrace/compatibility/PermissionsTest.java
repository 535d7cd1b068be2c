/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.next;
import static io.headrace.compatibility.FailureAssertions.assertStatus;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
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
class PermissionsTest extends SecuredServerTestBase {
    @Case({"SEC-01"})
    void allowsAllOperationsForAdmin() throws Exception {
        Client admin = client(SecuredServer.ADMIN);
        admin.createStream("t", 2);
        admin.write("t", "a", "b");
        try (TransactionalEventStreamWriter<String> writer = admin.transactions("t")) {
            Transaction<String> transaction = writer.beginTxn();
            transaction.writeEvent("k", "c");
            transaction.commit();
        }
        assertThat(admin.readAll(3, "t")).containsExactly("a", "b", "c");
    }

    @Case({"SEC-03", "SEC-16", "SEC-22", "SEC-26"})
    void deniesUserWithoutPermissions() {
        client(SecuredServer.ADMIN).createStream("t", 1);
        String guest = uniqueName("guest");
        server.putUser(guest);
        Client client = client(guest);
        assertStatus(Status.Code.PERMISSION_DENIED, () -> client.streams().createScope(uniqueName("x")));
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
        KeyValueTableManager tables = client.register(KeyValueTableManager.create(client.config()));
        KeyValueTableFactory tableFactory = client.register(KeyValueTableFactory.withScope(scope, client.config()));
        for (ThrowingCallable call : List.<ThrowingCallable>of(
                () -> client.writer("t"),
                () -> client.groups()
                        .createReaderGroup(
                                "g",
                                ReaderGroupConfig.builder().stream(client.scopedStream("t"))
                                        .build()),
                () -> client.reader("r", "g"),
                () -> client.transactions("t").beginTxn(),
                () -> client.bytes().createByteStreamWriter("t"),
                () -> client.bytes().createByteStreamReader("t"),
                () -> client.batches().getSegments(client.scopedStream("t"), StreamCut.UNBOUNDED, StreamCut.UNBOUNDED),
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
                () -> tableFactory.forKeyValueTable(
                        "k", KeyValueTableClientConfiguration.builder().build()))) {
            assertStatus(Status.Code.PERMISSION_DENIED, call);
        }
    }

    @Case({"LST-07", "SEC-23", "SEC-24", "SEC-37"})
    void filtersListingsByPermission() {
        Client admin = client(SecuredServer.ADMIN);
        admin.createStream("s1", 1);
        admin.createStream("s2", 1);
        admin.createStream("s3", 1);
        String user = uniqueName("viewer");
        server.putUser(user, "prn::/,READ", "prn::/scope:" + scope + ",READ", streamResource(scope, "s2") + ",READ");
        Client viewer = client(user);
        assertThat(viewer.streams().listScopes()).toIterable().containsExactly(scope);
        assertThat(viewer.streams().listStreams(scope)).toIterable().containsExactly(Stream.of(scope, "s2"));
        String inside = uniqueName("inside");
        server.putUser(inside, "prn::/scope:" + scope + "/*,READ");
        assertStatus(
                Status.Code.PERMISSION_DENIED, () -> client(inside).streams().checkScopeExists(scope));
        assertThat(client(inside).streams().fetchStreamInfo(scope, "s1").join()).isNotNull();
    }

    @Case({"SEC-27"})
    void allowsWritingWithOnlyStreamPermission() throws Exception {
        client(SecuredServer.ADMIN).createStream("t", 1);
        String user = uniqueName("writer");
        server.putUser(user, streamResource(scope, "t") + ",READ_UPDATE");
        Client writerClient = client(user);
        writerClient.write("t", "a");
        try (TransactionalEventStreamWriter<String> writer = writerClient.transactions("t")) {
            Transaction<String> transaction = writer.beginTxn();
            transaction.writeEvent("k", "b");
            transaction.commit();
        }
        try (EventStreamWriter<String> writer = writerClient.writer("t")) {
            writer.noteTime(1);
        }
        assertThat(client(SecuredServer.ADMIN).readAll(2, "t")).containsExactly("a", "b");
    }

    @Case({"SEC-27"})
    void allowsOnlyEventWriterWithAppendPermission() throws Exception {
        Client admin = client(SecuredServer.ADMIN);
        admin.createStream("t", 1);
        String user = uniqueName("appender");
        server.putUser(user, streamResource(scope, "t") + ",APPEND");
        Client appender = client(user);

        try (EventStreamWriter<String> writer = appender.writer(
                "t", EventWriterConfig.builder().enableLargeEvents(true).build())) {
            writer.writeEvent("k", "a").join();
            assertThat(SegmentIds.scale(admin, "t", List.of(0L), 0.0, 0.5, 1.0)).isTrue();
            writer.writeEvent("k", "bb").join();
            writer.writeEvent("k", "c".repeat(9 << 20)).join();
        }

        BatchClientFactory batches = admin.batches();
        List<Integer> lengths = new ArrayList<>();
        batches.getSegments(admin.scopedStream("t"), StreamCut.UNBOUNDED, StreamCut.UNBOUNDED)
                .getIterator()
                .forEachRemaining(range -> {
                    try (SegmentIterator<String> events = batches.readSegment(range, Client.STRINGS)) {
                        events.forEachRemaining(event -> lengths.add(event.length()));
                    }
                });
        assertThat(lengths).containsExactlyInAnyOrder(1, 2, 9 << 20);
        assertStatus(
                Status.Code.PERMISSION_DENIED, () -> appender.transactions("t").beginTxn());
        assertStatus(Status.Code.PERMISSION_DENIED, () -> appender.streams().sealStream(scope, "t"));
    }

    @Case({"SEC-27", "BAT-07"})
    void allowsByteAndBatchClientsWithOnlyStreamPermission() throws Exception {
        Client admin = client(SecuredServer.ADMIN);
        admin.createStream("bytes", 1);
        admin.createStream("t", 1);
        admin.write("t", "a");
        String user = uniqueName("least");
        server.putUser(user, streamResource(scope, "bytes") + ",READ_UPDATE", streamResource(scope, "t") + ",READ");
        Client client = client(user);
        try (ByteStreamWriter writer = client.bytes().createByteStreamWriter("bytes");
                ByteStreamReader reader = client.bytes().createByteStreamReader("bytes")) {
            writer.write(7);
            writer.flush();
            assertThat(reader.read()).isEqualTo(7);
        }
        BatchClientFactory batches = client.batches();
        SegmentRange range = batches.getSegments(client.scopedStream("t"), StreamCut.UNBOUNDED, StreamCut.UNBOUNDED)
                .getIterator()
                .next();
        try (SegmentIterator<String> events = batches.readSegment(range, Client.STRINGS)) {
            assertThat(events.next()).isEqualTo("a");
        }
    }

    @Case({"SEC-04", "SEC-28", "SEC-29", "SEC-30", "SEC-31", "SEC-32"})
    void deniesModificationsForReadOnlyUser() throws Exception {
        Client admin = client(SecuredServer.ADMIN);
        admin.createStream("t", 1);
        admin.createStream("secret", 1);
        admin.write("t", "a", "b");
        admin.write("secret", "x");
        String user = uniqueName("reader");
        server.putUser(
                user,
                "prn::/scope:" + scope + ",READ",
                streamResource(scope, "t") + ",READ",
                "prn::/scope:" + scope + "/reader-group:*,READ");
        Client readerClient = client(user);
        assertThat(readerClient.readAll(2, "t")).containsExactly("a", "b");

        assertStatus(Status.Code.PERMISSION_DENIED, () -> readerClient.readAll(1, "secret"));
        StreamCut tail = admin.streams().fetchStreamInfo(scope, "t").join().getTailStreamCut();
        assertStatus(Status.Code.PERMISSION_DENIED, () -> readerClient.streams().truncateStream(scope, "t", tail));
        assertStatus(
                Status.Code.PERMISSION_DENIED,
                () -> readerClient
                        .controller()
                        .startScale(readerClient.scopedStream("t"), List.of(0L), Map.of(0.0, 0.5, 0.5, 1.0))
                        .join());
        assertStatus(Status.Code.PERMISSION_DENIED, () -> readerClient.streams().sealStream(scope, "t"));
        assertStatus(
                Status.Code.PERMISSION_DENIED, () -> readerClient.streams().updateStream(scope, "t", Client.fixed(2)));
        assertStatus(Status.Code.PERMISSION_DENIED, () -> readerClient.streams().deleteStream(scope, "t"));
        assertDeniedByStore(() -> readerClient.write("t", "c"));
        try (ByteStreamClientFactory bytes = ByteStreamClientFactory.withScope(scope, readerClient.config())) {
            assertDeniedByStore(() -> {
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
    void allowsReadOnlyUserToReadWatermarks() {
        Client admin = client(SecuredServer.ADMIN);
        admin.createStream("t", 1);
        EventStreamWriter<String> writer = admin.writer("t");
        writer.writeEvent("k", "a").join();
        writer.noteTime(100);
        String user = uniqueName("reader");
        server.putUser(user, "prn::/scope:" + scope + "*,READ");
        Client readerClient = client(user);
        readerClient.createGroup(
                "g",
                ReaderGroupConfig.builder().stream(admin.scopedStream("t"))
                        .disableAutomaticCheckpoints()
                        .groupRefreshTimeMillis(100)
                        .build());
        EventStreamReader<String> reader = readerClient.reader("r", "g");
        TimeWindow window;
        do {
            var unused = reader.readNextEvent(100);
            window = reader.getCurrentTimeWindow(admin.scopedStream("t"));
        } while (window.getLowerTimeBound() == null && window.getUpperTimeBound() == null);
        assertThat(Arrays.asList(window.getLowerTimeBound(), window.getUpperTimeBound()))
                .contains(100L);
    }

    /** Asserts immediate rejection. After 90 seconds of retries, the client would throw a different exception. */
    private static void assertDeniedByStore(ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOf(InvalidTokenException.class);
    }

    @Case("SEC-35")
    void appliesFirstMatchingPermission() {
        String user = uniqueName("excepted");
        server.putUser(user, streamResource(scope, "t") + ",READ", "prn::*,READ_UPDATE");
        Client client = client(user);
        client.createStream("t", 1);
        client.createStream("u", 1);
        client.write("u", "a");
        assertDeniedByStore(() -> client.write("t", "a"));
    }

    @Case({"SEC-05", "SEC-08"})
    void requiresUpdatePermissionForReadersWhenConfigured() throws Exception {
        try (SecuredServer strict =
                        new SecuredServer("strict", "--reader-permission", "read_update", "--token-ttl", "-1");
                Client admin = new Client(strict.process(), scope, strict.configFor(SecuredServer.ADMIN))) {
            admin.createStream("t", 1);
            admin.write("t", "a");
            String permission = "prn::/scope:" + scope + "*,";
            strict.putUser("reader", permission + "READ");
            strict.putUser("updater", permission + "READ_UPDATE");
            ReaderGroupConfig config = ReaderGroupConfig.builder().stream(Stream.of(scope, "t"))
                    .disableAutomaticCheckpoints()
                    .build();
            try (Client readerClient = new Client(strict.process(), scope, strict.configFor("reader"));
                    Client updaterClient = new Client(strict.process(), scope, strict.configFor("updater"))) {
                assertStatus(Status.Code.PERMISSION_DENIED, () -> readerClient.createGroup("refused", config));
                updaterClient.createGroup("g", config);
                assertThat(next(updaterClient.reader("r", "g"))).isEqualTo("a");
            }
        }
    }

    @Case({"SEC-06"})
    void allowsGroupInDifferentScope() {
        client(SecuredServer.ADMIN).createStream("t", 1);
        client(SecuredServer.ADMIN).write("t", "a");
        String other = uniqueName("groups");
        String user = uniqueName("reader");
        server.putUser(user, "prn::/scope:" + other + "*,READ", streamResource(scope, "t") + ",READ");
        assertThat(client(SecuredServer.ADMIN).streams().createScope(other)).isTrue();
        Client readerClient = new Client(server.process(), other, server.configFor(user));
        clients.push(readerClient);
        readerClient.createGroup(
                "g",
                ReaderGroupConfig.builder().stream(Stream.of(scope, "t"))
                        .disableAutomaticCheckpoints()
                        .build());
        assertThat(next(readerClient.reader("r", "g"))).isEqualTo("a");
    }

    @Case({"SEC-33", "SEC-34"})
    void separatesTableAndStreamPermissions() throws Exception {
        Client admin = client(SecuredServer.ADMIN);
        admin.createStream("k", 1);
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
        String user = uniqueName("tables");
        server.putUser(user, "prn::/scope:" + scope + "/key-value-table:k,READ_UPDATE");
        TableKey key = new TableKey(ByteBuffer.wrap(new byte[] {1}));
        try (KeyValueTableFactory factory = KeyValueTableFactory.withScope(scope, server.configFor(user));
                KeyValueTable table = factory.forKeyValueTable(
                        "k", KeyValueTableClientConfiguration.builder().build())) {
            table.update(new Put(key, ByteBuffer.wrap(new byte[] {2}))).join();
            assertThat(table.get(key).join().getValue()).isEqualTo(ByteBuffer.wrap(new byte[] {2}));
            assertThat(table.iterator().all().entries().getNext().join().getItems())
                    .hasSize(1);
            assertThat(table.exists(key).join()).isTrue();
        }
        String reader = uniqueName("reader");
        server.putUser(reader, "prn::/scope:" + scope + "/key-value-table:k,READ");
        try (KeyValueTableFactory factory = KeyValueTableFactory.withScope(scope, server.configFor(reader));
                KeyValueTable table = factory.forKeyValueTable(
                        "k",
                        KeyValueTableClientConfiguration.builder()
                                .retryAttempts(1)
                                .build())) {
            assertThat(table.get(key).join()).isNotNull();
            // The client sends this as a conditional removal.
            assertThatThrownBy(() -> table.exists(key).join()).hasMessageContaining("AuthTokenCheckFailed");
        }
        String streamUser = uniqueName("streams");
        server.putUser(streamUser, streamResource(scope, "k") + ",READ_UPDATE");
        assertStatus(Status.Code.PERMISSION_DENIED, () -> {
            try (KeyValueTableFactory factory = KeyValueTableFactory.withScope(scope, server.configFor(streamUser));
                    KeyValueTable table = factory.forKeyValueTable(
                            "k", KeyValueTableClientConfiguration.builder().build())) {
                table.get(key).join();
            }
        });
        String token = client(streamUser)
                .controller()
                .getOrRefreshDelegationTokenFor(scope, "k", AccessOperation.READ_WRITE)
                .join();
        String segment = scope + "/k_kvtable/0.#epoch.0";
        try (StoreConnection store = new StoreConnection(admin, segment)) {
            assertThat(store.sendAndReceive(new WireCommands.ReadTable(1, segment, token, List.of())))
                    .isInstanceOf(WireCommands.AuthTokenCheckFailed.class);
        }
    }

    @Case({"SEC-36", "SEC-38"})
    void grantsOnlyScopesMatchingPattern() {
        Client admin = client(SecuredServer.ADMIN);
        String team = uniqueName("team");
        for (String name : List.of(team + "-a", team + "-b", team + ".b")) {
            assertThat(admin.streams().createScope(name)).isTrue();
        }
        String prefix = uniqueName("prefix");
        server.putUser(prefix, "prn::/scope:" + team + "-*,READ_UPDATE");
        Client client = client(prefix);
        assertThat(client.streams().createStream(team + "-a", "t", Client.fixed(1)))
                .isTrue();
        assertStatus(Status.Code.PERMISSION_DENIED, () -> client.streams().checkScopeExists(team + ".b"));
        String dotted = uniqueName("dotted");
        server.putUser(dotted, "prn::/scope:" + team + ".b,READ");
        assertThat(client(dotted).streams().checkScopeExists(team + ".b")).isTrue();
        assertStatus(
                Status.Code.PERMISSION_DENIED, () -> client(dotted).streams().checkScopeExists(team + "-b"));
    }

    /** Uses tokens that outlive the test, so that the failures come from revocation rather than expiry. */
    @Case({"SEC-40", "SEC-52"})
    void stopsActiveClientsWhenPermissionIsRevoked() {
        try (SecuredServer longTtlServer = new SecuredServer("lasting");
                Client admin =
                        new Client(longTtlServer.process(), scope, longTtlServer.configFor(SecuredServer.ADMIN));
                Client revokedClient = new Client(longTtlServer.process(), scope, longTtlServer.configFor("leaving"))) {
            admin.createStream("t", 1);
            longTtlServer.putUser("leaving", "prn::/scope:" + scope + "*,READ_UPDATE");
            revokedClient.createGroup("g", "t");
            EventStreamReader<String> reader = revokedClient.reader("r", "g");
            // By default the client retries for 90 seconds.
            EventStreamWriter<String> writer = revokedClient.writer(
                    "t", EventWriterConfig.builder().maxBackoffMillis(500).build());
            writer.writeEvent("k", "a").join();
            assertThat(next(reader)).isEqualTo("a");
            longTtlServer.putUser("leaving");

            admin.write("t", "restricted event");
            assertThatThrownBy(() -> FailureAssertions.failOnReturn(next(reader)))
                    .isNotInstanceOf(AssertionError.class);
            // The segment store rechecks writers once per second.
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
            assertThatThrownBy(() -> {
                        while (System.nanoTime() < end) {
                            writer.writeEvent("k", "b").get(HANG_SECONDS, TimeUnit.SECONDS);
                        }
                    })
                    .isNotInstanceOf(TimeoutException.class);
            FailureAssertions.assertTerminates(writer::flush);
            FailureAssertions.assertTerminates(writer::close);
        }
    }

    /** The client stops at an empty page, so only the last page may be empty. */
    @Case("SEC-25")
    void listsSingleVisibleStreamAmongMany() {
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
        admin.createStream("t", 1);
        String user = uniqueName("one");
        server.putUser(user, "prn::/scope:" + scope + ",READ", streamResource(scope, "t") + ",READ");
        assertThat(client(user).streams().listStreams(scope)).toIterable().containsExactly(Stream.of(scope, "t"));
    }

    /**
     * Simulates clients up to 0.8 and the Rust and Python clients, which omit the access operation from token requests.
     */
    @Case("SEC-43")
    void acceptsTokenRequestsWithoutAccessOperation() {
        client(SecuredServer.ADMIN).createStream("t", 1);
        String user = uniqueName("older");
        server.putUser(user, "prn::/scope:" + scope + "*,READ_UPDATE");
        Client legacyClient = client(user);
        legacyClient.createGroup("g", "t");
        ControllerImplConfig config = ControllerImplConfig.builder()
                .clientConfig(legacyClient.config())
                .build();
        Controller legacyController = legacyClient.register(new ControllerImpl(
                NettyChannelBuilder.forAddress("127.0.0.1", legacyClient.uri().getPort())
                        .intercept(new LegacyClientInterceptor()),
                config,
                legacyClient.executor(),
                null));
        ClientFactoryImpl factory = legacyClient.register(new ClientFactoryImpl(
                scope,
                legacyController,
                legacyClient.config(),
                new SocketConnectionFactoryImpl(legacyClient.config(), legacyClient.executor())));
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
    void runsSchemaRegistryWithScopePermissions() {
        String user = uniqueName("registry");
        server.putUser(user, "prn::/,READ_UPDATE", "prn::/scope:_schemaregistry*,READ_UPDATE");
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
