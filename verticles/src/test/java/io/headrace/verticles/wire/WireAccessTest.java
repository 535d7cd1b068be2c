/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.AdminRequest;
import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.Request;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.SessionAttribute;
import io.headrace.codecs.wire.TableRequest;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.AuditEvent;
import io.headrace.security.Level;
import io.headrace.security.Operation;
import io.headrace.verticles.access.TestAccess;
import io.netty.buffer.Unpooled;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(VertxExtension.class)
final class WireAccessTest {
    private static final String SEGMENT = "s/t/0.#epoch.0";
    private static final byte[] EVENT = "event".getBytes(StandardCharsets.UTF_8);

    @TempDir
    Path directory;

    private TestAccess access;
    private TestStore store;
    private WireClient client;

    @BeforeEach
    void open(Vertx vertx) {
        access = new TestAccess(directory);
        store = new TestStore(vertx, WireOptions.DEFAULT.withAddress("127.0.0.1", 0), 64 << 20, access.control);
        client = store.connect();
    }

    @AfterEach
    void close() {
        client.close();
        store.close();
        access.close();
    }

    /** Returns one request of each type. */
    private static List<Request> requests(String token) {
        UUID id = new UUID(1, 2);
        TableRequest.IteratorArgs all =
                new TableRequest.IteratorArgs(Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER);
        return List.of(
                new SetupAppend(7, id, SEGMENT, token),
                new ReadSegment(SEGMENT, 0, 100, token, 7),
                new GetStreamSegmentInfo(7, SEGMENT, token),
                new SegmentRequest.CreateSegment(7, SEGMENT, 0, 0, token, 0),
                new SegmentRequest.CreateTransientSegment(7, id, SEGMENT, token),
                new SegmentRequest.SealSegment(7, SEGMENT, token),
                new SegmentRequest.DeleteSegment(7, SEGMENT, token),
                new SegmentRequest.TruncateSegment(7, SEGMENT, 0, token),
                new SegmentRequest.UpdateSegmentPolicy(7, SEGMENT, 0, 0, token),
                new SegmentRequest.GetSegmentAttribute(7, SEGMENT, id, token),
                new SegmentRequest.UpdateSegmentAttribute(7, SEGMENT, id, 1, 2, token),
                new SegmentRequest.MergeSegments(7, SEGMENT, SEGMENT + "#transaction.1", token, List.of()),
                new SegmentRequest.MergeSegmentsBatch(7, SEGMENT, List.of(), token),
                new TableRequest.CreateTableSegment(7, SEGMENT, token, false, 0, 0),
                new TableRequest.DeleteTableSegment(7, SEGMENT, false, token),
                new TableRequest.GetTableSegmentInfo(7, SEGMENT, token),
                new TableRequest.UpdateTableEntries(7, SEGMENT, token, List.of(), -1),
                new TableRequest.RemoveTableKeys(7, SEGMENT, token, List.of(), -1),
                new TableRequest.ReadTable(7, SEGMENT, token, List.of()),
                new TableRequest.ReadTableKeys(7, SEGMENT, token, 1, all),
                new TableRequest.ReadTableEntries(7, SEGMENT, token, 1, all),
                new TableRequest.ReadTableEntriesDelta(7, SEGMENT, token, 0, 1),
                new AdminRequest.FlushToStorage(0, token, 7),
                new AdminRequest.ListStorageChunks(SEGMENT, token, 7));
    }

    private static Stream<Class<?>> concreteTypes(Class<?> type) {
        return type.isSealed()
                ? Arrays.stream(type.getPermittedSubclasses()).flatMap(WireAccessTest::concreteTypes)
                : Stream.of(type);
    }

    @Test
    void requiresUpdateToMergeWhatWasStagedForAnotherSegment() {
        UUID id = UUID.randomUUID();
        String source = SegmentName.transientSegment("other/stream/0.#epoch.0", id, id);
        assertThat(WireAccessFilter.operationOf(new SegmentRequest.MergeSegments(1, SEGMENT, source, "", List.of())))
                .isEqualTo(Operation.WRITE_STREAM);
    }

