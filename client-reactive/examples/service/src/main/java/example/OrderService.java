/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package example;

import io.headrace.client.ClientOptions;
import io.headrace.client.Event;
import io.headrace.client.EventConsumer;
import io.headrace.client.EventHandler;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroups;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.net.URI;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts orders over HTTP, stores them in a stream, and passes each one to the "shipping" event bus address. */
public class OrderService extends VerticleBase {
    private static final Logger LOG = LoggerFactory.getLogger(OrderService.class);
    private static final StreamName ORDERS = StreamName.of("shop/orders");

    private EventWriter<JsonObject> writer;
    private EventConsumer consumer;
    private HttpServer server;

    @Override
    public Future<?> start() {
        // Runs on this verticle's event loop, and is closed when the verticle is undeployed.
        HeadraceClient client =
                HeadraceClient.create(vertx, ClientOptions.of(URI.create(config().getString("controller"))));
        writer = client.writer(ORDERS, Serializers.jsonObject());
        ReaderGroups groups = client.readerGroups(ORDERS.scope());

        Router router = Router.router(vertx);
        router.post("/customers/:customer/orders").handler(BodyHandler.create(false)).handler(this::accept);
        server = vertx.createHttpServer().requestHandler(router);

        Single<Boolean> setUp = client.administration().createScope(ORDERS.scope())
                .flatMap(created -> client.administration()
                        .createStream(ORDERS, StreamConfiguration.fixed(2).withFormat(StreamFormat.RECORDS)))
                .flatMap(created -> groups.create("shipping", ReaderGroupConfiguration.of(ORDERS)));
        return Future.fromCompletionStage(setUp.toCompletionStage(), context).compose(created -> {
            consumer = groups.group("shipping")
                    .reader(UUID.randomUUID().toString(), Serializers.jsonObject())
                    .handle(EventHandler.ofFuture(this::ship));
            consumer.completion().subscribe(() -> LOG.info("Stopped shipping orders"), this::onConsumerFailed);
            return server.listen(config().getInteger("port", 8080), "127.0.0.1");
        });
    }

    /** Finishes the orders in progress before Vert.x closes this verticle's resources. */
    @Override
    public Future<?> stop() {
        return Future.fromCompletionStage(consumer.close().toCompletionStage(null), context);
    }

    /** Responds once the order is durable. Orders of one customer keep their order. */
    private void accept(RoutingContext request) {
        JsonObject order;
        try {
            order = new JsonObject(request.body().isEmpty() ? "" : request.body().asString());
        } catch (DecodeException e) {
            request.response().setStatusCode(400).end("the order must be a JSON object");
            return;
        }
        writer.write(request.pathParam("customer"), order)
                .subscribe(written -> request.response().setStatusCode(202).end(), cause -> request.fail(503, cause));
    }

    /** The order is acknowledged when the reply arrives, and retried if the request fails. */
    private Future<?> ship(Event<JsonObject> order) {
        return vertx.eventBus().request("shipping", order.value());
    }

    private void onConsumerFailed(Throwable cause) {
        LOG.error("Cannot ship orders", cause);
        vertx.undeploy(deploymentID());
    }

    public int port() {
        return server.actualPort();
    }
}
