#!/usr/bin/env bash
# BookKeeper: a brief ZooKeeper outage delays a request by a full session timeout.
#
# Expected: the request is retried on reconnection or after zkRetryBackoffStartMs.
# Actual: the client sleeps for zkTimeout (15 s here), although it reconnects in a second or two. The backoff settings apply only
#   to bookies.
# Impact: this affects creating, opening and closing ledgers, and ensemble changes, which block acknowledgements. Any ZooKeeper
#   restart can stall writers, and a longer timeout means a longer stall.
set -euo pipefail

version=4.18.0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.bookkeeper</groupId><artifactId>bookkeeper-server</artifactId><version>$version</version></dependency>
    <dependency><groupId>io.dropwizard.metrics</groupId><artifactId>metrics-core</artifactId><version>4.1.12.1</version></dependency>
    <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.5</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib
echo '<Configuration><Loggers><Root level="off"/></Loggers></Configuration>' >log4j2.xml
cat >Finding.java <<'JAVA'
import java.io.File;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

public class Finding {
    public static void main(String[] args) throws Exception {
        ServerCnxnFactory zooKeeper = start(0);
        int port = zooKeeper.getLocalPort();
        String uri = "zk+hierarchical://127.0.0.1:" + port + "/ledgers";
        BookKeeperAdmin.initNewCluster(new ServerConfiguration().setMetadataServiceUri(uri));
        ClientConfiguration configuration = new ClientConfiguration().setMetadataServiceUri(uri).setZkTimeout(15_000);
        configuration.setProperty("zkRetryBackoffStartMs", 100);
        configuration.setProperty("zkRetryBackoffMaxMs", 100);
        BookKeeper client = new BookKeeper(configuration);
        lookUp(client).get();

        zooKeeper.shutdown();
        long outageStart = System.nanoTime();
        CompletableFuture<Void> first = lookUp(client);
        TimeUnit.MILLISECONDS.sleep(2_500); // the client attempts to reconnect at least every two seconds
        start(port);
        TimeUnit.MILLISECONDS.sleep(2_500);
        lookUp(client).get(60, TimeUnit.SECONDS);
        double secondRequestSeconds = secondsSince(outageStart);
        first.get(60, TimeUnit.SECONDS);
        double firstRequestSeconds = secondsSince(outageStart);
        System.out.printf("the second request completed after %.1f s, the first after %.1f s%n", secondRequestSeconds, firstRequestSeconds);
        boolean reproduced = secondRequestSeconds < 10 && firstRequestSeconds >= 15;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    /** Completes when ZooKeeper reports that the ledger does not exist. */
    static CompletableFuture<Void> lookUp(BookKeeper client) {
        return client.getLedgerMetadata(1).handle((metadata, absent) -> null);
    }

    static ServerCnxnFactory start(int port) throws Exception {
        ServerCnxnFactory factory = ServerCnxnFactory.createFactory(new InetSocketAddress("127.0.0.1", port), 10);
        factory.startup(new ZooKeeperServer(new File("data"), new File("data"), 2_000));
        return factory;
    }

    static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
JAVA
echo "BookKeeper $version"
timeout 120 java -Dlog4j2.configurationFile=log4j2.xml -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