    @Test
    void deniesAllRequestsWithoutValidToken() {
        access.add("anna", "prn::/scope:s/stream:other,READ_UPDATE");
        assertThat(requests("").stream().map(Object::getClass))
                .containsExactlyInAnyOrderElementsOf(
                        concreteTypes(Request.class).toList());
        assertThat(WireAccessFilter.OPERATIONS.keySet())
                .containsExactlyInAnyOrderElementsOf(requests("").stream()
                        .<Class<? extends Request>>map(Request::getClass)
                        .toList());
        String otherStreamToken = access.token("anna", "s", "other", Level.READ_UPDATE);
        String expired = access.expiredToken("segmentstoreresource", "segmentstore");
        String foreign = TestAccess.foreignToken("segmentstoreresource", "segmentstore");
        for (String token : List.of(
                "",
                "garbage",
                "a.b.c",
                expired,
                foreign,
                otherStreamToken,
                otherStreamToken.substring(0, otherStreamToken.length() - 3))) {
            for (Request request : requests(token)) {
                client.send(request);
                assertThat(client.read(AuthTokenCheckFailed.class).requestId())
                        .as("%s", request)
                        .isEqualTo(7);
            }
        }
        assertThat(client.call(WireCommand.KeepAlive.INSTANCE)).isEqualTo(WireCommand.KeepAlive.INSTANCE);
    }

    @Test
    void deniesUpdatesWithReadOnlyToken() {
        access.add("anna", "prn::/scope:s/stream:t,READ");
        for (Request request : requests(access.token("anna", "s", "t", Level.READ))) {
            if (!request.getClass().getSimpleName().matches("(Read|Get).*")) {
                client.send(request);
                assertThat(client.read(AuthTokenCheckFailed.class).errorCode())
                        .as("%s", request)
                        .isEqualTo(AuthTokenCheckFailed.CHECK_FAILED);
            }
        }
        assertThat(access.auditEvents)
                .contains(new AuditEvent(
                        AuditEvent.Kind.REFUSED,
                        "user:anna",
                        "",
                        "store",
                        "127.0.0.1",
                        "SealSegment",
                        "prn::/scope:s/stream:t",
                        "READ_UPDATE",
                        "READ",
                        ""));
    }

    @Test
    void limitsAppendTokenToItsOwnWriters() {
        access.add("anna", "prn::*,APPEND");
        store.create(SEGMENT);
        String token = access.token("anna", "s", "t", Level.APPEND);
        UUID own = UUID.randomUUID();
        UUID named = UUID.nameUUIDFromBytes(EVENT);
        String transaction = SegmentName.transactionSegment(SEGMENT, own);
        List<Request> denied = new ArrayList<>(requests(token));
        denied.removeIf(request ->
                request instanceof GetStreamSegmentInfo || request instanceof SegmentRequest.CreateTransientSegment);
        denied.addAll(List.of(
                new SetupAppend(7, named, SEGMENT, token),
                new SetupAppend(7, own, transaction, token),
                new SetupAppend(7, own, "s/_MARKt/0.#epoch.0", access.token("anna", "s", "_MARKt", Level.APPEND)),
                new SetupAppend(7, own, "s/_RGg/0.#epoch.0", access.token("anna", "s", "_RGg", Level.APPEND)),
                new SetupAppend(7, own, "s/k_kvtable/0.#epoch.0", access.token("anna", "s", "k_kvtable", Level.APPEND)),
                new SegmentRequest.MergeSegments(7, SEGMENT, transaction, token, List.of()),
                new SegmentRequest.MergeSegments(
                        7,
                        SEGMENT,
                        SegmentName.transientSegment(SEGMENT, own, own),
                        token,
                        List.of(new SegmentRequest.AttributeUpdate(named, 1, Long.MAX_VALUE, 0)))));

        denied.forEach(
                request -> client.assertReply(request, new AuthTokenCheckFailed(7, AuthTokenCheckFailed.CHECK_FAILED)));

        client.assertReply(new SetupAppend(1, own, SEGMENT, token), new AppendSetup(1, SEGMENT, own, Long.MIN_VALUE));
        client.append(own, 1, 1_000, new byte[EventFrames.HEADER_BYTES], 1).read(DataAppended.class);
        assertThat(store.node.counters().events.sum())
                .as("events, whatever the writer claims")
                .isOne();
        access.revoke("anna", "prn::*");
        assertThat(client.read(AuthTokenCheckFailed.class).errorCode()).isEqualTo(AuthTokenCheckFailed.EXPIRED);
    }

