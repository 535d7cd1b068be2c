#!/usr/bin/env bash
# BookKeeper: an entry's length is the cumulative ledger length.
#
# Expected: LedgerEntry.getLength() returns the entry size, as documented.
# Actual: it returns the ledger size up to and including the entry.
# Impact: single-entry tests pass, but code that sums lengths to size its reads gets ever smaller batches as the ledger grows. Use
#   getEntryBuffer().readableBytes().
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
import org.apache.bookkeeper.client.api.BookKeeper;
import org.apache.bookkeeper.client.api.LedgerEntries;
import org.apache.bookkeeper.client.api.LedgerEntry;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

public class Finding {
    public static void main(String[] args) throws Exception {
        ServerConfiguration bookie = startZooKeeper();
        String data = Files.createTempDirectory("bookie").toString();
        bookie.setJournalDirName(data).setLedgerDirNames(new String[] {data});
        EmbeddedServer.builder(new BookieConfiguration(bookie)).build().getLifecycleComponentStack().start();

        BookKeeper client = BookKeeper.newBuilder(new ClientConfiguration(bookie)).build();
        WriteHandle ledger = client.newCreateLedgerOp()
                .withEnsembleSize(1).withWriteQuorumSize(1).withAckQuorumSize(1)
                .withPassword(new byte[0])
                .execute().get();
        for (int i = 0; i < 3; i++) {
            ledger.append(new byte[100]);
        }
        boolean reproduced = true;
        try (LedgerEntries entries = ledger.read(0, 2)) {
            for (LedgerEntry entry : entries) {
                int bytes = entry.getEntryBuffer().readableBytes();
                System.out.println("entry " + entry.getEntryId() + " of " + bytes + " bytes: getLength() = " + entry.getLength());
                reproduced &= bytes == 100 && entry.getLength() == 100 * (entry.getEntryId() + 1);
            }
        }
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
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
