/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.util.concurrent.TimeUnit;

public class HandleEvents {
    static void consume(ReaderGroup group) {
        group.reader("pod-1", Serializers.utf8())
                .handle(event -> Completable.timer(event.key().orElseThrow().equals("ada") ? 1_000 : 0, TimeUnit.MILLISECONDS)
                        .doOnComplete(() -> System.out.println("billed " + event.value())))
                .completion()
                .blockingAwait();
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
                    .writeAll(Flowable.just("ada 1", "bob 1", "ada 2", "bob 2"), order -> order.split(" ")[0])
                    .andThen(client.administration().sealStream(orders)) // lets the consumer complete
                    .blockingAwait();
            client.readerGroups(scope).create("billing", ReaderGroupConfiguration.of(orders)).blockingGet();
            consume(client.readerGroups(scope).group("billing"));
        }
    }
}
