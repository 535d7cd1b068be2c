/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
import io.headrace.flink.HeadraceSink;
import io.headrace.flink.HeadraceSource;
import io.headrace.flink.StoppingPosition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.AbstractDeserializationSchema;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.api.common.typeinfo.PrimitiveArrayTypeInfo;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.source.Source;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * Writes 1 KB events with one Flink job, reads them with another, and prints the throughput of each in events/s. Usage:
 * {@code FlinkJob headrace|kafka ADDRESS EVENTS}. Only the source and sink differ between the two systems. Both jobs
 * have a parallelism of 1.
 */
public final class FlinkJob {
    private static final int EVENT_BYTES = 1_000;
    private static final String TOPIC = "events";
    private static final String STREAM = "bench/events";

    /** Timestamps of the first and last event. The jobs run in this JVM. */
    private static final AtomicLong FIRST_EVENT_NANOS = new AtomicLong();

    private static final AtomicLong LAST_EVENT_NANOS = new AtomicLong();

    public static void main(String[] args) throws Exception {
        boolean isHeadrace = args[0].equals("headrace");
        String address = args[1];
        long events = Long.parseLong(args[2]);
        if (!isHeadrace) {
            createTopic(address);
        }
        // Warm up the JVM with a tenth of the events.
        write(isHeadrace ? headraceSink(address) : kafkaSink(address), events / 10);
        double written = write(isHeadrace ? headraceSink(address) : kafkaSink(address), events);
        double read = read(isHeadrace ? headraceSource(address) : kafkaSource(address), events + events / 10);
        System.out.printf("%s\t%.0f\t%.0f%n", args[0], written, read);
        System.exit(0);
    }

    private static double write(Sink<byte[]> sink, long events) throws Exception {
        FIRST_EVENT_NANOS.set(0);
        StreamExecutionEnvironment job = environment();
        job.fromSequence(1, events)
                .map(number -> {
                    FIRST_EVENT_NANOS.compareAndSet(0, System.nanoTime());
                    byte[] event = new byte[EVENT_BYTES];
                    ThreadLocalRandom.current().nextBytes(event);
                    return event;
                })
                .returns(PrimitiveArrayTypeInfo.BYTE_PRIMITIVE_ARRAY_TYPE_INFO)
                .sinkTo(sink);
        job.execute();
        return perSecond(events, System.nanoTime());
    }

    private static double read(Source<byte[], ?, ?> source, long events) throws Exception {
        FIRST_EVENT_NANOS.set(0);
        AtomicLong count = new AtomicLong();
        StreamExecutionEnvironment job = environment();
        job.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .map(event -> {
                    FIRST_EVENT_NANOS.compareAndSet(0, System.nanoTime());
                    LAST_EVENT_NANOS.lazySet(System.nanoTime());
                    count.setPlain(count.getPlain() + 1);
                    return event;
                })
                .returns(PrimitiveArrayTypeInfo.BYTE_PRIMITIVE_ARRAY_TYPE_INFO)
                .sinkTo(new DiscardingSink<>());
        job.execute();
        return perSecond(events, LAST_EVENT_NANOS.get());
    }

    private static double perSecond(long events, long end) {
        return events * 1e9 / (end - FIRST_EVENT_NANOS.get());
    }

    private static StreamExecutionEnvironment environment() {
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1);
        job.getConfig().enableObjectReuse();
        job.enableCheckpointing(5_000);
        return job;
    }

    private static Sink<byte[]> headraceSink(String address) {
        return HeadraceSink.<byte[]>builder()
                .controller(address)
                .stream(STREAM)
                .serializer(new ByteArraySerializer())
                .routingKey(event -> "a")
                .deliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
                .build();
    }

    private static Source<byte[], ?, ?> headraceSource(String address) {
        return HeadraceSource.<byte[]>builder()
                .controller(address)
                .streams(STREAM)
                .boundedBy(StoppingPosition.latest())
                .deserializer(new ByteArrayDeserializer())
                .build();
    }

    private static Sink<byte[]> kafkaSink(String address) {
        return KafkaSink.<byte[]>builder()
                .setBootstrapServers(address)
                .setRecordSerializer(KafkaRecordSerializationSchema.<byte[]>builder()
                        .setTopic(TOPIC)
                        .setValueSerializationSchema(new ByteArraySerializer())
                        .build())
                .setDeliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
                .setProperty("acks", "all")
                .setProperty("batch.size", Integer.toString(1 << 20))
                .setProperty("linger.ms", "5")
                .build();
    }

    private static Source<byte[], ?, ?> kafkaSource(String address) {
        return KafkaSource.<byte[]>builder()
                .setBootstrapServers(address)
                .setTopics(TOPIC)
                .setStartingOffsets(OffsetsInitializer.earliest())
                .setBounded(OffsetsInitializer.latest())
                .setValueOnlyDeserializer(new ByteArrayDeserializer())
                .build();
    }

    /** Creates a single-partition topic that syncs each request before acknowledging it, as Headrace does. */
    private static void createTopic(String address) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
            NewTopic topic = new NewTopic(TOPIC, Optional.of(1), Optional.empty());
            admin.createTopics(List.of(topic.configs(Map.of("flush.messages", "1")))).all().get();
        }
    }

    private static final class ByteArraySerializer implements SerializationSchema<byte[]> {
        @Override
        public byte[] serialize(byte[] event) {
            return event;
        }
    }

    private static final class ByteArrayDeserializer extends AbstractDeserializationSchema<byte[]> {
        @Override
        public byte[] deserialize(byte[] bytes) {
            return bytes;
        }
    }
}
