#!/usr/bin/env bash
# BookKeeper: a bookie rejects its own directory if the path is spelled differently.
#
# Expected: a bookie identifies its data by the identity stored in the directory and in ZooKeeper, so /data/bookie,
#   /data/./bookie, a symlink and a new mount point all work.
# Actual: the cookie stores the configured paths as text. Any difference fails startup with InvalidCookieException.
# Impact: a configuration cleanup, a relative path or a restore under another name looks like data loss. Keep the path, with a
#   symlink if necessary, or rewrite the cookie.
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
import org.apache.bookkeeper.common.component.LifecycleComponentStack;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

public class Finding {
    public static void main(String[] args) throws Exception {
        ServerConfiguration bookie = startZooKeeper();
        String data = Files.createTempDirectory("data").toString();
        boolean reproduced = tryStart(bookie, data + "/bookie")
                & tryStart(bookie, data + "/bookie")
                & !tryStart(bookie, data + "/./bookie");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static boolean tryStart(ServerConfiguration bookie, String directory) {
        bookie.setJournalDirName(directory).setLedgerDirNames(new String[] {directory});
        try (LifecycleComponentStack server =
                EmbeddedServer.builder(new BookieConfiguration(bookie)).build().getLifecycleComponentStack()) {
            server.start();
            System.out.println(directory + ": started");
            return true;
        } catch (Exception e) {
            System.out.println(directory + ": " + e.getClass().getSimpleName());
            return false;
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
