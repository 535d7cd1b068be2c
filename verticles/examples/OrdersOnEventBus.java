/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
import com.hazelcast.config.Config;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.util.UUID;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Appends, consumes and checkpoints over the clustered event bus, without a Headrace jar. Takes an existing stream as
 * {@code scope/stream} and the Hazelcast address of a node on this machine.
 */
public final class OrdersOnEventBus extends VerticleBase {
    private static final int SESSION_SECONDS = 10;
    private static final int RETRIES = 60;

    private final String stream;
    private final String group;
    private final Promise<Void> allReceived = Promise.promise();
    private long rejoinTimer = -1;

    private OrdersOnEventBus(String stream) {
        this.stream = stream;
        this.group = stream + "-billing";
    }

    public static void main(String[] arguments) {
        System.setProperty("hazelcast.logging.type", "jdk");
        Logger.getLogger("").setLevel(Level.SEVERE);
        Config config = new Config()
                .setClusterName("headrace")
                .setProperty("hazelcast.phone.home.enabled", "false")
                .setProperty("hazelcast.socket.bind.any", "false")
                .setProperty("hazelcast.heartbeat.interval.seconds", "1")
                .setProperty("hazelcast.max.no.heartbeat.seconds", "10")
                .setProperty("hazelcast.merge.first.run.delay.seconds", "3")
                .setProperty("hazelcast.merge.next.run.delay.seconds", "3");
        config.getNetworkConfig().setPort(0).getInterfaces().setEnabled(true).addInterface("127.0.0.1");
        config.getNetworkConfig().getJoin().getTcpIpConfig().setEnabled(true).addMember(arguments[1]);
        Vertx vertx = Vertx.builder()
                .withClusterManager(new HazelcastClusterManager(config))
                .buildClustered()
                .await();
        try {
            vertx.deployVerticle(new OrdersOnEventBus(arguments[0])).await();
        } finally {
            vertx.close().await();
        }
    }

    @Override
    public Future<?> start() {
        JsonArray events = new JsonArray();
        for (String item : new String[] {"tea", "milk", "bread"}) {
            events.add(JsonObject.of("key", "ann", "text", item));
        }
        // The producer and sequence make it safe to repeat the request.
        JsonObject batch = JsonObject.of(
                "stream", stream, "producer", UUID.randomUUID().toString(), "sequence", 1, "events", events);
        return call("headrace.append", batch, RETRIES)
                .onSuccess(published -> join())
                .compose(published -> allReceived.future())
                .compose(received -> call("headrace.checkpoint", JsonObject.of("group", group), RETRIES))
                .onSuccess(checkpoint -> System.out.println("checkpoint at " + checkpoint.getValue("cuts")));
    }

    /** Joins with a new address, so that late messages for an earlier membership are not received. */
    private void join() {
        MessageConsumer<JsonObject> consumer = vertx.eventBus().consumer("billing." + UUID.randomUUID());
        consumer.handler(message -> {
            rejoinAfterSilence(consumer);
            onMessage(message);
        });
        JsonObject request = JsonObject.of("address", consumer.address(), "group", group, "reader", "billing-1")
                .put("streams", JsonArray.of(stream))
                .put("sessionTimeout", SESSION_SECONDS);
        consumer.completion()
                .compose(registered -> vertx.eventBus().request("headrace.join", request))
                .onFailure(cause -> System.err.println("failed to join: " + cause.getMessage()))
                .onComplete(done -> rejoinAfterSilence(consumer));
    }

    /** The bridge sends empty batches as heartbeats, so silence means that the membership has ended. */
    private void rejoinAfterSilence(MessageConsumer<JsonObject> consumer) {
        vertx.cancelTimer(rejoinTimer);
        rejoinTimer = vertx.setTimer(SESSION_SECONDS * 1_000L, timer -> {
            consumer.unregister();
            join();
        });
    }

    private void onMessage(Message<JsonObject> message) {
        if (!message.body().getString("op").equals("events")) {
            System.err.println("membership ended: " + message.body());
            return;
        }
        for (Object event : message.body().getJsonArray("events")) {
            String item = ((JsonObject) event).getString("text");
            System.out.println("received " + item);
            if ("bread".equals(item)) {
                context.runOnContext(v -> allReceived.tryComplete());
            }
        }
        message.reply(null); // acknowledges the batch
    }

    /** Sends a request, and repeats it unless the bridge has rejected it as invalid. */
    private Future<JsonObject> call(String address, JsonObject body, int retries) {
        return vertx.eventBus().<JsonObject>request(address, body).map(Message::body).recover(cause -> {
            int status = cause instanceof ReplyException failure ? failure.failureCode() : -1;
            boolean isPermanent = status / 100 == 4 && status != 429;
            return isPermanent || retries == 0
                    ? Future.failedFuture(cause)
                    : vertx.timer(1_000).compose(v -> call(address, body, retries - 1));
        });
    }
}
