/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.pravega.client.ByteStreamClientFactory;
import io.pravega.client.KeyValueTableFactory;
import io.pravega.client.SynchronizerClientFactory;
import io.pravega.client.admin.ReaderGroupManager;
import io.pravega.client.admin.impl.ReaderGroupManagerImpl;
import io.pravega.client.byteStream.ByteStreamWriter;
import io.pravega.client.byteStream.impl.ByteStreamClientImpl;
import io.pravega.client.connection.impl.ConnectionPool;
import io.pravega.client.control.impl.Controller;
import io.pravega.client.segment.impl.Segment;
import io.pravega.client.segment.impl.SegmentInputStreamFactoryImpl;
import io.pravega.client.segment.impl.SegmentMetadataClient;
import io.pravega.client.segment.impl.SegmentMetadataClientFactoryImpl;
import io.pravega.client.segment.impl.SegmentOutputStreamFactoryImpl;
import io.pravega.client.state.Revision;
import io.pravega.client.state.RevisionedStreamClient;
import io.pravega.client.state.SynchronizerConfig;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.ReaderGroup;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.RetentionPolicy;
import io.pravega.client.stream.ScalingPolicy;
import io.pravega.client.stream.StreamConfiguration;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import io.pravega.client.stream.TruncatedDataException;
import io.pravega.client.stream.impl.ClientFactoryImpl;
import io.pravega.client.stream.impl.WriterPosition;
import io.pravega.client.tables.KeyValueTable;
import io.pravega.client.tables.KeyValueTableClientConfiguration;
import io.pravega.client.tables.KeyValueTableConfiguration;
import io.pravega.client.tables.Put;
import io.pravega.client.tables.Remove;
import io.pravega.client.tables.TableKey;
import io.pravega.client.tables.impl.KeyValueTableFactoryImpl;
import io.pravega.shared.NameUtils;
import io.pravega.shared.protocol.netty.Reply;
import io.pravega.shared.protocol.netty.WireCommand;
import io.pravega.shared.protocol.netty.WireCommands;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Applies a seeded sequence of client operations to one scope. The operations share a few names, so they also act on
 * resources that were scaled, truncated, sealed or recreated before. Not thread-safe.
 */
final class RandomHistory {
    /** The stream that has watermarks. It is never sealed or deleted. */
    static final String TIMED = "timed";

    /** A key-value table with four-byte keys. It is never deleted. */
    static final String TABLE = "permanent";

    private final Client client;
    private final String scope;
    private final Controller controller;
    private final Random random;
    private final ByteStreamClientFactory bytes;
    private final SynchronizerClientFactory revisions;
    private final ReaderGroupManager groups;
    private final KeyValueTableFactory tables;
    private final Set<String> streams = new HashSet<>();
    private final Set<String> sealedStreams = new HashSet<>();
    private final Set<String> finishedByteStreams = new HashSet<>();
    private final Map<String, String> streamByGroup = new TreeMap<>();
    private final Set<UUID> transactions = new HashSet<>();
    private final List<String> tableNames = new ArrayList<>(List.of("table0", "table1", TABLE));
    private final boolean reusesTableNames;
    private long time;

    /** @param reusesTableNames false for Pravega, which keeps the name of a deleted table segment for some time */
    RandomHistory(Client client, long seed, boolean reusesTableNames) throws Exception {
        this.reusesTableNames = reusesTableNames;
        this.client = client;
        this.scope = client.scope();
        this.controller = client.controller();
        this.random = new Random(seed);
        // With a pool for each factory, the idle connections of 12 histories would use half a CPU.
        ConnectionPool pool = client.pool();
        this.bytes = client.register(new ByteStreamClientImpl(
                scope,
                controller,
                pool,
                new SegmentInputStreamFactoryImpl(controller, pool),
                new SegmentOutputStreamFactoryImpl(controller, pool),
                new SegmentMetadataClientFactoryImpl(controller, pool)));
        ClientFactoryImpl factory = client.register(new ClientFactoryImpl(scope, controller, pool));
        this.revisions = factory;
        this.groups = client.register(new ReaderGroupManagerImpl(scope, controller, factory));
        this.tables = client.register(new KeyValueTableFactoryImpl(scope, controller, pool));
        client.createStream(TIMED, 1);
        createTable(TABLE);
        for (String segment : tableSegments(scope)) {
            createTableSegment(segment);
        }
    }

