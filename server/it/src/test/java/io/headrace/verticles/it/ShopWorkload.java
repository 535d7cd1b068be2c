/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import io.headrace.client.Administration;
import io.headrace.client.Delivery;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ScalingPolicy;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.disposables.CompositeDisposable;
import io.reactivex.rxjava3.disposables.Disposable;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** A sample workload that writes orders at an oscillating rate, so that segments split and merge. */
final class ShopWorkload implements AutoCloseable {
    static final StreamName ORDERS = new StreamName("shop", "orders");
    static final StreamName RETURNS = new StreamName("shop", "returns");

    private static final List<String> PRODUCTS =
            List.of("tea", "cups", "milk", "bread", "honey", "rice", "salt", "jam");
    private static final List<String> CUSTOMERS =
            List.of("ana", "ben", "chloe", "dan", "eva", "finn", "gita", "hugo", "ida", "jon", "kim", "lea");
    private static final int TICK_MILLIS = 200;
    private static final int TICKS_PER_SWING = 200;
    private static final int MIN_ORDERS_PER_TICK = 40;
    private static final int MAX_EXTRA_ORDERS = 350;

    private final HeadraceClient client;
    private final Random random = new Random(1);
    private final CompositeDisposable running = new CompositeDisposable();
    private int id;

    private ShopWorkload(HeadraceClient client) {
        this.client = client;
    }

    static ShopWorkload open(URI controller) {
        ShopWorkload shop = new ShopWorkload(HeadraceClient.connect(controller));
        shop.start();
        return shop;
    }

    private void start() {
        Administration admin = client.administration();
        admin.createScope(ORDERS.scope()).ignoreElement().blockingAwait();
        admin.createStream(
                        ORDERS,
                        StreamConfiguration.of(new ScalingPolicy.ByEventRate(400, 2, 1))
                                .withTags("sales"))
                .ignoreElement()
                .blockingAwait();
        for (String name : List.of("payments", "returns", "stock")) {
            admin.createStream(new StreamName(ORDERS.scope(), name), StreamConfiguration.fixed(2))
                    .ignoreElement()
                    .blockingAwait();
        }
        for (String group : List.of("kitchen", "billing")) {
            client.readerGroups(ORDERS.scope())
                    .create(group, ReaderGroupConfiguration.of(ORDERS))
                    .ignoreElement()
                    .blockingAwait();
        }
        // The kitchen group deliberately has no readers.
        run(client.readerGroups(ORDERS.scope())
                .group("billing")
                .reader("till-1", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event));
        Flowable<JsonObject> orders = Flowable.interval(TICK_MILLIS, TimeUnit.MILLISECONDS)
                .onBackpressureDrop()
                .concatMapIterable(this::orders);
        run(client.writer(ORDERS, Serializers.utf8())
                .writeAll(orders.map(JsonObject::encode), order -> new JsonObject(order).getString("customer"))
                .toFlowable());
    }

    /** Runs a flow until this workload or the server is closed. */
    private void run(Flowable<?> work) {
        Disposable subscription = work.subscribe(done -> {}, failure -> {});
        running.add(subscription);
    }

    HeadraceClient client() {
        return client;
    }

    private List<JsonObject> orders(long tick) {
        double swing = Math.max(0, Math.sin(tick * Math.PI / TICKS_PER_SWING));
        return IntStream.range(0, MIN_ORDERS_PER_TICK + (int) (MAX_EXTRA_ORDERS * swing))
                .mapToObj(each -> order())
                .toList();
    }

    private JsonObject order() {
        id++;
        // One customer places a quarter of all orders.
        String customer =
                id % 4 == 0 ? CUSTOMERS.get(0) : CUSTOMERS.get(random.nextInt(CUSTOMERS.size())) + random.nextInt(50);
        return new JsonObject()
                .put("id", id)
                .put("customer", customer)
                .put("what", PRODUCTS.get(id % PRODUCTS.size()))
                .put("price", id % 97 + 0.5);
    }

    @Override
    public void close() {
        running.dispose();
        client.close();
    }
}
