/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.next;
import static io.headrace.compatibility.FailureAssertions.assertTerminates;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.netty.buffer.Unpooled;
import io.pravega.auth.AuthenticationException;
import io.pravega.client.ClientConfig;
import io.pravega.client.batch.SegmentIterator;
import io.pravega.client.batch.SegmentRange;
import io.pravega.client.control.impl.Controller;
import io.pravega.client.segment.impl.EventSegmentReader;
import io.pravega.client.segment.impl.Segment;
import io.pravega.client.segment.impl.SegmentInputStreamFactoryImpl;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.StreamCut;
import io.pravega.shared.protocol.netty.Reply;
import io.pravega.shared.protocol.netty.WireCommand;
import io.pravega.shared.protocol.netty.WireCommands;
import io.pravega.shared.protocol.netty.WireCommands.AuthTokenCheckFailed;
import io.pravega.shared.security.auth.AccessOperation;
import io.pravega.shared.security.auth.DefaultCredentials;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;

/** Tests the delegation tokens that clients present to segment stores. */
@DisplayName("Segment store tokens")
class StoreTokenTest {
    private static final long REQUEST_ID = 7;

    /** Shortens the backoff. By default the client retries for 90 seconds. */
    private static final EventWriterConfig SHORT_BACKOFF =
            EventWriterConfig.builder().maxBackoffMillis(500).build();

    private static Path directory;
    private static Path signingKeys;
    private static SecuredServer server;
    private static int number;

    private final Deque<Client> clients = new ArrayDeque<>();
    private final String scope = "tokens-" + ++number;

