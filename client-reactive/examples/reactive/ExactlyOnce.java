/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;

public class ExactlyOnce {
    static void consume(HeadraceClient client, ReaderGroup group, StreamName invoices) {
        group.reader("pod-1", Serializers.utf8())
                .transform(invoices, Serializers.utf8(), event ->
                        Flowable.just(StreamRecord.from(event).withValue("invoice for " + event.value())))
                .completion()
                .blockingAwait();
        client.reader(invoices, Serializers.utf8()).events().take(2).blockingForEach(event -> System.out.println(event.value()));
    }

    public static void main(String[] args) {
        URI controller = URI.create(args.length > 0 ? args[0] : "tcp://127.0.0.1:9090");
        String scope = "example-" + System.currentTimeMillis();
        StreamName orders = new StreamName(scope, "orders");
        StreamConfiguration records = StreamConfiguration.fixed(1);
        try (HeadraceClient client = HeadraceClient.connect(controller)) {
            client.administration().createScope(scope).blockingGet();
            client.administration().createStream(orders, records).blockingGet();
            StreamName invoices = new StreamName(scope, "invoices");
            client.administration().createStream(invoices, records).blockingGet();
            client.writer(orders, Serializers.utf8())
                    .writeAll(Flowable.just("milk", "tea"), order -> "ada")
                    .andThen(client.administration().sealStream(orders)) // lets the consumer complete
                    .blockingAwait();
            client.readerGroups(scope).create("billing", ReaderGroupConfiguration.of(orders)).blockingGet();
            consume(client, client.readerGroups(scope).group("billing"), invoices);
        }
    }
}