    /** Pravega's Rust client sets neither the version nor the variant of its IDs. */
    @Test
    void admitsAppendTokenWithRandomWriterIdOfAnyVersion() {
        access.add("anna", "prn::*,APPEND");
        store.create(SEGMENT);
        String token = access.token("anna", "s", "t", Level.APPEND);
        for (long version = 0; version < 16; version++) {
            UUID id = new UUID(0x9e37_79b9_7f4a_0c15L | version << 12, 0x2545_f491_4f6c_dd1dL);
            client.assertReply(new SetupAppend(1, id, SEGMENT, token), new AppendSetup(1, SEGMENT, id, Long.MIN_VALUE));
            client.append(id, 1, 1, new byte[EventFrames.HEADER_BYTES], 1).read(DataAppended.class);
        }
    }

    @Test
    void keepsDerivedIdsFromAppendToken() {
        access.add("anna", "prn::*,APPEND");
        store.create(SEGMENT);
        String token = access.token("anna", "s", "t", Level.APPEND);
        UUID named = UUID.nameUUIDFromBytes(EVENT);
        UUID mirror = new UUID(
                named.getMostSignificantBits(),
                RoutingKeyHash.attributeId(SEGMENT).getLeastSignificantBits());
        assertThat(mirror.variant()).isNotEqualTo(named.variant());
        String staging = SegmentName.transientSegment(SEGMENT, named, named);
        for (UUID id : List.of(
                named,
                mirror,
                RoutingKeyHash.attributeId("RevisionStreamClientMark"),
                new UUID(0x6865_6164_7261_6365L, -2), // a commit writer
                new SessionAttribute(true, 10_000, -2).id(),
                new UUID(Long.MIN_VALUE, -2),
                new UUID(1, 2))) {
            for (Request request : List.of(
                    new SetupAppend(7, id, SEGMENT, token),
                    new SegmentRequest.GetSegmentAttribute(7, SEGMENT, id, token),
                    new SegmentRequest.MergeSegments(
                            7, SEGMENT, staging, token, List.of(new SegmentRequest.AttributeUpdate(id, 1, 1, 0))))) {
                client.assertReply(request, new AuthTokenCheckFailed(7, AuthTokenCheckFailed.CHECK_FAILED));
            }
        }
    }

    /** The segment stands for one that is created, with its stream of records, just after the format was looked up. */
    @Test
    void rejectsPartialEventsIfStreamDoesNotExistYet() {
        store.formatReply = new StreamReply.Failed(StreamReply.Code.NOT_FOUND, "no such stream");
        store.create(SEGMENT);
        access.add("anna", "prn::/scope:s/stream:t,READ_UPDATE");
        String token = access.token("anna", "s", "t", Level.READ_UPDATE);
        UUID id = UUID.randomUUID();

        String staging = client.send(new SegmentRequest.CreateTransientSegment(1, id, SEGMENT, token))
                .read(SegmentCreated.class)
                .segment();
        client.send(new SetupAppend(2, id, staging, token)).read(AppendSetup.class);
        client.append(id, 1, 1, EVENT, 2).read(DataAppended.class);
        client.send(new SegmentRequest.MergeSegments(3, SEGMENT, staging, token, List.of()))
                .read(AuthTokenCheckFailed.class);

        client.send(new SetupAppend(4, id, SEGMENT, token)).read(AppendSetup.class);
        client.append(id, 1, 1, EVENT, 4).read(AuthTokenCheckFailed.class);
    }

