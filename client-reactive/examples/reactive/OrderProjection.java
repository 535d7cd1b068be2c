/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.client.ClientOptions;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.Serializers;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.reactivex.rxjava3.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.util.UUID;

/** Keeps the amounts of each order in a table. Each event of an order is an amount. */
public class OrderProjection extends VerticleBase {
    private final ClientOptions options;
    private KeyValueTable<String, JsonObject> totals;

    public OrderProjection(ClientOptions options) {
        this.options = options;
    }

    @Override
    public Future<?> start() {
        HeadraceClient client = HeadraceClient.create(vertx, options);
        totals = client.table(TableName.of("orders/totals"), TableKeySerializer.text(), Serializers.jsonObject());
        client.readerGroups("orders").group("totals").reader(UUID.randomUUID().toString(), Serializers.utf8()).handle(this::add);
        return Future.succeededFuture();
    }

    /** An event can arrive twice after a crash, or late as a replayed dead letter. Storing it under its offset makes both harmless. */
    private Completable add(Event<String> event) {
        String order = event.key().orElseThrow();
        JsonObject amount = JsonObject.of(Long.toString(event.pointer().offset()), Long.parseLong(event.value()));
        return totals.get(order)
                .flatMapSingle(entry -> totals.putIfVersion(order, entry.value().mergeIn(amount), entry.version()))
                .switchIfEmpty(totals.putIfAbsent(order, amount))
                .ignoreElement();
    }

    public static void main(String[] args) {
        URI controller = URI.create(args.length > 0 ? args[0] : "tcp://127.0.0.1:9090");
        Vertx.vertx().deployVerticle(new OrderProjection(ClientOptions.of(controller))).await();
    }
}
