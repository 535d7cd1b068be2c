#!/usr/bin/env bash
# BookKeeper: one spare bookie is not enough to replace one lost bookie if a running bookie has missed an entry.
#
# Expected: with quorums 3/3/2 and a spare, re-replication replaces the lost bookie.
# Actual: the ledger check also flags a running bookie that was not part of an entry's ack quorum. Re-replication then
#   demands two spares and replaces neither bookie. The script makes the same two calls as AutoRecovery. Seen with 4.18.2:
#   "complete ledger: 1 to replace, replicated", then "incomplete ledger: 2 to replace, BKNotEnoughBookiesException".
# Impact: the entries that have only one copy left are the ones that AutoRecovery does not copy.
set -euo pipefail

version=4.18.2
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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.LedgerChecker;
import org.apache.bookkeeper.client.LedgerFragment;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.common.component.LifecycleComponentStack;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

public class Finding {
    public static void main(String[] args) throws Exception {
        String metadata = startZooKeeper();
        Thread.currentThread().setUncaughtExceptionHandler((thread, cause) -> {
            cause.printStackTrace();
            System.exit(1);
        });
        ServerConfiguration laggingSettings = settings(metadata);
        BookKeeperAdmin.initNewCluster(laggingSettings);
        LifecycleComponentStack lagging = start(laggingSettings);
        LifecycleComponentStack lost = start(settings(metadata));
        start(settings(metadata));

        ClientConfiguration conf = new ClientConfiguration().setMetadataServiceUri(metadata).setDelayEnsembleChange(true);
        BookKeeper writer = new BookKeeper(conf);
        LedgerHandle complete = writer.createLedger(3, 3, 3, BookKeeper.DigestType.CRC32C, new byte[0]);
        LedgerHandle incomplete = writer.createLedger(3, 3, 2, BookKeeper.DigestType.CRC32C, new byte[0]);
        complete.addEntry(new byte[1]);
        complete.close();
        lagging.close();
        incomplete.addEntry(new byte[1]);
        incomplete.close();
        start(laggingSettings);
        start(settings(metadata));
        lost.close();

        BookKeeper recovery = new BookKeeper(conf);
        boolean reproduced = replicate(recovery, "complete", complete.getId()) & !replicate(recovery, "incomplete", incomplete.getId());
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static boolean replicate(BookKeeper client, String name, long id) throws Exception {
        BookKeeperAdmin admin = new BookKeeperAdmin(client, new ClientConfiguration());
        LedgerHandle ledger = admin.openLedgerNoRecovery(id);
        CompletableFuture<Set<LedgerFragment>> checked = new CompletableFuture<>();
        new LedgerChecker(client).checkLedger(ledger, (code, fragments) -> checked.complete(fragments));
        LedgerFragment fragment = checked.get().iterator().next();
        System.out.print(name + " ledger: " + fragment.getBookiesIndexes().size() + " to replace, ");
        try {
            admin.replicateLedgerFragment(ledger, fragment, (ledgerId, entry) -> {});
            System.out.println("replicated");
            return true;
        } catch (BKException.BKNotEnoughBookiesException e) {
            System.out.println(e.getClass().getSimpleName());
            return false;
        }
    }

    static LifecycleComponentStack start(ServerConfiguration bookie) throws Exception {
        LifecycleComponentStack server = EmbeddedServer.builder(new BookieConfiguration(bookie)).build().getLifecycleComponentStack();
        server.start();
        return server;
    }

    static ServerConfiguration settings(String metadata) throws Exception {
        String directory = Files.createTempDirectory("bookie").toString();
        ServerConfiguration bookie = new ServerConfiguration();
        bookie.setMetadataServiceUri(metadata);
        bookie.setJournalDirName(directory).setLedgerDirNames(new String[] {directory});
        bookie.setAdvertisedAddress("127.0.0.1").setListeningInterface("lo").setAllowLoopback(true);
        try (ServerSocket free = new ServerSocket(0)) {
            return bookie.setBookiePort(free.getLocalPort());
        }
    }

    /** Starts ZooKeeper in this process and returns its metadata service URI. */
    static String startZooKeeper() throws Exception {
        File data = Files.createTempDirectory("zookeeper").toFile();
        ServerCnxnFactory port = ServerCnxnFactory.createFactory(new InetSocketAddress("127.0.0.1", 0), 100);
        port.startup(new ZooKeeperServer(data, data, 2000));
        return "zk+hierarchical://127.0.0.1:" + port.getLocalPort() + "/ledgers";
    }
}
JAVA
echo "BookKeeper $version"
timeout 120 java -Djava.net.preferIPv4Stack=true -Dlog4j2.configurationFile=log4j2.xml -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
