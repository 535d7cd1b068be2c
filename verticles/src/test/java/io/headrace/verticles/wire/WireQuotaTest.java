/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.FailureReply.ErrorMessage;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.TableRequest.ReadTable;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.security.Level;
import io.headrace.verticles.access.TestAccess;
import io.netty.buffer.Unpooled;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests segment store quotas. The rates are so low that a throttled request would outlast the test timeout. */
@ExtendWith(VertxExtension.class)
final class WireQuotaTest {
    private static final String SEGMENT = "s/t/0.#epoch.0";
    private static final byte[] EVENT = new byte[100_000];

    @TempDir
    Path directory;

    private TestAccess access;
    private TestStore store;
    private String token;

    @BeforeEach
    void open(Vertx vertx) {
        access = new TestAccess(directory);
        store = new TestStore(vertx, WireOptions.DEFAULT.withAddress("127.0.0.1", 0), 64 << 20, access.control);
        store.create(SEGMENT);
        access.add("anna", "prn::/scope:s/stream:t,READ_UPDATE");
        token = access.token("anna", "s", "t", Level.READ_UPDATE);
    }

    @AfterEach
    void close() {
        store.close();
        access.close();
    }

    private static void setUp(WireClient client, UUID writer, String token) {
        client.assertReply(
                new SetupAppend(1, writer, SEGMENT, token), new AppendSetup(1, SEGMENT, writer, Long.MIN_VALUE));
    }

    @Test
    void leavesCapacityToOtherAccountsWithoutQuota() {
        UUID other = new UUID(3, 4);
        String adminToken = access.token(TestAccess.ADMIN, "s", "t", Level.READ_UPDATE);
        List<WireClient> clients = new ArrayList<>();
        try (WireClient admin = store.connect()) {
            setUp(admin, other, adminToken);
            store.logs.holdAcks();
            admin.append(other, 1, 1, EVENT, 1);
            eventually(
                    "the first append is submitted",
                    () -> store.node.counters().appends.sum() == 1);
            // Each read is charged 4 MiB until the log confirms it.
            TableKey key = new TableKey(Unpooled.wrappedBuffer(new byte[1]), 0);
            ReadTable read = new ReadTable(1, SEGMENT, token, Collections.nCopies(16, key));
            while (clients.size() < 20) {
                clients.add(store.connect().send(read));
            }
            eventually("the account is paused", () -> store.node.counters().pauses() >= 10);

            admin.append(other, 2, 1, EVENT, 1);

            eventually(
                    "the second append is submitted",
                    () -> store.node.counters().appends.sum() == 2);
            assertThat(store.node.requestBytes().usageByOwner().get(BudgetOwner.ofAccount("user:anna")))
                    .isBetween(28L << 20, 41L << 20);
        } finally {
            store.logs.releaseAcks();
            clients.forEach(WireClient::close);
        }
    }

    @Test
    void pausesWriterOverInboundQuota() {
        access.setQuotas("anna: in=100B/s\n");
        UUID id = new UUID(1, 2);
        UUID other = new UUID(3, 4);
        try (WireClient client = store.connect();
                WireClient admin = store.connect()) {
            setUp(client, id, token);
            client.append(id, 1, 1, EVENT, 1).append(id, 2, 1, EVENT, 1);
            assertThat(client.read(DataAppended.class).eventNumber()).isEqualTo(1);
            eventually("the writer is paused", () -> store.node.counters().pauses() > 0);
            setUp(admin, other, access.token(TestAccess.ADMIN, "s", "t", Level.READ_UPDATE));
            assertThat(admin.append(other, 1, 1, EVENT, 1)
                            .read(DataAppended.class)
                            .eventNumber())
                    .as("other principals are not throttled")
                    .isEqualTo(1);
            access.setQuotas("anna: in=1GB/s\n");
            assertThat(client.read(DataAppended.class).eventNumber()).isEqualTo(2);
        }
    }

    @Test
    void throttlesOnlyReadsOverOutboundQuota() {
        access.setQuotas("anna: out=100B/s\n");
        UUID id = new UUID(1, 2);
        try (WireClient writer = store.connect();
                WireClient reader = store.connect()) {
            setUp(writer, id, token);
            writer.append(id, 1, 1, EVENT, 1).read(DataAppended.class);
            reader.send(new ReadSegment(SEGMENT, 0, EVENT.length, token, 1));
            reader.read(SegmentRead.class);
            reader.send(new ReadSegment(SEGMENT, 0, EVENT.length, token, 2));
            eventually("the reader is paused", () -> store.node.counters().pauses() > 0);
            writer.append(id, 2, 1, EVENT, 1).read(DataAppended.class);
            access.setQuotas("");
            assertThat(reader.read(SegmentRead.class).requestId()).isEqualTo(2);
        }
    }

    @Test
    void rejectsConnectionsOverQuota() {
        access.setQuotas("*: connections=1\n");
        GetStreamSegmentInfo request = new GetStreamSegmentInfo(1, SEGMENT, token);
        try (WireClient first = store.connect()) {
            assertThat(first.call(request)).isInstanceOf(StreamSegmentInfo.class);
            try (WireClient second = store.connect()) {
                second.send(request);
                assertThat(second.read(ErrorMessage.class).message())
                        .isEqualTo("connection quota exceeded for user:anna (limit: 1)");
                second.assertClosed();
            }
            assertThat(first.call(request)).isInstanceOf(StreamSegmentInfo.class);
        }
        eventually("the first connection is closed", () -> store.node.counters().openConnections() == 0);
        try (WireClient third = store.connect()) {
            assertThat(third.call(request)).isInstanceOf(StreamSegmentInfo.class);
        }
    }
}
