#!/usr/bin/env bash
# Pravega client: a few idle connections wake every thread of the client's pool about 50 times per second.
#
# Expected: an idle connection costs a keep-alive every 20 s, whatever the size of the pool.
# Actual: each connection has a 20 ms batch timer, and all idle threads of the client's scheduler wait for the same next task.
#   Output: "2 threads, 10 idle connections: 160 wakeups/s" and "32 threads, 10 idle connections: 1601 wakeups/s".
# Impact: each client factory has its own pool with one thread per CPU, so idle CPU use grows with both factories and CPUs. Share
#   factories, or set the system property pravega.client.internal.threadpool.size. Requires Linux.
set -euo pipefail

version=0.13.0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.pravega</groupId><artifactId>pravega-client</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import io.pravega.client.ClientConfig;
import io.pravega.client.connection.impl.SocketConnectionFactoryImpl;
import io.pravega.shared.protocol.netty.PravegaNodeUri;
import io.pravega.shared.protocol.netty.ReplyProcessor;
import java.io.File;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.TimeUnit;

public class Finding {
    static final int SECONDS = 5;
    static final int CONNECTIONS = 10;

    public static void main(String[] args) throws Exception {
        long small = wakeupsPerSecond(2);
        long large = wakeupsPerSecond(32);
        boolean reproduced = small > 10 && large > 5 * small;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static long wakeupsPerSecond(int threads) throws Exception {
        System.setProperty("pravega.client.internal.threadpool.size", "" + threads);
        var ignoreReplies = (ReplyProcessor) Proxy.newProxyInstance(
                Finding.class.getClassLoader(), new Class<?>[] {ReplyProcessor.class}, (proxy, method, values) -> null);
        try (var store = new ServerSocket(0, CONNECTIONS, InetAddress.getByName("127.0.0.1"));
                var factory = new SocketConnectionFactoryImpl(ClientConfig.builder().build())) {
            for (int i = 0; i < CONNECTIONS; i++) {
                factory.establishConnection(new PravegaNodeUri("127.0.0.1", store.getLocalPort()), ignoreReplies).join();
            }
            TimeUnit.SECONDS.sleep(2);
            long before = poolWakeups();
            TimeUnit.SECONDS.sleep(SECONDS);
            long rate = (poolWakeups() - before) / SECONDS;
            System.out.printf("%d threads, %d idle connections: %d wakeups/s%n", threads, CONNECTIONS, rate);
            return rate;
        }
    }

    static long poolWakeups() throws Exception {
        long total = 0;
        for (File thread : new File("/proc/self/task").listFiles()) {
            try {
                String status = Files.readString(thread.toPath().resolve("status"));
                if (status.contains("clientInternal")) {
                    total += Long.parseLong(status.replaceAll("(?s).*\nvoluntary_ctxt_switches:\\s+(\\d+).*", "$1"));
                }
            } catch (NoSuchFileException e) {
                // An unrelated thread has exited.
            }
        }
        return total;
    }
}
JAVA
echo "Pravega client $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
