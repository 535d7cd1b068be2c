/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.client.ClientOptions;
import io.headrace.client.EventConsumer;
import io.headrace.client.EventHandler;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.UUID;
import java.util.function.BiFunction;

/** Keeps a table at the latest price of each product. In a worker or virtual-thread verticle, the upsert may block. */
public class PriceConsumer extends VerticleBase {
    private final ClientOptions options;
    private final BiFunction<String, String, Future<?>> upsert;
    private EventConsumer consumer;

    public PriceConsumer(ClientOptions options, BiFunction<String, String, Future<?>> upsert) {
        this.options = options;
        this.upsert = upsert;
    }

    @Override
    public Future<?> start() {
        consumer = HeadraceClient.create(vertx, options)
                .readerGroups("shop")
                .group(config().getString("group"))
                .reader(UUID.randomUUID().toString(), Serializers.utf8())
                .handle(EventHandler.ofFuture(event -> upsert.apply(event.key().orElseThrow(), event.value())));
        return Future.succeededFuture();
    }

    @Override
    public Future<?> stop() {
        return Future.fromCompletionStage(consumer.close().toCompletionStage(null), context);
    }
}
