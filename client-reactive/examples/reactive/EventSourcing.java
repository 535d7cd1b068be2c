/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
import io.headrace.client.HeadraceClient;
import io.headrace.client.PositionConflictException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.reactivex.rxjava3.core.Single;
import java.net.URI;
import java.util.List;

public class EventSourcing {
    /** Replays an account, and appends a withdrawal only if nothing has changed since. */
    static Single<String> withdraw(HeadraceClient client, StreamName account, int amount) {
        return client.administration().tail(account)
                .flatMap(end -> client.reader(account, Serializers.utf8()).until(end).events()
                        .reduce(0, (balance, event) -> balance + Integer.parseInt(event.value()))
                        .flatMap(balance -> balance < amount
                                ? Single.just("declined, balance " + balance)
                                : client.writer(account, Serializers.utf8())
                                        .writeAt(end, List.of(StreamRecord.of("-" + amount)))
                                        .map(next -> "approved, balance " + (balance - amount))))
                .retry(cause -> cause instanceof PositionConflictException);
    }

    public static void main(String[] args) {
        URI controller = URI.create(args.length > 0 ? args[0] : "tcp://127.0.0.1:9090");
        StreamName account = StreamName.of("bank/account-" + System.currentTimeMillis());
        var settings = ScopeConfiguration.defaults().withCreateOnAppend(StreamConfiguration.fixed(1));
        try (HeadraceClient client = HeadraceClient.connect(controller)) {
            client.administration().createScope("bank").ignoreElement()
                    .andThen(client.administration().configureScope("bank", settings))
                    .andThen(client.writer(account, Serializers.utf8()).writeFirst(List.of(StreamRecord.of("+100"))))
                    .flatMapPublisher(opened -> withdraw(client, account, 70).mergeWith(withdraw(client, account, 70)))
                    .sorted()
                    .blockingForEach(System.out::println);
        }
    }
}
