/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it.isolation;

import io.headrace.codecs.control.DelegationToken;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.wire.AdminRequest;
import io.headrace.codecs.wire.AppendCommand;
import io.headrace.codecs.wire.AppendReply;
import io.headrace.codecs.wire.AppendStream;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.SegmentRequest;
import io.headrace.codecs.wire.TableReply;
import io.headrace.codecs.wire.TableRequest;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireEncoder;
import io.headrace.server.StoreClient;
import io.headrace.testkit.runner.TestTier;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The account {@code site} overloads the segment store listener. A command type without an example fails the suite. */
@Tag("long")
@Tag("scaled")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class StoreIsolationIT {
    private static final int CONNECTIONS = TestTier.size(4, 100);
    private static final int REPETITIONS = TestTier.size(40, 1_000);
    private static final int MIB = 1 << 20;
    private static final String SEGMENT = "site/load/0.#epoch.0";
    private static final String SEALED = "site/load/1.#epoch.0";
    private static final String EMPTY = "site/load/2.#epoch.0";
    private static final String MISSING = "site/load/0.#epoch.9";
    private static final String TABLE = "site/load_kvtable/0.#epoch.0";
    private static final TableKey SMALL_KEY = key('a');
    private static final TableKey LARGE_KEY = key('z');

    private IsolationFixture fixture;
    private String token;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        fixture = new IsolationFixture(directory);
        String site = IsolationFixture.authorization("site");
        fixture.call(
                site,
                "POST",
                "/v1/scopes/site/streams",
                "{'streamName':'load','scalingPolicy':{'type':'FIXED_NUM_SEGMENTS','minSegments':3}}");
        fixture.call(
                site,
                "POST",
                "/v1/scopes/site/kvtables",
                "{'keyValueTableName':'load','partitions':1,'primaryKeyBytes':1}");
        renewToken();
        try (StoreClient client = connect()) {
            UUID writer = UUID.randomUUID();
            client.send(setUp(writer));
            client.read(AppendReply.AppendSetup.class);
            client.append(writer, 1, new byte[2 * MIB], 1);
            client.read(AppendReply.DataAppended.class);
            client.send(put(LARGE_KEY, 1_000_000));
            client.read(TableReply.TableEntriesUpdated.class);
        }
    }

    @BeforeEach
    void renewToken() throws Exception {
        try (ControllerCaller controller = new ControllerCaller(fixture)) {
            StreamInfo stream =
                    StreamInfo.newBuilder().setScope("site").setStream("load").build();
            token = DelegationToken.parseFrom(controller
                            .call("site", "getDelegationToken", stream)
                            .message())
                    .getDelegationToken();
        }
    }

    @AfterAll
    void stop() {
        fixture.close();
    }

    @TestFactory
    Stream<DynamicTest> servesOthersBesideEveryCommand() {
        return ScriptedConnections.cases(
                fixture,
                fixture.addresses().store(),
                commandTypes(WireCommand.class).distinct().toList(),
                Class::getSimpleName,
                (load, type) -> {
                    load.open(CONNECTIONS, true, index -> repeating(type));
                    load.open(CONNECTIONS, false, index -> repeating(type));
                    load.open(CONNECTIONS, true, index -> {
                        UUID writer = UUID.randomUUID();
                        return List.of(encode(setUp(writer)), firstHalf(example(type, writer, 1)));
                    });
                });
    }

    @Test
    void servesOthersBesideLargeIncompleteFrames() throws Exception {
        byte[] half = firstHalf(put(SMALL_KEY, 4 * MIB));
        overload(TestTier.size(300, 1_500), index -> List.of(encode(setUp(UUID.randomUUID())), half));
    }

    @Test
    void servesOthersBesideIncompleteFramesWithoutLogin() throws Exception {
        byte[] half = firstHalf(new WireCommand.Padding(4 * MIB));
        overload(200, index -> List.of(half));
    }

    @Test
    void servesOthersBesideLongInvalidTokens() throws Exception {
        byte[] requests = repeat(16, i -> new SegmentRequest.GetStreamSegmentInfo(i, SEGMENT, i + "t".repeat(60_000)));
        overload(TestTier.size(40, 1_000), index -> List.of(requests));
    }

    @Test
    void servesOthersBesideUnreadTableValues() throws Exception {
        byte[] reads = repeat(8, i -> new TableRequest.ReadTable(i, TABLE, token, Collections.nCopies(15, LARGE_KEY)));
        overload(TestTier.size(60, 200), index -> List.of(reads));
    }

    @Test
    void servesOthersBesideUnreadEvents() throws Exception {
        byte[] reads = repeat(50, i -> new SegmentRequest.ReadSegment(SEGMENT, 0, 2 * MIB, token, i));
        overload(TestTier.size(60, 200), index -> List.of(reads));
    }

    @Test
    void servesOthersBesideTooManyWaitingReads() throws Exception {
        byte[] reads = repeat(10_000, this::waitingRead);
        overload(TestTier.size(20, 60), index -> List.of(reads));
    }

    @Test
    void servesOthersBesideTooManyWriters() throws Exception {
        overload(
                TestTier.size(40, 200),
                index -> List.of(repeat(AppendStream.MAX_WRITERS, i -> setUp(new UUID(index + 1, i)))));
    }

    /** Runs first, because the server releases the connections of other tests asynchronously. */
    @Test
    @Order(1)
    @Tag("soak")
    void acceptsHundredThousandWritersAndReadersOfOneAccount() throws Exception {
        int each = 1_000;
        List<StoreClient> clients = new ArrayList<>();
        try {
            while (clients.size() < 50) {
                StoreClient client = connect();
                clients.add(client);
                for (int i = 0; i < each; i++) {
                    client.send(waitingRead(i));
                    client.send(setUp(new UUID(clients.size(), i)));
                }
                for (int i = 0; i < each; i++) {
                    client.read(AppendReply.AppendSetup.class);
                }
            }
            fixture.assertOthersProgress();
        } finally {
            for (StoreClient client : clients) {
                client.close();
            }
        }
    }

    private void overload(int connections, IntFunction<List<byte[]>> script) throws Exception {
        try (ScriptedConnections load =
                new ScriptedConnections(fixture.addresses().store())) {
            load.open(connections, false, script);
            load.assertOthersProgress(fixture);
        }
    }

    private static Stream<Class<?>> commandTypes(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses())
                        .filter(each -> each != Reply.class)
                        .flatMap(StoreIsolationIT::commandTypes)
                : Stream.of(type);
    }

    private List<byte[]> repeating(Class<?> type) {
        UUID writer = UUID.randomUUID();
        List<WireCommand> commands = new ArrayList<>(List.of(setUp(writer)));
        for (int number = 1; number <= REPETITIONS; number++) {
            WireCommand command = example(type, writer, number);
            commands.add(command);
            if (command instanceof AppendCommand.AppendBlock block) {
                commands.add(new AppendCommand.AppendBlockEnd(
                        writer, block.data().readableBytes(), Unpooled.EMPTY_BUFFER, 1, number, 1));
            }
        }
        return List.of(repeat(commands.size(), commands::get));
    }

    private WireCommand example(Class<?> type, UUID writer, int number) {
        ByteBuf event = Unpooled.buffer();
        EventFrames.write(event, new byte[1_000]);
        var range = new TableRequest.IteratorArgs(Unpooled.EMPTY_BUFFER, SMALL_KEY.data(), SMALL_KEY.data());
        return Stream.of(
                        WireCommand.Hello.CURRENT,
                        WireCommand.KeepAlive.INSTANCE,
                        new WireCommand.Padding(1_000),
                        new WireCommand.PartialEvent(event),
                        setUp(new UUID(writer.getMostSignificantBits(), number)),
                        new AppendCommand.AppendBlock(writer, event),
                        new AppendCommand.AppendBlockEnd(writer, 0, event, 1, number, 1),
                        new AppendCommand.ConditionalAppend(writer, number, 0, event, 1),
                        new AppendCommand.ConditionalBlockEnd(writer, number, -1, event, 1),
                        new SegmentRequest.ReadSegment(SEGMENT, 0, 50_000, token, number),
                        new SegmentRequest.GetStreamSegmentInfo(number, SEGMENT, token),
                        new SegmentRequest.CreateSegment(number, SEGMENT, 0, 0, token, 0),
                        new SegmentRequest.CreateTransientSegment(number, writer, SEGMENT, token),
                        new SegmentRequest.SealSegment(number, SEALED, token),
                        new SegmentRequest.DeleteSegment(number, MISSING, token),
                        new SegmentRequest.TruncateSegment(number, SEGMENT, 0, token),
                        new SegmentRequest.UpdateSegmentPolicy(number, SEGMENT, 0, 0, token),
                        new SegmentRequest.GetSegmentAttribute(number, SEGMENT, writer, token),
                        new SegmentRequest.UpdateSegmentAttribute(
                                number,
                                SEGMENT,
                                new UUID(writer.getMostSignificantBits(), number),
                                1,
                                Long.MIN_VALUE,
                                token),
                        new SegmentRequest.MergeSegments(number, SEGMENT, MISSING, token, List.of()),
                        new SegmentRequest.MergeSegmentsBatch(number, SEGMENT, List.of(MISSING), token),
                        new TableRequest.CreateTableSegment(number, TABLE, token, false, 1, 0),
                        new TableRequest.DeleteTableSegment(number, TABLE, true, token),
                        new TableRequest.GetTableSegmentInfo(number, TABLE, token),
                        put(SMALL_KEY, 1_000),
                        new TableRequest.RemoveTableKeys(number, TABLE, token, List.of(key('b')), -1),
                        new TableRequest.ReadTable(number, TABLE, token, List.of(SMALL_KEY)),
                        new TableRequest.ReadTableKeys(number, TABLE, token, 100, range),
                        new TableRequest.ReadTableEntries(number, TABLE, token, 100, range),
                        new TableRequest.ReadTableEntriesDelta(number, TABLE, token, 0, 100),
                        new AdminRequest.FlushToStorage(0, token, number),
                        new AdminRequest.ListStorageChunks(SEGMENT, token, number))
                .filter(type::isInstance)
                .findFirst()
                .orElseThrow(() -> new AssertionError("add an example of " + type.getSimpleName()));
    }

    private StoreClient connect() throws Exception {
        return new StoreClient(fixture.addresses().store());
    }

    private WireCommand setUp(UUID writer) {
        return new AppendCommand.SetupAppend(1, writer, SEGMENT, token);
    }

    private WireCommand waitingRead(int id) {
        return new SegmentRequest.ReadSegment(EMPTY, 0, 100, token, id);
    }

    private WireCommand put(TableKey key, int valueBytes) {
        return new TableRequest.UpdateTableEntries(
                1, TABLE, token, List.of(new TableEntry(key, Unpooled.wrappedBuffer(new byte[valueBytes]))), -1);
    }

    private static TableKey key(char name) {
        return new TableKey(Unpooled.wrappedBuffer(new byte[] {(byte) name}), TableKey.NO_VERSION);
    }

    private static byte[] firstHalf(WireCommand command) {
        byte[] frame = encode(command);
        return Arrays.copyOf(frame, frame.length / 2);
    }

    private static byte[] encode(WireCommand command) {
        return repeat(1, i -> command);
    }

    private static byte[] repeat(int count, IntFunction<WireCommand> command) {
        ByteBuf out = Unpooled.buffer();
        for (int i = 0; i < count; i++) {
            WireEncoder.encode(command.apply(i), out);
        }
        return ByteBufUtil.getBytes(out);
    }
}
