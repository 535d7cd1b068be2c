#!/usr/bin/env bash
# Vert.x: garbage collection of an unreferenced client closes its open connections.
#
# Expected: an open WebSocket or NetSocket keeps its client alive, as in vertx.createWebSocketClient().connect(...).
# Actual: the next collection shuts the client down. Pending connections fail immediately, and established ones close half a
#   minute later. Both ends see a normal close, even with data in flight.
# Impact: connections drop at random, more often under load, and nothing is logged. Keep the client in a field while its
#   connections are in use.
set -euo pipefail

version=5.0.7
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import io.vertx.core.Vertx;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

public class Finding {
    static final Vertx VERTX = Vertx.vertx();

    public static void main(String[] args) throws Exception {
        int sockets = VERTX.createNetServer().connectHandler(socket -> {}).listen(0, "127.0.0.1").await().actualPort();
        int web = VERTX.createHttpServer().webSocketHandler(socket -> {}).listen(0, "127.0.0.1").await().actualPort();

        NetClient keptClient = VERTX.createNetClient();
        NetSocket kept = keptClient.connect(sockets, "127.0.0.1").await();
        NetSocket socket = VERTX.createNetClient().connect(sockets, "127.0.0.1").await();
        WebSocketClient keptWebClient = VERTX.createWebSocketClient();
        WebSocket keptWeb = keptWebClient.connect(web, "127.0.0.1", "/").await();
        WebSocket webSocket = VERTX.createWebSocketClient().connect(web, "127.0.0.1", "/").await();

        CountDownLatch closed = new CountDownLatch(1);
        CountDownLatch webClosed = new CountDownLatch(1);
        CountDownLatch keptClosed = new CountDownLatch(1);
        socket.closeHandler(nothing -> closed.countDown());
        webSocket.closeHandler(nothing -> webClosed.countDown());
        kept.closeHandler(nothing -> keptClosed.countDown());
        keptWeb.closeHandler(nothing -> keptClosed.countDown());

        System.gc();
        boolean socketEnded = closed.await(45, TimeUnit.SECONDS);
        boolean webSocketEnded = webClosed.await(5, TimeUnit.SECONDS);
        boolean keptEnded = keptClosed.await(1, TimeUnit.SECONDS);
        System.out.println("45 s after garbage collection, unreferenced clients: NetSocket " + state(socketEnded)
                + ", WebSocket " + state(webSocketEnded) + "; referenced client: " + state(keptEnded));
        boolean reproduced = socketEnded && webSocketEnded && !keptEnded;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        keptClient.close();
        keptWebClient.close();
        System.exit(reproduced ? 0 : 1);
    }

    static String state(boolean ended) {
        return ended ? "closed" : "open";
    }
}
JAVA
echo "Vert.x $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
