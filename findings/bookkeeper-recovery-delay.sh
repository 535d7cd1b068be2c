#!/usr/bin/env bash
# BookKeeper: AutoRecovery ignores a changed lostBookieRecoveryDelay.
#
# Expected: like other bookie settings, a new value takes effect when the process restarts.
# Actual: the first auditor of a cluster stores its value in ZooKeeper, even the default of 0. Later auditors use the
#   stored value. Seen with 4.18.0: "configured 0 s, in effect 0 s", then "configured 600 s, in effect 0 s".
# Impact: an operator who raises the delay before a rolling restart still gets every ledger re-replicated at once.
#   The value must be changed in ZooKeeper, for example with BookKeeperAdmin.setLostBookieRecoveryDelay.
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
    <dependency><groupId>io.dropwizard.metrics</groupId><artifactId>metrics-core</artifactId><version>4.2.30</version></dependency>
    <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.7</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib
echo '<Configuration><Loggers><Root level="off"/></Loggers></Configuration>' >log4j2.xml
cat >Finding.java <<'JAVA'
import java.io.File;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.replication.Auditor;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

public class Finding {
    public static void main(String[] args) throws Exception {
        ServerConfiguration conf = startZooKeeper();
        int first = delayInEffect(conf);
        conf.setLostBookieRecoveryDelay(600);
        int second = delayInEffect(conf);
        boolean reproduced = first == 0 && second == 0;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static int delayInEffect(ServerConfiguration conf) throws Exception {
        try (Auditor auditor = new Auditor("auditor", conf, NullStatsLogger.INSTANCE);
                BookKeeperAdmin admin = new BookKeeperAdmin(new ClientConfiguration(conf))) {
            auditor.start();
            int delay = admin.getLostBookieRecoveryDelay();
            System.out.println("configured " + conf.getLostBookieRecoveryDelay() + " s, in effect " + delay + " s");
            return delay;
        }
    }

    /** Starts ZooKeeper in this process and returns the settings of a bookie that uses it. */
    static ServerConfiguration startZooKeeper() throws Exception {
        File data = Files.createTempDirectory("zookeeper").toFile();
        ServerCnxnFactory port = ServerCnxnFactory.createFactory(new InetSocketAddress("127.0.0.1", 0), 100);
        port.startup(new ZooKeeperServer(data, data, 2000));
        ServerConfiguration bookie = new ServerConfiguration();
        bookie.setMetadataServiceUri("zk+hierarchical://127.0.0.1:" + port.getLocalPort() + "/ledgers");
        bookie.setAdvertisedAddress("127.0.0.1").setAllowLoopback(true);
        try (ServerSocket free = new ServerSocket(0)) {
            bookie.setBookiePort(free.getLocalPort());
        }
        BookKeeperAdmin.initNewCluster(bookie);
        return bookie;
    }
}
JAVA
echo "BookKeeper $version"
timeout 120 java -Dlog4j2.configurationFile=log4j2.xml -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
