/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
import io.headrace.client.EventStore;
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
    static Single<String> withdraw(EventStore<String> accounts, StreamName account, int amount) {
        return accounts.read(account)
                .flatMap(read -> {
                    int balance = read.events().stream().mapToInt(event -> Integer.parseInt(event.value())).sum();
                    return balance < amount
                            ? Single.just("declined, balance " + balance)
                            : accounts.appendAfter(read, List.of(StreamRecord.of("-" + amount)))
                                    .map(next -> "approved, balance " + (balance - amount));
                })
                .retry(cause -> cause instanceof PositionConflictException);
    }

    public static void main(String[] args) {
        URI controller = URI.create(args.length > 0 ? args[0] : "tcp://127.0.0.1:9090");
        StreamName account = StreamName.of("bank/account-" + System.currentTimeMillis());
        var settings = ScopeConfiguration.defaults().withCreateOnAppend(StreamConfiguration.fixed(1));
        try (HeadraceClient client = HeadraceClient.connect(controller)) {
            EventStore<String> accounts = client.eventStore(Serializers.utf8());
            client.administration().createScope("bank").ignoreElement()
                    .andThen(client.administration().configureScope("bank", settings))
                    .andThen(accounts.appendFirst(account, List.of(StreamRecord.of("+100"))))
                    .flatMapPublisher(opened -> withdraw(accounts, account, 70).mergeWith(withdraw(accounts, account, 70)))
                    .sorted()
                    .blockingForEach(System.out::println);
        }
    }
}