    @BeforeAll
    static void start() throws IOException {
        assumeThat(Server.isHeadrace()).isTrue();
        directory = ServerDirectories.createTemporary("keys");
        signingKeys = Files.writeString(directory.resolve("signing-keys"), "a".repeat(64));
        server = new SecuredServer("tokens", "--token-ttl", "6s", "--signing-keys", signingKeys.toString());
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.assertNoSecretsLeaked();
            server.close();
            ServerDirectories.remove(directory);
        }
    }

    @AfterEach
    void close() {
        clients.forEach(Client::close);
    }

    private Client client(String user) {
        Client client = new Client(server.process(), scope, server.configFor(user));
        clients.push(client);
        return client;
    }

    private Client admin() {
        return client(SecuredServer.ADMIN);
    }

    private static String token(Client client, String stream, AccessOperation operation) {
        return client.controller()
                .getOrRefreshDelegationTokenFor(client.scope(), stream, operation)
                .join();
    }

    private String segment(String stream) {
        return scope + "/" + stream + "/0.#epoch.0";
    }

    /** Returns one instance of each mutating command. */
    private static List<WireCommand> mutatingCommands(String segment, String token) {
        UUID id = new UUID(1, 2);
        String transaction = segment + "#transaction." + "0".repeat(32);
        return List.of(
                new WireCommands.SetupAppend(REQUEST_ID, id, segment, token),
                new WireCommands.CreateSegment(REQUEST_ID, segment, (byte) 0, 0, token, 0),
                new WireCommands.CreateTransientSegment(REQUEST_ID, id, segment, token),
                new WireCommands.SealSegment(REQUEST_ID, segment, token),
                new WireCommands.TruncateSegment(REQUEST_ID, segment, 1, token),
                new WireCommands.DeleteSegment(REQUEST_ID, segment, token),
                new WireCommands.UpdateSegmentPolicy(REQUEST_ID, segment, (byte) 0, 0, token),
                new WireCommands.UpdateSegmentAttribute(REQUEST_ID, segment, id, 1, 2, token),
                new WireCommands.MergeSegments(REQUEST_ID, segment, transaction, token),
                new WireCommands.MergeSegmentsBatch(REQUEST_ID, segment, List.of(transaction), token),
                new WireCommands.CreateTableSegment(REQUEST_ID, segment, false, 0, token, 0),
                new WireCommands.DeleteTableSegment(REQUEST_ID, segment, false, token),
                new WireCommands.UpdateTableEntries(
                        REQUEST_ID, segment, token, new WireCommands.TableEntries(List.of()), 0),
                new WireCommands.RemoveTableKeys(REQUEST_ID, segment, token, List.of(), 0),
                new WireCommands.FlushToStorage(0, token, REQUEST_ID),
                new WireCommands.ListStorageChunks(segment, token, REQUEST_ID));
    }

    /** Returns one instance of each read-only command. */
    private static List<WireCommand> readOnlyCommands(String segment, String token) {
        WireCommands.TableIteratorArgs all = new WireCommands.TableIteratorArgs(
                Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER);
        return List.of(
                new WireCommands.ReadSegment(segment, 0, 100, token, REQUEST_ID),
                new WireCommands.GetStreamSegmentInfo(REQUEST_ID, segment, token),
                new WireCommands.GetSegmentAttribute(REQUEST_ID, segment, new UUID(1, 2), token),
                new WireCommands.GetTableSegmentInfo(REQUEST_ID, segment, token),
                new WireCommands.ReadTable(REQUEST_ID, segment, token, List.of()),
                new WireCommands.ReadTableKeys(REQUEST_ID, segment, token, 1, all),
                new WireCommands.ReadTableEntries(REQUEST_ID, segment, token, 1, all),
                new WireCommands.ReadTableEntriesDelta(REQUEST_ID, segment, token, 0, 1));
    }

    private static void assertDenied(StoreConnection store, WireCommand command) throws Exception {
        Reply reply = store.sendAndReceive(command);
        assertThat(reply).as("%s", command).isInstanceOf(AuthTokenCheckFailed.class);
        assertThat(reply.getRequestId()).as("%s", command).isEqualTo(REQUEST_ID);
    }

    /** Asserts that the segment is unchanged and the connection is still usable. */
    private static void assertUnchanged(StoreConnection store, String segment, String token) throws Exception {
        assertThat(store.sendAndReceive(new WireCommands.GetStreamSegmentInfo(REQUEST_ID, segment, token)))
                .isInstanceOfSatisfying(WireCommands.StreamSegmentInfo.class, info -> {
                    assertThat(info.exists()).isTrue();
                    assertThat(info.isSealed()).isFalse();
                    assertThat(info.getStartOffset()).isZero();
                    assertThat(info.getWriteOffset()).isEqualTo(20);
                });
    }

    @Case({"SEC-48", "SEC-49"})
    void deniesAllCommandsWithoutValidToken() throws Exception {
        Client admin = admin();
        admin.createStream("t", 1);
        admin.createStream("other", 1);
        admin.write("t", Client.sizedEvent("a", 20));
        String segment = segment("t");
        String otherStreamToken = token(admin, "other", AccessOperation.READ_WRITE);
        String[] parts = otherStreamToken.split("\\.", -1);
        String unsignedHeader = Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString("{\"alg\":\"none\"}".getBytes(StandardCharsets.US_ASCII));
        String validToken = token(admin, "t", AccessOperation.READ_WRITE);
        try (StoreConnection store = new StoreConnection(admin, segment)) {
            for (String token : List.of(
                    "",
                    "garbage",
                    otherStreamToken,
                    unsignedHeader + "." + validToken.split("\\.", -1)[1] + ".",
                    parts[0] + "." + validToken.split("\\.", -1)[1] + "." + parts[2])) {
                for (WireCommand command : mutatingCommands(segment, token)) {
                    assertDenied(store, command);
                }
                for (WireCommand command : readOnlyCommands(segment, token)) {
                    assertDenied(store, command);
                }
            }
            assertThat(store.sendAndReceive(
                            new WireCommands.ReadSegment(segment, 0, 100, otherStreamToken, REQUEST_ID)))
                    .isEqualTo(new AuthTokenCheckFailed(
                            REQUEST_ID, "", AuthTokenCheckFailed.ErrorCode.TOKEN_CHECK_FAILED));
            assertUnchanged(store, segment, token(admin, "t", AccessOperation.READ));
        }

        Controller wrongTokenController = (Controller) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Controller.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("getOrRefreshDelegationTokenFor")) {
                        return CompletableFuture.completedFuture(token(admin, "other", AccessOperation.READ));
                    }
                    try {
                        return method.invoke(admin.controller(), arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        try (EventSegmentReader reader = new SegmentInputStreamFactoryImpl(wrongTokenController, admin.pool())
                .createEventReaderForSegment(Segment.fromScopedName(segment), 1_000)) {
            assertThatThrownBy(() -> reader.read(30_000))
                    .satisfiesAnyOf(
                            thrown -> assertThat(thrown).isInstanceOf(AuthenticationException.class),
                            thrown -> assertThat(thrown).hasRootCauseInstanceOf(AuthenticationException.class));
        }
    }

    @Case("SEC-50")
    void deniesMutationsWithReadToken() throws Exception {
        Client admin = admin();
        admin.createStream("t", 1);
        admin.write("t", Client.sizedEvent("a", 20));
        String user = "reads-" + ++number;
        server.putUser(user, "prn::/scope:" + scope + "/stream:t,READ");
        Client reader = client(user);
        String segment = segment("t");
        try (StoreConnection store = new StoreConnection(reader, segment)) {
            for (AccessOperation operation : List.of(AccessOperation.READ, AccessOperation.READ_WRITE)) {
                String token = token(reader, "t", operation);
                for (WireCommand command : mutatingCommands(segment, token)) {
                    assertDenied(store, command);
                }
                assertUnchanged(store, segment, token);
            }
        }
    }

    /** Appends carry no token and are authorized by the token in {@code SetupAppend}. */
    @Case("SEC-51")
    void rejectsAppendsWithoutSetup() throws Exception {
        Client admin = admin();
        admin.createStream("t", 1);
        admin.write("t", Client.sizedEvent("a", 20));
        String segment = segment("t");
        UUID writer = new UUID(3, 4);
        WireCommands.Event event = new WireCommands.Event(Unpooled.wrappedBuffer(new byte[] {1}));
        for (WireCommand append : List.of(
                new WireCommands.ConditionalAppend(writer, 1, 20, event, REQUEST_ID),
                new WireCommands.AppendBlockEnd(writer, 0, event.getAsByteBuf(), 1, 1, REQUEST_ID))) {
            try (StoreConnection store = new StoreConnection(admin, segment)) {
                assertThat(store.sendAndReceive(append)).isEqualTo(StoreConnection.CLOSED);
            }
        }
        try (StoreConnection store = new StoreConnection(admin, segment)) {
            assertDenied(store, new WireCommands.CreateTransientSegment(REQUEST_ID, writer, segment, ""));
            assertUnchanged(store, segment, token(admin, "t", AccessOperation.READ));
        }
    }

    /** Runs for three token TTLs, with idle periods. The batch is too large for the client to fetch in one read. */
    @Case({"BAT-07", "SEC-07", "SEC-44"})
    void renewsTokensTransparently() throws Exception {
        Client admin = admin();
        List<String> large = IntStream.range(0, 30)
                .mapToObj(i -> Client.sizedEvent("e" + i, 200_000))
                .toList();
        admin.createStream("large", 1);
        admin.write("large", large.toArray(new String[0]));
        SegmentRange range = admin.batches()
                .getSegments(admin.scopedStream("large"), StreamCut.UNBOUNDED, StreamCut.UNBOUNDED)
                .getIterator()
                .next();
        admin.createStream("t", 1);
        admin.createGroup("g", "t");
        EventStreamReader<String> reader = admin.reader("r", "g");
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        List<String> batch = new ArrayList<>();
        try (EventStreamWriter<String> writer = admin.writer("t");
                SegmentIterator<String> segment = admin.batches().readSegment(range, Client.STRINGS)) {
            for (int i = 0; System.nanoTime() < end; i++) {
                writer.writeEvent("k", "e" + i).join();
                assertThat(next(reader)).isEqualTo("e" + i);
                assertThat(reader.readNextEvent(500).getEvent()).isNull();
                if (i % 2 == 0 && segment.hasNext()) {
                    batch.add(segment.next());
                }
            }
            segment.forEachRemaining(batch::add);
        }
        assertThat(batch).isEqualTo(large);
    }

    /** The negative refresh threshold simulates a client whose clock is one minute behind the segment store's. */
    @Case("SEC-45")
    void toleratesClientClockSkew() {
        Client client = admin();
        client.createStream("t", 1);
        client.createGroup("g", "t");
        System.setProperty("pravega.client.auth.token-refresh.threshold", "-60");
        try (EventStreamWriter<String> writer = client.writer("t");
                EventStreamReader<String> reader = client.reader("r", "g")) {
            // Run for longer than the token TTL plus the segment store's clock skew allowance.
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(15);
            for (int i = 0; System.nanoTime() < end; i++) {
                writer.writeEvent("k", "e" + i).join();
                assertThat(next(reader)).isEqualTo("e" + i);
            }
        } finally {
            System.clearProperty("pravega.client.auth.token-refresh.threshold");
        }
    }

    @Case("SEC-46")
    void preservesWritesAcrossSigningKeyChange() throws Exception {
        Client client = admin();
        client.createStream("t", 1);
        try (EventStreamWriter<String> writer = client.writer("t")) {
            writer.writeEvent("k", "a").join();
            List<CompletableFuture<Void>> written = writeInFlight(server.process(), writer);
            Files.writeString(signingKeys, "b".repeat(64));
            server.process().restart();
            for (CompletableFuture<Void> write : written) {
                write.get(HANG_SECONDS, TimeUnit.SECONDS);
            }
        }
        assertThat(client.readAll(3, "t")).containsExactly("a", "b", "c");
    }

    /** Updates the key file in the same way as {@code headrace user renew-key}. */
    @Case("SEC-46")
    void rotatesSigningKeyWithoutInterruptingClients() throws Exception {
        Client client = admin();
        client.createStream("t", 1);
        client.createGroup("g", "t");
        String segment = segment("t");
        try (EventStreamWriter<String> writer = client.writer("t");
                EventStreamReader<String> reader = client.reader("r", "g");
                StoreConnection store = new StoreConnection(client, segment)) {
            String next = "c".repeat(64);
            String previousToken;
            String token = token(client, "t", AccessOperation.READ);
            Files.writeString(signingKeys, next + "\n" + Files.readString(signingKeys));
            do {
                writer.writeEvent("k", "a").join();
                assertThat(next(reader)).isEqualTo("a");
                previousToken = token;
                token = token(client, "t", AccessOperation.READ);
            } while (!isSignedWith(next, token));
            assertThat(store.sendAndReceive(new WireCommands.GetStreamSegmentInfo(REQUEST_ID, segment, previousToken)))
                    .isInstanceOf(WireCommands.StreamSegmentInfo.class);
            writer.writeEvent("k", "b").join();
            assertThat(next(reader)).isEqualTo("b");
        }
    }

    private static boolean isSignedWith(String key, String token) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA512");
        mac.init(new SecretKeySpec(key.getBytes(StandardCharsets.US_ASCII), mac.getAlgorithm()));
        int dot = token.lastIndexOf('.');
        byte[] signature = mac.doFinal(token.substring(0, dot).getBytes(StandardCharsets.US_ASCII));
        return Arrays.equals(signature, Base64.getUrlDecoder().decode(token.substring(dot + 1)));
    }

    /** Sends events and kills the server before it can acknowledge them. */
    private static List<CompletableFuture<Void>> writeInFlight(
            HeadraceProcess process, EventStreamWriter<String> writer) {
        process.pause();
        List<CompletableFuture<Void>> written = List.of(writer.writeEvent("k", "b"), writer.writeEvent("k", "c"));
        process.kill();
        return written;
    }

    /** Enabling security also enables TLS, so existing clients lack both tokens and encryption. */
    @Case("SEC-53")
    void failsInFlightWritesWhenSecurityIsEnabled() throws Exception {
        try (HeadraceProcess open = Server.startHeadrace("becomes-secured");
                Client before = new Client(open, scope)) {
            before.createStream("t", 1);
            EventStreamWriter<String> writer = before.writer("t", SHORT_BACKOFF);
            writer.writeEvent("k", "a").join();
            List<CompletableFuture<Void>> written = writeInFlight(open, writer);
            open.restartWith("--security", "on");
            for (CompletableFuture<Void> write : written) {
                assertThatThrownBy(() -> write.get(HANG_SECONDS, TimeUnit.SECONDS))
                        .isInstanceOf(ExecutionException.class);
            }
            assertTerminates(writer::flush);
            assertTerminates(writer::close);

            String password = Files.readString(open.data().resolve("security").resolve("admin-password"))
                    .strip();
            ClientConfig config = ClientConfig.builder()
                    .controllerURI(open.controller())
                    .trustStore(open.trustedCertificate())
                    .credentials(new DefaultCredentials(password, "admin"))
                    .build();
            try (Client after = new Client(open, scope, config)) {
                assertThat(after.readAll(1, "t")).containsExactly("a");
            }
        }
    }
}
