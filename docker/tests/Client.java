/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
import io.pravega.client.ClientConfig;
import io.pravega.client.EventStreamClientFactory;
import io.pravega.client.KeyValueTableFactory;
import io.pravega.client.admin.KeyValueTableManager;
import io.pravega.client.admin.ReaderGroupManager;
import io.pravega.client.admin.StreamManager;
import io.pravega.client.stream.EventRead;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.ScalingPolicy;
import io.pravega.client.stream.StreamConfiguration;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import io.pravega.client.stream.impl.UTF8StringSerializer;
import io.pravega.client.tables.KeyValueTable;
import io.pravega.client.tables.KeyValueTableClientConfiguration;
import io.pravega.client.tables.KeyValueTableConfiguration;
import io.pravega.client.tables.Put;
import io.pravega.client.tables.TableKey;
import io.pravega.shared.security.auth.DefaultCredentials;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Writes numbered events with the Pravega client, or reads them back and verifies completeness and order.
 *
 * <pre>
 *   write STREAM FIRST COUNT PER_SECOND   if $UNTIL is set, continues until that file exists
 *   read STREAM COUNT
 *   leave     creates a committed and an open transaction, a reader group in mid-stream, and a table
 *   resume    verifies that state and continues from it
 * </pre>
 *
 * <p>Reads the server address and credentials from the same environment variables as {@code headrace}.
 * The scope is $SCOPE, or "test".
 */
public final class Client {
    private static final String SCOPE = System.getenv().getOrDefault("SCOPE", "test");
    private static final int KEYS = 10;
    private static final int MAX_EVENTS = 1_000_000;
    private static final int HALF = 1_000;
    private static final int ENTRIES = 100;
    private static final UTF8StringSerializer UTF8 = new UTF8StringSerializer();

    // A strong reference prevents the logger from being garbage collected.
    private static final Logger CHANNEL_LEAK_LOGGER = Logger.getLogger("io.grpc.internal.ManagedChannelOrphanWrapper");

    public static void main(String[] args) throws Exception {
        CHANNEL_LEAK_LOGGER.setLevel(Level.OFF); // Clients are deliberately left open; see below.
        Map<String, String> environment = System.getenv();
        ClientConfig.ClientConfigBuilder config =
                ClientConfig.builder().controllerURI(URI.create(environment.get("HEADRACE_CONTROLLER")));
        if (environment.containsKey("HEADRACE_TRUST")) {
            String password = Files.readString(Path.of(environment.get("HEADRACE_PASSWORD_FILE")))
                    .strip();
            config.trustStore(environment.get("HEADRACE_TRUST"))
                    .credentials(new DefaultCredentials(password, environment.get("HEADRACE_USER")));
        }
        boolean success =
                switch (args[0]) {
                    case "write" -> write(
                            config.build(),
                            args[1],
                            Integer.parseInt(args[2]),
                            Integer.parseInt(args[3]),
                            Integer.parseInt(args[4]),
                            Path.of(environment.getOrDefault("UNTIL", "/")));
                    case "read" -> {
                        int count = Integer.parseInt(args[2]);
                        String group = UUID.randomUUID().toString().replace("-", "");
                        yield read(config.build(), args[1], group, new BitSet(), count);
                    }
                    case "leave" -> leave(config.build());
                    case "resume" -> resume(config.build());
                    default -> throw new IllegalArgumentException(args[0]);
                };
        // Closing the client can hang indefinitely.
        Runtime.getRuntime().halt(success ? 0 : 1);
    }

    private static boolean write(ClientConfig config, String stream, int first, int count, int perSecond, Path until)
            throws Exception {
        create(config, stream);
        // Keep the default backoff (retries after 1, 11, 31, 51 s, ...) but retry beyond the default 91 s, because a
        // restart can take longer on a busy machine.
        EventWriterConfig writerConfig = EventWriterConfig.builder().retryAttempts(20).build();
        EventStreamWriter<String> writer =
                EventStreamClientFactory.withScope(SCOPE, config).createEventWriter(stream, UTF8, writerConfig);
        writer.writeEvent("first", "-1").get(5, TimeUnit.MINUTES); // Establishes the connection.
        System.out.println("connected");
        AtomicLong slowest = new AtomicLong();
        List<CompletableFuture<Void>> written = new ArrayList<>();
        long start = System.nanoTime();
        int i = 0;
        for (; i < count || i < MAX_EVENTS && !Files.exists(until); i++) {
            // Send in bursts of one event per key. A sync per event would use a quarter of the machine's capacity.
            long due = start + (i - i % KEYS) * 1_000_000_000L / perSecond;
            TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
            long sent = System.nanoTime();
            written.add(writer.writeEvent("key " + (first + i) % KEYS, Integer.toString(first + i))
                    .thenRun(() -> slowest.accumulateAndGet(System.nanoTime() - sent, Math::max)));
        }
        CompletableFuture.allOf(written.toArray(new CompletableFuture<?>[0])).get(5, TimeUnit.MINUTES);
        long millis = TimeUnit.NANOSECONDS.toMillis(slowest.get());
        System.out.println("wrote " + i + " events, the slowest in " + millis + " ms");
        return i < MAX_EVENTS;
    }