    @Test
    void letsReaderSetUpWatermarkWriterButChangeNothing() {
        String marks = "s/_MARKt/0.#epoch.0";
        store.create(marks);
        access.add("anna", "prn::/scope:s/stream:t,READ");
        String token = access.token("anna", "s", "_MARKt", Level.READ);
        UUID id = new UUID(1, 2);

        client.assertReply(new SetupAppend(1, id, marks, token), new AppendSetup(1, marks, id, Long.MIN_VALUE));
        for (Request change : List.of(
                new SegmentRequest.SealSegment(2, marks, token),
                new SegmentRequest.TruncateSegment(2, marks, 0, token),
                new SegmentRequest.UpdateSegmentAttribute(2, marks, id, 1, 2, token))) {
            client.assertReply(change, new AuthTokenCheckFailed(2, AuthTokenCheckFailed.CHECK_FAILED));
        }
        client.append(id, 1, 1, EVENT, 1).read(AuthTokenCheckFailed.class);
        client.assertClosed();
        assertThat(access.auditEvents).extracting(AuditEvent::operation).contains("SealSegment", "Append");
    }

    /** The second writer's wait spans a retry of all waiting writers. */
    @Test
    void setsUpWriterOnlyOnceAfterMirrorIsReleased() {
        access.add("anna", "prn::/scope:s/stream:t,READ_UPDATE");
        String token = access.token("anna", "s", "t", Level.READ_UPDATE);
        UUID mirror = new UUID(7, 7);
        List<String> segments = List.of(SEGMENT, "s/t/1.#epoch.0");
        for (int i = 0; i < segments.size(); i++) {
            String segment = segments.get(i);
            store.execute(new SegmentCommand.CreateMirrored(new SegmentCommand.Create(segment, 0, 0, 0), mirror));
            client.send(new SetupAppend(i, new UUID(3, i), segment, token));
            client.send(new GetStreamSegmentInfo(9, segment, token)).read(StreamSegmentInfo.class);
        }

        for (int i = 0; i < segments.size(); i++) {
            store.execute(new SegmentCommand.Release(segments.get(i), mirror));
            assertThat(client.read(AppendSetup.class).requestId()).isEqualTo(i);
        }
        client.append(new UUID(3, 0), 1, 1, EVENT, 0).read(DataAppended.class);
    }

    /** Revocation also applies to pending reads, which can wait a long time on an idle stream. */
    @Test
    void stopsReadersAndWritersOnRevocation() {
        access.add("writer", "prn::/scope:s/stream:t,READ_UPDATE");
        access.add("reader", "prn::/scope:s/stream:t,READ");
        String token = access.token("writer", "s", "t", Level.READ_UPDATE);
        UUID id = new UUID(3, 4);
        store.create(SEGMENT);
        client.assertReply(new SetupAppend(1, id, SEGMENT, token), new AppendSetup(1, SEGMENT, id, Long.MIN_VALUE));
        try (WireClient reader = store.connect()) {
            String readToken = access.token("reader", "s", "t", Level.READ);
            reader.send(new ReadSegment(SEGMENT, 0, 100, readToken, 2));
            client.append(id, 1, 1, EVENT, 1).read(DataAppended.class);
            reader.read(SegmentRead.class);
            reader.send(new ReadSegment(SEGMENT, EVENT.length, 100, readToken, 3));
            assertThat(reader.call(new GetStreamSegmentInfo(4, SEGMENT, readToken)))
                    .isInstanceOf(StreamSegmentInfo.class);
            access.revoke("reader", "prn::/scope:s/stream:t");
            client.append(id, 2, 1, EVENT, 1).read(DataAppended.class);
            assertThat(reader.read(AuthTokenCheckFailed.class).requestId()).isEqualTo(3);
        }
        access.revoke("writer", "prn::/scope:s/stream:t");
        AuthTokenCheckFailed expired = client.read(AuthTokenCheckFailed.class);
        assertThat(expired).isEqualTo(new AuthTokenCheckFailed(1, AuthTokenCheckFailed.EXPIRED));
        client.assertClosed();
        // A client with in-flight events must receive a retriable error.
        try (WireClient reconnected = store.connect()) {
            String insufficientToken = access.token("writer", "s", "other", Level.READ_UPDATE);
            reconnected.assertReply(
                    new SetupAppend(5, id, SEGMENT, insufficientToken),
                    new AuthTokenCheckFailed(5, AuthTokenCheckFailed.EXPIRED));
            reconnected.assertReply(
                    new SetupAppend(6, new UUID(5, 6), SEGMENT, insufficientToken),
                    new AuthTokenCheckFailed(6, AuthTokenCheckFailed.CHECK_FAILED));
        }
    }
}
