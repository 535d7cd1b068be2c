/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import java.net.URI;
import java.util.UUID;

/** Reads the events of {@code ConsumerBenchmark} without acknowledgements. Compiles only against the 0.2.0 client. */
public final class BaselineConsumer {
    public static void main(String[] args) {
        try (HeadraceClient client = HeadraceClient.connect(URI.create(args[0]))) {
            double eventsPerSecond = 0;
            // The earlier passes warm up the JVM.
            for (int pass = 0; pass < 5; pass++) {
                String group = UUID.randomUUID().toString();
                client.readerGroups("consumers").create(group, ReaderGroupConfiguration.of(StreamName.of("consumers/small"))).blockingGet();
                long start = System.nanoTime();
                long events = client.readerGroups("consumers").group(group).reader("r", Serializers.bytes()).events().count().blockingGet();
                eventsPerSecond = events * 1e9 / (System.nanoTime() - start);
            }
            System.out.printf("Baseline: events() without acknowledgements, events/s\t%.2f%n", eventsPerSecond);
        }
    }
}
