import io.pravega.client.ClientConfig;
import io.pravega.client.EventStreamClientFactory;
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
import java.net.URI;
import java.util.UUID;

public class Tour {
    public static void main(String[] args) throws Exception {
        ClientConfig config = ClientConfig.builder()
                .controllerURI(URI.create("tcp://127.0.0.1:9090"))
                .build();
        UTF8StringSerializer utf8 = new UTF8StringSerializer();
        EventWriterConfig writing = EventWriterConfig.builder().build();
        String group = "group-" + UUID.randomUUID();

        try (StreamManager streams = StreamManager.create(config);
                ReaderGroupManager groups = ReaderGroupManager.withScope("tour", config);
                EventStreamClientFactory clients = EventStreamClientFactory.withScope("tour", config)) {

            // Create a stream with two segments.
            streams.createScope("tour");
            streams.createStream("tour", "words", StreamConfiguration.builder()
                    .scalingPolicy(ScalingPolicy.fixed(2))
                    .build());

            // Write events. Order is preserved per routing key.
            try (EventStreamWriter<String> writer = clients.createEventWriter("words", utf8, writing)) {
                for (String word : "a stream keeps what it has acknowledged".split(" ")) {
                    writer.writeEvent("my key", word).join(); // durable when this returns
                }
            }

            // Scale to four segments. Readers and writers can keep running.
            streams.updateStream("tour", "words", StreamConfiguration.builder()
                    .scalingPolicy(ScalingPolicy.fixed(4))
                    .build());

            // Write a transaction. Its events appear atomically and contiguously.
            try (TransactionalEventStreamWriter<String> writer =
                    clients.createTransactionalEventWriter("words", utf8, writing)) {
                Transaction<String> transaction = writer.beginTxn();
                for (String word : "in order and as a whole".split(" ")) {
                    transaction.writeEvent("my key", word);
                }
                transaction.commit();
            }

            // Read from the start. After scaling, the group moves to the new segments at the next checkpoint.
            groups.createReaderGroup(group, ReaderGroupConfig.builder().stream("tour/words")
                    .automaticCheckpointIntervalMillis(1_000)
                    .build());
            try (EventStreamReader<String> reader =
                    clients.createReader("reader", group, utf8, ReaderConfig.builder().build())) {
                for (int emptyReads = 0; emptyReads < 5; ) {
                    EventRead<String> read = reader.readNextEvent(1_000);
                    if (read.getEvent() == null) {
                        emptyReads++;
                    } else {
                        emptyReads = 0;
                        System.out.println(read.getEvent());
                    }
                }
            }
        }
    }
}
