#!/usr/bin/env bash
# Vert.x: a write queue limited to 1 KiB accepts 15 MiB.
#
# Expected: after setWriteQueueMaxSize(1024), documented in bytes for a NetSocket, writeQueueFull() returns true once more than 1
#   KiB is queued.
# Actual: a second queue counts buffers instead of bytes. With 1 MiB buffers, writeQueueFull() still returns false after 15 MiB.
# Impact: relying on it for backpressure, as pipeTo() does, costs sixteen times the largest buffer per slow peer. To bound memory,
#   count bytes using the write futures.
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
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;

public class Finding {
    static final int MIB = 1 << 20;

    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        NetServer server = vertx.createNetServer().connectHandler(NetSocket::pause);
        Future<Integer> written = server.listen(0, "127.0.0.1")
                .compose(on -> vertx.createNetClient().connect(on.actualPort(), "127.0.0.1"))
                .map(Finding::writeUntilFull);
        int mib = written.await();

        System.out.println("write queue limit: 1 KiB; writeQueueFull() after " + mib + " MiB");
        boolean reproduced = mib >= 15;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    /** Runs on the event loop of the socket, as handlers do. */
    static int writeUntilFull(NetSocket socket) {
        socket.setWriteQueueMaxSize(1024);
        int mib = 0;
        while (!socket.writeQueueFull() && mib < 100) {
            socket.write(Buffer.buffer(new byte[MIB]));
            mib++;
        }
        return mib;
    }
}
JAVA
echo "Vert.x $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
