#!/usr/bin/env bash
# Vert.x: a failed write on the clustered event bus is reported as a programming error, and not to the requester.
#
# Expected: if the connection to the receiver breaks during the write, the request fails at once with that cause.
# Actual: the instance's exception handler receives "IllegalStateException: Promise already completed", although no promise was
#   completed twice, and the request waits for its whole timeout. Seen with 5.2.3: "request: TIMEOUT".
# Impact: the loss of a node logs uncaught exceptions, often without a stack frame that points to the event bus.
set -euo pipefail

version=5.2.3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-hazelcast</artifactId><version>$version</version></dependency>
    <dependency><groupId>com.hazelcast</groupId><artifactId>hazelcast</artifactId><version>5.6.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import com.hazelcast.config.Config;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.spi.cluster.hazelcast.ConfigUtil;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicReference;

public class Finding {
    static final int HAZELCAST_PORT = 20000 + (int) (Math.random() * 10000);

    public static void main(String[] args) throws Exception {
        // The receiver advertises this port, which stands for a process that dies while it reads a message.
        ServerSocket dying = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Vertx receiver = join(new EventBusOptions().setClusterPublicPort(dying.getLocalPort()));
        Vertx sender = join(new EventBusOptions());
        receiver.eventBus().consumer("orders", message -> message.reply(null)).completion().await();
        AtomicReference<Throwable> uncaught = new AtomicReference<>();
        sender.exceptionHandler(uncaught::set);

        var reply = sender.eventBus().request("orders", new byte[32 << 20], new DeliveryOptions().setSendTimeout(15_000));
        try (Socket connection = dying.accept()) {
            connection.getInputStream().read();
        }
        String outcome = reply.map("answered")
                .otherwise(cause -> cause instanceof ReplyException failure ? failure.failureType().name() : cause.toString())
                .await();

        System.out.println("uncaught: " + uncaught.get() + "; request: " + outcome);
        boolean reproduced = String.valueOf(uncaught.get()).contains("Promise already completed") && outcome.equals("TIMEOUT");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    static Vertx join(EventBusOptions bus) {
        Config config = ConfigUtil.loadConfig()
                .setProperty("hazelcast.logging.type", "none")
                .setProperty("hazelcast.phone.home.enabled", "false")
                .setProperty("hazelcast.socket.bind.any", "false");
        var network = config.getNetworkConfig().setPort(HAZELCAST_PORT);
        network.getInterfaces().setEnabled(true).addInterface("127.0.0.1");
        network.getJoin().getMulticastConfig().setEnabled(false);
        network.getJoin().getTcpIpConfig().setEnabled(true).addMember("127.0.0.1:" + HAZELCAST_PORT);
        return Vertx.builder()
                .with(new VertxOptions().setEventBusOptions(bus.setHost("127.0.0.1")))
                .withClusterManager(new HazelcastClusterManager(config))
                .buildClustered()
                .await();
    }
}
JAVA
echo "Vert.x $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
