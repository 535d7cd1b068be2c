#!/usr/bin/env bash
# Vert.x: an oversized WebSocket message is dropped while the connection stays open.
#
# Expected: exceeding the frame or message limit closes the connection with status 1009, per RFC 6455.
# Actual: an oversized frame ends the connection without a close frame (1006). An oversized message only invokes the receiver's
#   exception handler. Later messages arrive, and all writes succeed.
# Impact: ordered messages have a silent gap. The receiver must close the connection in its exception handler.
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
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.*;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

public class Finding {
    static final BlockingQueue<String> server = new LinkedBlockingQueue<>();

    public static void main(String[] args) throws Exception {
        Vertx vertx = Vertx.vertx();
        int port = vertx.createHttpServer(
                        new HttpServerOptions().setMaxWebSocketFrameSize(1000).setMaxWebSocketMessageSize(2000))
                .webSocketHandler(Finding::receive)
                .listen(0, "127.0.0.1").await().actualPort();
        WebSocketClient client = vertx.createWebSocketClient();

        System.out.println("limits: 1000 bytes per frame, 2000 bytes per message");
        WebSocket first = client.connect(port, "127.0.0.1", "/").await();
        first.writeFrame(frame(1500, true));
        boolean frameCloses = awaitServerEvent("one frame of 1500 bytes").equals("closed, status 1006");

        WebSocket second = client.connect(port, "127.0.0.1", "/").await();
        second.writeBinaryMessage(Buffer.buffer(new byte[1])).await();
        boolean reproduced = frameCloses && awaitServerEvent("a 1-byte message").equals("received 1");
        second.writeFrame(frame(900, false)).await();
        second.writeFrame(WebSocketFrame.continuationFrame(Buffer.buffer(new byte[900]), false)).await();
        second.writeFrame(WebSocketFrame.continuationFrame(Buffer.buffer(new byte[900]), true)).await();
        second.writeBinaryMessage(Buffer.buffer(new byte[3])).await();
        reproduced &= awaitServerEvent("a 2700-byte message in three frames, then a 3-byte message").equals("received 3");

        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static WebSocketFrame frame(int length, boolean isFinal) {
        return WebSocketFrame.binaryFrame(Buffer.buffer(new byte[length]), isFinal);
    }

    static void receive(ServerWebSocket socket) {
        socket.exceptionHandler(e -> System.out.println("  (exception handler: " + e.getMessage() + ")"));
        socket.binaryMessageHandler(message -> server.add("received " + message.length()));
        socket.closeHandler(end -> server.add("closed, status " + socket.closeStatusCode()));
    }

    static String awaitServerEvent(String sent) throws InterruptedException {
        String event = String.valueOf(server.poll(30, TimeUnit.SECONDS));
        System.out.println(sent + ": " + event);
        return event;
    }
}
JAVA
echo "Vert.x $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
