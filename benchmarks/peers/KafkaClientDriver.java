/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.benchmarks.BenchmarkDriver;
import io.headrace.benchmarks.BenchmarkRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Benchmark driver for the Kafka client. See {@link BenchmarkRunner} for the arguments. If the system property
 * {@code flush} is true, each request is synced to disk before it is acknowledged. Otherwise flushing is left to the
 * OS, which is Kafka's default. The property {@code compression} sets the producers' codec.
 */
public final class KafkaClientDriver implements BenchmarkDriver {
    private static final int MAX_BYTES = 2 << 20;
    private static final Duration POLL = Duration.ofMillis(10);

    private final String address;
    private String topic;
    private int partitions;

    /** Lingering maximizes Kafka's throughput but adds latency to single events. */
    private int lingerMillis;
    private Thread reading;
    private final List<KafkaProducer<String, byte[]>> writers = new ArrayList<>();

    private KafkaClientDriver(String address) {
        this.address = address;
    }

    public static void main(String[] arguments) {
        BenchmarkRunner.of(new KafkaClientDriver(arguments[1]), arguments).runAndExit();
    }

    @Override
    public void open(String stream, int segments) throws Exception {
        open(stream, segments, Map.of());
    }

    @Override
    public void openBounded(String stream, int segments, long bytes) throws Exception {
        open(stream, segments, Map.of("retention.bytes", Long.toString(bytes / segments)));
    }

    @Override
    public BenchmarkDriver fork() {
        return new KafkaClientDriver(address);
    }

    @Override
    public void stopReading() {
        if (reading != null) {
            reading.interrupt();
            reading = null;
        }
    }

    @Override
    public void delete() throws Exception {
        writers.forEach(KafkaProducer::close);
        writers.clear();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
            admin.deleteTopics(List.of(topic)).all().get();
        }
    }

    private void open(String stream, int segments, Map<String, String> more) throws Exception {
        Map<String, String> settings = new HashMap<>(more);
        if (Boolean.getBoolean("flush")) {
            settings.put("flush.messages", "1");
        }
        stopReading();
        writers.forEach(KafkaProducer::close);
        writers.clear();
        topic = stream + "-" + Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);
        partitions = segments;
        lingerMillis = stream.startsWith("events-of-") ? 5 : 0;
        NewTopic made = new NewTopic(topic, Optional.of(segments), Optional.empty()).configs(settings);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
            admin.createTopics(List.of(made)).all().get();
        }
        // An idempotent producer that starts while the topic is being created can retry its first events indefinitely.
        TimeUnit.SECONDS.sleep(1);
    }

    @Override
    public Writer writer() {
        // The wide workload uses the defaults. Batches of 1 MiB for each of its partitions would not fit into the buffer.
        Map<String, Object> settings = topic.startsWith("wide") ? Map.of("bootstrap.servers", address) : Map.of(
                "bootstrap.servers", address,
                "acks", "all",
                "compression.type", System.getProperty("compression", "none"),
                "linger.ms", lingerMillis,
                "batch.size", 1 << 20,
                "buffer.memory", 64 << 20,
                "max.request.size", MAX_BYTES);
        KafkaProducer<String, byte[]> producer =
                new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer());
        writers.add(producer);
        String open = topic;
        return (key, event, acknowledged) -> producer.send(new ProducerRecord<>(open, key, event), (stored, failure) -> {
            if (failure != null) {
                BenchmarkDriver.fail(failure);
            }
            acknowledged.run();
        });
    }

    @Override
    public void read(Consumer<byte[]> events) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", address,
                "auto.offset.reset", "earliest",
                "enable.auto.commit", false,
                "max.poll.records", 5_000,
                "max.partition.fetch.bytes", 4 << 20);
        List<TopicPartition> all = IntStream.range(0, partitions)
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
        Thread thread = new Thread(() -> {
            try (KafkaConsumer<byte[], byte[]> consumer =
                    new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
                consumer.assign(all);
                while (!Thread.currentThread().isInterrupted()) {
                    consumer.poll(POLL).forEach(record -> events.accept(record.value()));
                }
            } catch (org.apache.kafka.common.errors.InterruptException ended) {
                // Expected when the next stream is opened.
            }
        });
        thread.setDaemon(true);
        thread.start();
        reading = thread;
    }
}