    private static void create(ClientConfig config, String stream) {
        StreamManager streams = StreamManager.create(config);
        streams.createScope(SCOPE);
        streams.createStream(
                SCOPE,
                stream,
                StreamConfiguration.builder()
                        .scalingPolicy(ScalingPolicy.fixed(2))
                        .build());
    }

    /**
     * Resumes a reader group that has already read the events in {@code seen}, until it has read {@code count} in
     * total.
     */
    private static boolean read(ClientConfig config, String stream, String group, BitSet seen, int count) {
        ReaderGroupManager.withScope(SCOPE, config)
                .createReaderGroup(
                        group, ReaderGroupConfig.builder().stream(SCOPE + "/" + stream).build());
        EventStreamReader<String> reader = EventStreamClientFactory.withScope(SCOPE, config)
                .createReader("reader", group, UTF8, ReaderConfig.builder().build());
        int[] last = new int[KEYS];
        seen.stream().forEach(event -> last[event % KEYS] = event);
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(5);
        while (seen.cardinality() < count && System.nanoTime() < end) {
            EventRead<String> read = reader.readNextEvent(1_000);
            int event = read.getEvent() == null ? -1 : Integer.parseInt(read.getEvent());
            if (event >= 0) {
                if (event < last[event % KEYS] || seen.get(event)) {
                    System.out.println("duplicate or out-of-order event " + event + " after " + last[event % KEYS]);
                    return false;
                }
                seen.set(event);
                last[event % KEYS] = event;
            }
        }
        reader.close();
        System.out.println("read " + seen.cardinality() + " of " + count + " events, in order");
        return seen.cardinality() == count;
    }

    private static boolean leave(ClientConfig config) throws Exception {
        create(config, "left");
        TransactionalEventStreamWriter<String> writer = transactions(config);
        begin(writer, 0).commit();
        Transaction<String> open = begin(writer, HALF);
        BitSet seen = new BitSet();
        boolean success = read(config, "left", "left", seen, HALF / 2);

        KeyValueTableManager.create(config)
                .createKeyValueTable(
                        SCOPE,
                        "left",
                        KeyValueTableConfiguration.builder()
                                .partitionCount(2)
                                .primaryKeyLength(Integer.BYTES)
                                .secondaryKeyLength(0)
                                .build());
        KeyValueTable table = table(config);
        for (int i = 0; i < ENTRIES; i++) {
            table.update(new Put(key(i), key(i).getPrimaryKey())).get(1, TimeUnit.MINUTES);
        }
        ByteBuffer id = UTF8.serialize(open.getTxnId().toString());
        table.update(new Put(key(ENTRIES), id)).get(1, TimeUnit.MINUTES);
        table.update(new Put(key(ENTRIES + 1), ByteBuffer.wrap(seen.toByteArray())))
                .get(1, TimeUnit.MINUTES);
        return success;
    }

    private static boolean resume(ClientConfig config) throws Exception {
        KeyValueTable table = table(config);
        for (int i = 0; i < ENTRIES; i++) {
            if (!value(table, i).equals(key(i).getPrimaryKey())) {
                System.out.println("unexpected value in table entry " + i);
                return false;
            }
        }
        UUID open = UUID.fromString(UTF8.deserialize(value(table, ENTRIES)));
        transactions(config).getTxn(open).commit();
        return read(config, "left", "left", BitSet.valueOf(value(table, ENTRIES + 1)), 2 * HALF);
    }

    private static TransactionalEventStreamWriter<String> transactions(ClientConfig config) {
        EventWriterConfig writerConfig =
                EventWriterConfig.builder().transactionTimeoutTime(600_000).build();
        return EventStreamClientFactory.withScope(SCOPE, config)
                .createTransactionalEventWriter("left", UTF8, writerConfig);
    }

    private static Transaction<String> begin(TransactionalEventStreamWriter<String> writer, int first)
            throws Exception {
        Transaction<String> transaction = writer.beginTxn();
        for (int i = first; i < first + HALF; i++) {
            transaction.writeEvent("key " + i % KEYS, Integer.toString(i));
        }
        transaction.flush();
        return transaction;
    }

    private static KeyValueTable table(ClientConfig config) {
        return KeyValueTableFactory.withScope(SCOPE, config)
                .forKeyValueTable(
                        "left", KeyValueTableClientConfiguration.builder().build());
    }

    private static TableKey key(int number) {
        return new TableKey(ByteBuffer.allocate(Integer.BYTES).putInt(0, number));
    }

    private static ByteBuffer value(KeyValueTable table, int number) throws Exception {
        return table.get(key(number)).get(1, TimeUnit.MINUTES).getValue();
    }
}
