/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.client.ConsumerOptions;
import io.headrace.client.DeadLetter;
import io.headrace.client.FailurePolicy;
import io.headrace.client.HeadraceClient;
import io.headrace.client.JsonSerializer;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.RetryPolicy;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;

public class DeadLetters {
    static void consume(HeadraceClient client, ReaderGroup group, StreamName failed) {
        group.reader("pod-1", JsonSerializer.of(Integer.class))
                .with(ConsumerOptions.defaults()
                        .withRetry(RetryPolicy.attempts(3))
                        .withFailurePolicy(FailurePolicy.deadLetter(failed)))
                .handle(event -> Completable.fromAction(() -> System.out.println("billed " + event.value())))
                .completion()
                .blockingAwait();
        client.reader(failed, Serializers.utf8()).events().take(1).blockingForEach(event -> {
            DeadLetter letter = DeadLetter.of(event).orElseThrow();
            System.out.println(event.value() + " at offset " + letter.origin().offset() + " failed after " + letter.attempts() + " attempt");
        });
    }

    public static void main(String[] args) {
        URI controller = URI.create(args.length > 0 ? args[0] : "tcp://127.0.0.1:9090");
        String scope = "example-" + System.currentTimeMillis();
        StreamName orders = new StreamName(scope, "orders");
        StreamConfiguration records = StreamConfiguration.fixed(1);
        try (HeadraceClient client = HeadraceClient.connect(controller)) {
            client.administration().createScope(scope).blockingGet();
            client.administration().createStream(orders, records).blockingGet();
            StreamName failed = new StreamName(scope, "failed-orders");
            client.administration().createStream(failed, records).blockingGet();
            client.writer(orders, Serializers.utf8())
                    .writeAll(Flowable.just("10", "oops", "30"), order -> "ada")
                    .andThen(client.administration().sealStream(orders)) // lets the consumer complete
                    .blockingAwait();
            client.readerGroups(scope).create("billing", ReaderGroupConfiguration.of(orders)).blockingGet();
            consume(client, client.readerGroups(scope).group("billing"), failed);
        }
    }
}
