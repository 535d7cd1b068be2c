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

public class ReplaceMember {
    static void consume(ReaderGroup group) {
        Flowable<Delivery<String>> pod = group.reader("pod-1", Serializers.utf8()).deliveries();
        var stuck = pod.materialize().blockingIterable().iterator(); // receives the event, but never acknowledges it
        System.out.println("stuck reader received " + stuck.next().getValue().value());

        pod.doOnNext(delivery -> System.out.println("new reader received " + delivery.value()))
                .doOnNext(Delivery::ack)
                .blockingSubscribe();
        System.out.println("stuck reader failed with " + stuck.next().getError().getClass().getSimpleName());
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
                    .writeAll(Flowable.just("milk"), order -> "ada")
                    .andThen(client.administration().sealStream(orders)) // lets the consumer complete
                    .blockingAwait();
            client.readerGroups(scope).create("billing", ReaderGroupConfiguration.of(orders)).blockingGet();
            consume(client.readerGroups(scope).group("billing"));
        }
    }
}