    /** Returns the names of the table segments that belong to no key-value table. */
    static List<String> tableSegments(String scope) {
        return List.of(scope + "/index.#.metadata/0", scope + "/lookup/0.#epoch.0");
    }

    Client client() {
        return client;
    }

    /** Returns the IDs of all transactions so far. */
    Set<UUID> transactions() {
        return transactions;
    }

    /** Applies every kind of operation at least once, in random order. */
    void advance() throws Exception {
        List<Client.Task> operations = new ArrayList<>(List.of(
                this::scale,
                this::truncate,
                this::configure,
                this::sealStream,
                this::deleteStream,
                this::transact,
                this::finishByteStream,
                this::resetOrDeleteGroup,
                this::deleteTable,
                this::recreateTableSegment,
                () -> emitWatermark(client, ++time)));
        for (int i = 0; i < 2; i++) {
            operations.addAll(List.of(
                    this::writeEvents,
                    this::writeBytes,
                    this::truncateBytes,
                    this::writeRevisions,
                    this::readInGroup,
                    this::updateTable,
                    this::updateTableSegment));
        }
        Collections.shuffle(operations, random);
        for (Client.Task operation : operations) {
            operation.run();
        }
    }

    /** Picks a stream of a kind, creating it if necessary. */
    private String stream(String kind) {
        String stream = kind + random.nextInt(3);
        if (streams.add(stream)) {
            client.createStream(stream, kind.equals("events") ? 1 + random.nextInt(3) : 1);
        }
        return stream;
    }

    /** Picks a stream that accepts writes, recreating it if necessary. */
    private String openStream(String kind) {
        String stream = stream(kind);
        while (sealedStreams.contains(stream) || finishedByteStreams.contains(stream)) {
            if (random.nextInt(3) == 0) {
                delete(stream);
            }
            stream = stream(kind);
        }
        return stream;
    }

    private String anyStream() {
        return stream(List.of("events", "bytes", "revisions").get(random.nextInt(3)));
    }

    private byte[] randomBytes(int maxLength) {
        byte[] data = new byte[1 + random.nextInt(maxLength)];
        random.nextBytes(data);
        return data;
    }

    private void writeEvents() {
        try (EventStreamWriter<String> writer = client.writer(openStream("events"))) {
            for (int i = 0; i < 20; i++) {
                var unused = writer.writeEvent("key-" + i, "event-" + random.nextLong());
            }
            writer.flush();
        }
    }

    private void scale() {
        scale(openStream("events"));
    }

    private void scale(String stream) {
        Set<Long> before = SegmentIds.current(client, stream);
        double[] bounds = {0, (1 + random.nextInt(3)) / 8.0, (4 + random.nextInt(3)) / 8.0, 1};
        assertThat(SegmentIds.scale(client, stream, List.copyOf(before), bounds))
                .isTrue();
    }

    private void truncate() {
        String stream = openStream("events");
        Map<Long, Long> tail = new TreeMap<>();
        SegmentIds.current(client, stream).forEach(id -> tail.put(id, length(client, stream, id)));
        controller
                .truncateStream(scope, stream, SegmentIds.cut(client, stream, tail))
                .join();
    }

    private static long length(Client client, String stream, long segment) {
        return client.segment(stream, segment).fetchCurrentSegmentLength().join();
    }

    private void configure() {
        String stream = openStream("events");
        StreamConfiguration settings = StreamConfiguration.builder()
                .scalingPolicy(
                        ScalingPolicy.fixed(SegmentIds.current(client, stream).size()))
                .retentionPolicy(RetentionPolicy.byTime(Duration.ofDays(1L + random.nextInt(9))))
                .tag("tag-" + random.nextInt(9))
                .build();
        controller.updateStream(scope, stream, settings).join();
    }

    private void sealStream() {
        String stream = anyStream();
        sealedStreams.add(stream);
        controller.sealStream(scope, stream).join();
    }

