/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ByteStreamWriter;
import io.headrace.client.ClientOptions;
import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.NumberedWriter;
import io.headrace.client.Revision;
import io.headrace.client.RevisionedStream;
import io.headrace.client.Serializer;
import io.headrace.client.Serializers;
import io.headrace.client.StateModel;
import io.headrace.client.StateSynchronizer;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableEntry;
import io.headrace.client.TableKey;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.Transaction;
import io.headrace.client.WriterOptions;
import io.headrace.server.TestServer;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.subjects.CompletableSubject;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes from one reused array with every kind of writer, and restarts the server while the writes are in flight. */
@Tag("long")
final class ReusedBufferTest {
    private static final String SCOPE = "reuse";
    private static final int WRITES = 8;
    private static final int BUFFER_BYTES = 16;

    private static TestServer server;
    private static DisconnectingProxy proxy;

    private final StreamName stream = new StreamName(SCOPE, UUID.randomUUID().toString());
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private HeadraceClient client;

    @BeforeAll
    static void startServer(@TempDir Path data) {
        server = TestServer.advertising(data, DisconnectingProxy.HOST);
        proxy = DisconnectingProxy.start(server.storePort());
    }

    @AfterAll
    static void stopServer() {
        proxy.close();
        server.close();
    }

    @BeforeEach
    void connect() {
        URI controller = URI.create("tcp://127.0.0.1:" + server.controller().getPort());
        client = HeadraceClient.connect(ClientOptions.of(controller).withLoops(1));
        client.administration().createScope(SCOPE).ignoreElement().blockingAwait();
        client.administration()
                .createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    @Test
    void eventWriterStoresOriginalBytes() throws Exception {
        EventWriter<byte[]> writer = client.writer(stream, Serializers.bytes());
        writeAcrossRestart(i -> switch (i % 4) {
            case 0 -> writer.write("k", buffer).ignoreElement();
            case 1 -> writer.write(StreamRecord.of(buffer)).ignoreElement();
            case 2 -> writer.writeBatch(List.of(StreamRecord.of(buffer))).ignoreElement();
            default -> writer.writeAll(refilled(i), event -> "k");
        });
        assertOriginal(events());
    }

    @Test
    void transactionStoresOriginalBytes() throws Exception {
        Transaction<byte[]> transaction =
                client.writer(stream, Serializers.bytes()).begin().blockingGet();
        writeAcrossRestart(i -> switch (i % 3) {
            case 0 -> transaction.write("k", buffer).ignoreElement();
            case 1 -> transaction.write(StreamRecord.of(buffer)).ignoreElement();
            default -> transaction.writeAll(refilled(i), event -> "k");
        });
        transaction.commit().blockingAwait();
        assertOriginal(events());
    }

    @Test
    void numberedWriterStoresOriginalBytes() throws Exception {
        NumberedWriter<byte[]> writer =
                client.numberedWriter(stream, "producer", Serializers.bytes(), WriterOptions.defaults());
        writeAcrossRestart(i -> switch (i % 4) {
            case 0 -> writer.write(i + 1, "k", buffer).ignoreElement();
            case 1 -> writer.write(i + 1, buffer).ignoreElement();
            case 2 -> writer.write(i + 1, StreamRecord.of(buffer)).ignoreElement();
            default ->
                writer.writeBatch(i + 1, List.of(StreamRecord.of(buffer))).ignoreElement();
        });
        assertOriginal(events());
    }

    @Test
    void byteWriterStoresOriginalBytes() throws Exception {
        ByteStreamWriter writer = client.byteWriter(stream);
        writeAcrossRestart(i -> i % 2 == 0
                ? writer.write(ByteBuffer.wrap(buffer))
                : writer.writeAll(refilled(i).map(ByteBuffer::wrap)));
        ByteBuffer all = ByteBuffer.allocate(WRITES * BUFFER_BYTES);
        client.byteReader(stream).bytes(0, all.capacity()).blockingForEach(all::put);
        assertOriginal(Flowable.range(0, WRITES)
                .map(i -> Arrays.copyOfRange(all.array(), i * BUFFER_BYTES, (i + 1) * BUFFER_BYTES)));
    }

    @Test
    void tableUpdatesOriginalKeysAndValues() throws Exception {
        TableName name = new TableName(SCOPE, "table");
        client.administration()
                .createTable(name, TableConfiguration.of(1, BUFFER_BYTES))
                .ignoreElement()
                .blockingAwait();
        KeyValueTable<TableKey, byte[]> table = client.table(name, TableKeySerializer.bytes(), Serializers.bytes());
        Flowable<byte[]> values = Flowable.range(0, WRITES)
                .concatMapMaybe(i -> table.get(TableKey.of(content(i))))
                .map(TableEntry::value);

        writeAcrossRestart(i -> table.put(TableKey.of(buffer), buffer).ignoreElement());
        assertOriginal(values);

        writeAcrossRestart(i -> table.remove(TableKey.of(buffer)));
        assertThat(values.toList().blockingGet()).isEmpty();
    }

    @Test
    void revisionedStreamStoresOriginalBytes() throws Exception {
        RevisionedStream<byte[]> log = client.revisionedStream(stream, Serializers.bytes());
        writeAcrossRestart(i -> log.write(buffer));
        assertOriginal(log.oldest().flatMapPublisher(log::read).map(RevisionedStream.Entry::value));

        Revision latest = log.latest().blockingGet();
        writeAcrossRestart(i -> i == 1 ? log.writeIf(latest, buffer).ignoreElement() : Completable.complete());
        assertThat(log.read(latest).blockingSingle().value()).isEqualTo(content(1));
    }

    /** Changes are immutable, but their list need not be. */
    @Test
    void synchronizerStoresOriginalChanges() throws Exception {
        StateSynchronizer<String, String> state = client.synchronizer(stream, new ConcatenationModel());
        state.initialize("").ignoreElement().blockingAwait();
        List<String> changes = Arrays.asList("");
        writeAcrossRestart(i -> {
            changes.set(0, Integer.toString(i));
            return state.append(changes);
        });
        assertThat(state.fetch().blockingGet()).isEqualTo("01234567");
    }

    /** Connects with the first write. The others are issued while the event loop is busy, and are then lost in transit. */
    private void writeAcrossRestart(IntFunction<Completable> write) throws Exception {
        Arrays.fill(buffer, (byte) 0);
        write.apply(0).blockingAwait();
        long discarded = proxy.discardedBytes();
        proxy.blackhole();
        List<Completable> pending = new ArrayList<>();
        CountDownLatch resumeLoop = occupyLoop();
        try {
            for (int i = 1; i < WRITES; i++) {
                Arrays.fill(buffer, (byte) i);
                pending.add(write.apply(i).subscribeWith(CompletableSubject.create()));
            }
            Arrays.fill(buffer, (byte) -1);
        } finally {
            resumeLoop.countDown();
        }
        eventually(() -> proxy.discardedBytes() > discarded);
        server.pause();
        server.resume();
        Completable.merge(pending).blockingAwait();
    }

    private CountDownLatch occupyLoop() throws InterruptedException {
        CountDownLatch occupied = new CountDownLatch(1);
        CountDownLatch resume = new CountDownLatch(1);
        var unused = client.administration().createScope(SCOPE).subscribe(created -> {
            occupied.countDown();
            resume.await();
        });
        occupied.await();
        return resume;
    }

    /** Emits an array, and overwrites it as soon as the subscriber has received it. */
    private static Flowable<byte[]> refilled(int number) {
        return Flowable.just(content(number))
                .doAfterNext(bytes -> Arrays.fill(bytes, (byte) -1))
                .hide();
    }

    private Flowable<byte[]> events() {
        return client.reader(stream, Serializers.bytes()).events().take(WRITES).map(Event::value);
    }

    private static void assertOriginal(Flowable<byte[]> stored) {
        assertThat(stored.toList().blockingGet())
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, WRITES)
                        .mapToObj(ReusedBufferTest::content)
                        .toList());
    }

    private static byte[] content(int number) {
        byte[] bytes = new byte[BUFFER_BYTES];
        Arrays.fill(bytes, (byte) number);
        return bytes;
    }

    private static final class ConcatenationModel implements StateModel<String, String> {
        @Override
        public String apply(String state, String change) {
            return state + change;
        }

        @Override
        public Serializer<String> states() {
            return Serializers.utf8();
        }

        @Override
        public Serializer<String> changes() {
            return Serializers.utf8();
        }
    }
}
