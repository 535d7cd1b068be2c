/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.client.Delivery;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;

public class AcknowledgeEvents {
    static void consume(ReaderGroup group) {
        group.reader("pod-1", Serializers.utf8()).deliveries()
                .take(2) // leaves the group after the second event
                .doOnNext(delivery -> System.out.println("pod-1 received " + delivery.value()))
                .filter(delivery -> !delivery.value().equals("tea"))
                .doOnNext(Delivery::ack)
                .blockingSubscribe();
        group.reader("pod-2", Serializers.utf8()).deliveries()
                .doOnNext(delivery -> System.out.println("pod-2 received " + delivery.value()))
                .doOnNext(Delivery::ack)
                .blockingSubscribe();
    }

    public static void main(String[] args) {
        URI controller = URI.create(args.length > 0 ? args[0] : "tcp://127.0.0.1:9090");
        String scope = "example-" + System.currentTimeMillis();
        StreamName orders = new StreamName(scope, "orders");
        StreamConfiguration records = StreamConfiguration.fixed(1);
        try (HeadraceClient client = HeadraceClient.connect(controller)) {
            client.administration().createScope(scope).blockingGet();
            client.administration().createStream(orders, records).blockingGet();
            client.writer(orders, Serializers.utf8())
                    .writeAll(Flowable.just("milk", "tea", "rice", "salt"), order -> "ada")
                    .andThen(client.administration().sealStream(orders)) // lets the consumer complete
                    .blockingAwait();
            client.readerGroups(scope).create("billing", ReaderGroupConfiguration.of(orders)).blockingGet();
            consume(client.readerGroups(scope).group("billing"));
        }
    }
}