    private void deleteStream() {
        delete(anyStream());
    }

    private void delete(String stream) {
        for (String group : List.copyOf(streamByGroup.keySet())) {
            if (streamByGroup.remove(group, stream)) {
                groups.deleteReaderGroup(group);
            }
        }
        controller.sealStream(scope, stream).join();
        controller.deleteStream(scope, stream).join();
        streams.remove(stream);
        sealedStreams.remove(stream);
        finishedByteStreams.remove(stream);
    }

    private void transact() throws Exception {
        String stream = openStream("events");
        try (TransactionalEventStreamWriter<String> writer = client.transactions(stream)) {
            Transaction<String> transaction = writer.beginTxn();
            transactions.add(transaction.getTxnId());
            for (int i = 0; i < 5; i++) {
                transaction.writeEvent("key-" + i, "transactional-" + random.nextLong());
            }
            int choice = random.nextInt(4);
            if (choice == 0) {
                transaction.abort();
                return;
            }
            if (choice == 1) {
                scale(stream); // Committing then adds two epochs.
            }
            transaction.commit();
            eventually("the commit", () -> transaction.checkStatus() == Transaction.Status.COMMITTED);
        }
    }

    private void writeBytes() throws IOException {
        try (ByteStreamWriter writer = bytes.createByteStreamWriter(openStream("bytes"))) {
            writer.write(randomBytes(600_000));
        }
    }

    /** Truncates without the controller, like {@link ByteStreamWriter#truncateDataBefore}, but also if sealed. */
    private void truncateBytes() {
        String stream = stream("bytes");
        for (Segment segment : controller
                .getSegmentsAtTime(client.scopedStream(stream), 0)
                .join()
                .keySet()) {
            SegmentMetadataClient metadata = client.segment(stream, segment.getSegmentId());
            long start = metadata.fetchCurrentSegmentHeadOffset().join();
            metadata.truncateSegment(random.nextLong(
                            start, metadata.fetchCurrentSegmentLength().join() + 1))
                    .join();
        }
    }

    private void finishByteStream() throws IOException {
        String stream = openStream("bytes");
        finishedByteStreams.add(stream);
        ByteStreamWriter writer = bytes.createByteStreamWriter(stream);
        writer.write(randomBytes(1_000));
        writer.closeAndSeal();
    }

    /** Appends, and then either clears the mark or compacts the way a state synchronizer does. */
    private void writeRevisions() {
        try (RevisionedStreamClient<String> log = revisions.createRevisionedStreamClient(
                openStream("revisions"),
                Client.STRINGS,
                SynchronizerConfig.builder().build())) {
            Revision before = log.fetchLatestRevision();
            log.writeUnconditionally("revision-" + random.nextLong());
            if (random.nextInt(4) == 0) {
                log.compareAndSetMark(log.getMark(), null);
            } else {
                log.compareAndSetMark(log.getMark(), before);
                log.truncateToRevision(before);
            }
        }
    }

    private ReaderGroupConfig groupConfig(String group) {
        String stream = openStream("events");
        streamByGroup.put(group, stream);
        return ReaderGroupConfig.builder()
                .disableAutomaticCheckpoints()
                .retentionType(
                        random.nextBoolean()
                                ? ReaderGroupConfig.StreamDataRetention.NONE
                                : ReaderGroupConfig.StreamDataRetention.MANUAL_RELEASE_AT_USER_STREAMCUT)
                .stream(client.scopedStream(stream))
                .build();
    }

    private String group() {
        String group = "group" + random.nextInt(2);
        if (!streamByGroup.containsKey(group)) {
            groups.createReaderGroup(group, groupConfig(group));
        }
        return group;
    }

    private void readInGroup() {
        try (EventStreamReader<String> reader = client.reader("reader", group())) {
            for (int i = 0; i < 3; i++) {
                reader.readNextEvent(20);
            }
        } catch (TruncatedDataException e) {
            // The reader has skipped to the head, which also changes the group's state.
        }
    }

