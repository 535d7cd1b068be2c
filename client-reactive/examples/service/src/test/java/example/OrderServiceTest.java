/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.headrace.client.HeadraceClient;
import io.headrace.junit.ControllerUri;
import io.headrace.junit.HeadraceExtension;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.junit5.VertxExtension;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith({HeadraceExtension.class, VertxExtension.class})
@Timeout(60)
class OrderServiceTest {
    @Test
    void shipsOrdersInOrderDespiteFailure(Vertx vertx, @ControllerUri URI controller, HeadraceClient client)
            throws Exception {
        BlockingQueue<String> shipped = new LinkedBlockingQueue<>();
        AtomicBoolean hasFailed = new AtomicBoolean();
        vertx.eventBus().<JsonObject>consumer("shipping", order -> {
            if (hasFailed.getAndSet(true)) {
                shipped.add(order.body().getString("item"));
                order.reply("shipped");
            } else {
                order.fail(503, "the warehouse is busy");
            }
        });
        OrderService service = new OrderService();
        JsonObject config = JsonObject.of("controller", controller.toString(), "port", 0);
        String deployment = vertx.deployVerticle(service, new DeploymentOptions().setConfig(config)).await();

        assertEquals(202, post(service, "{\"item\": \"kettle\"}"));
        assertEquals(400, post(service, "tea"));
        assertEquals(202, post(service, "{\"item\": \"tea\"}"));
        assertEquals("kettle", shipped.take());
        assertEquals("tea", shipped.take());

        vertx.undeploy(deployment).await();
        assertTrue(client.readerGroups("shop").group("shipping").readers().blockingGet().isEmpty());
    }

    private static int post(OrderService service, String order) throws Exception {
        URI orders = URI.create("http://127.0.0.1:" + service.port() + "/customers/ada/orders");
        HttpRequest request = HttpRequest.newBuilder(orders).POST(HttpRequest.BodyPublishers.ofString(order)).build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }
}
