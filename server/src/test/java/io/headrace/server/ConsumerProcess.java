/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.FailurePolicy;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroups;
import io.headrace.client.RetryPolicy;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The application that {@link KilledConsumerIT} kills. It copies the input once with a handler, which shows the order of
 * side effects across processes, and once with exactly-once output. Arguments: controller URI and reader name.
 */
final class ConsumerProcess {

    static final String SCOPE = "shop";
    static final StreamName INPUT = new StreamName(SCOPE, "input");
    static final StreamName HANDLED = new StreamName(SCOPE, "handled");
    static final StreamName OUTPUT = new StreamName(SCOPE, "output");
    static final StreamName DEAD_LETTERS = new StreamName(SCOPE, "dead");

    private ConsumerProcess() {}

    /** Returns whether the handler always fails on the event with the given number. */
    static boolean isPoison(int number) {
        return number % 499 == 0;
    }

    public static void main(String[] args) {
        try (HeadraceClient client = HeadraceClient.connect(URI.create(args[0]))) {
            ReaderGroups groups = client.readerGroups(SCOPE);
            EventWriter<String> handled = client.writer(HANDLED, Serializers.utf8());
            ConsumerOptions options = ConsumerOptions.defaults()
                    .withSessionTimeout(Duration.ofSeconds(3))
                    .withCommitInterval(Duration.ofMillis(20))
                    .withRetry(RetryPolicy.attempts(10).withDelays(Duration.ofMillis(1), Duration.ofMillis(5)));
            Completable handling = groups.group("handler")
                    .reader(args[1], Serializers.utf8())
                    .with(options.withFailurePolicy(FailurePolicy.deadLetter(DEAD_LETTERS)))
                    .handle(event -> {
                        if (isPoison(Integer.parseInt(event.value()))) {
                            throw new IllegalArgumentException("poison");
                        }
                        return handled.write(copy(event)).ignoreElement();
                    })
                    .completion();
            Completable transforming = groups.group("transformer")
                    .reader(args[1], Serializers.utf8())
                    .with(options)
                    .transform(OUTPUT, Serializers.utf8(), event -> Flowable.just(copy(event)))
                    .completion();
            Completable.mergeArray(handling, transforming).blockingAwait();
        }
    }

    private static StreamRecord<String> copy(Event<String> event) {
        if (ThreadLocalRandom.current().nextInt(50) == 0) {
            throw new IllegalStateException("transient failure");
        }
        return StreamRecord.from(event);
    }
}