    private void resetOrDeleteGroup() {
        String name = group();
        streamByGroup.remove(name);
        if (random.nextBoolean()) {
            groups.deleteReaderGroup(name);
        } else {
            try (ReaderGroup group = groups.getReaderGroup(name)) {
                group.resetReaderGroup(groupConfig(name));
            }
        }
    }

    private void createTable(String table) {
        KeyValueTableConfiguration settings = KeyValueTableConfiguration.builder()
                .partitionCount(1 + random.nextInt(2))
                .primaryKeyLength(Integer.BYTES)
                .secondaryKeyLength(0)
                .build();
        controller.createKeyValueTable(scope, table, settings).join();
    }

    private void deleteTable() {
        int index = random.nextInt(2);
        String name = tableNames.get(index);
        createTable(name);
        controller.deleteKeyValueTable(scope, name).join();
        tableNames.set(index, reusesTableNames ? name : name + "x");
    }

    private void updateTable() {
        String name = tableNames.get(random.nextInt(3));
        createTable(name);
        try (KeyValueTable table = tables.forKeyValueTable(
                name, KeyValueTableClientConfiguration.builder().build())) {
            boolean onlyRemoves = random.nextInt(3) == 0;
            for (int i = 0; i < 10; i++) {
                TableKey key = new TableKey(ByteBuffer.allocate(Integer.BYTES).putInt(0, random.nextInt(20)));
                table.update(onlyRemoves ? new Remove(key) : new Put(key, ByteBuffer.wrap(randomBytes(100))))
                        .join();
            }
        }
    }

    private void createTableSegment(String segment) throws Exception {
        int keyLength = random.nextBoolean() ? 0 : Integer.BYTES;
        send(segment, new WireCommands.CreateTableSegment(1, segment, false, keyLength, "", 0));
    }

    private void recreateTableSegment() throws Exception {
        if (!reusesTableNames) {
            return;
        }
        String segment = tableSegments(scope).get(random.nextInt(2));
        send(segment, new WireCommands.DeleteTableSegment(1, segment, false, ""));
        createTableSegment(segment);
    }

    /** Changes enough entries to fill several pages. */
    private void updateTableSegment() throws Exception {
        String segment = tableSegments(scope).get(random.nextInt(2));
        List<Map.Entry<WireCommands.TableKey, WireCommands.TableValue>> entries = randomKeys(400).stream()
                .map(key -> Map.entry(key, new WireCommands.TableValue(Unpooled.wrappedBuffer(randomBytes(20)))))
                .toList();
        send(segment, new WireCommands.UpdateTableEntries(1, segment, "", new WireCommands.TableEntries(entries), -1));
        send(segment, new WireCommands.RemoveTableKeys(1, segment, "", randomKeys(100), -1));
    }

    private List<WireCommands.TableKey> randomKeys(int count) {
        return random.ints(count, 0, 1_000)
                .distinct()
                .mapToObj(key -> new WireCommands.TableKey(Unpooled.copyInt(key), WireCommands.TableKey.NO_VERSION))
                .toList();
    }

    private void send(String segment, WireCommand request) throws Exception {
        try (StoreConnection store = new StoreConnection(client, segment)) {
            Reply reply = store.sendAndReceive(request);
            assertThat(reply.isFailure()).as("%s", reply).isFalse();
        }
    }

    /** Notes a time on {@link #TIMED} and waits for its watermark. */
    static void emitWatermark(Client client, long time) {
        String marks = NameUtils.getMarkStreamForStream(TIMED);
        // Like a reader, look the mark stream up first, which creates its segment.
        client.controller().getCurrentSegments(client.scope(), marks).join();
        SegmentMetadataClient segment = client.segment(marks, 0);
        long before = segment.fetchCurrentSegmentLength().join();
        client.write(TIMED, "at-" + time);
        WriterPosition position = WriterPosition.builder()
                .segments(Map.of(new Segment(client.scope(), TIMED, 0), length(client, TIMED, 0)))
                .build();
        client.controller()
                .noteTimestampFromWriter("writer", client.scopedStream(TIMED), time, position)
                .join();
        eventually("a watermark", () -> segment.fetchCurrentSegmentLength().join() > before);
    }
}
