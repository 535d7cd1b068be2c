#!/usr/bin/env bash
# ZooKeeper: a server that cannot bind its election address still votes, and can become the leader.
#
# Expected: a server whose election address is unavailable fails to start, or stays out of the ensemble.
# Actual: the server binds that address in the background, and votes over outgoing connections meanwhile. It exits only after
#   zookeeper.electionPortBindRetry attempts, one second apart. The script raises that number from 3, so that speed does not matter.
# Impact: the bind does not keep a cloned server from acting under the ID of its original.
# Output with 3.9.6: "state of the server without an election port: leading"
set -euo pipefail

version=3.9.6
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>$version</version></dependency>
    <dependency><groupId>io.dropwizard.metrics</groupId><artifactId>metrics-core</artifactId><version>4.2.30</version></dependency>
    <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.7</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib
rm -f lib/logback-*
cat >Finding.java <<'JAVA'
import java.io.File;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.HashMap;
import java.util.Map;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeer.QuorumServer;

public class Finding {
    public static void main(String[] args) throws Exception {
        Map<Long, QuorumServer> servers = new HashMap<>();
        for (long id = 1; id <= 3; id++) {
            servers.put(id, new QuorumServer(id, freeAddress(), freeAddress()));
        }
        try (ServerSocket occupant = new ServerSocket()) {
            occupant.bind(servers.get(3L).electionAddr.getOne());
            start(servers, 1);
            QuorumPeer unbound = start(servers, 3);
            for (int i = 0; i < 300 && unbound.getZabState() != QuorumPeer.ZabState.BROADCAST; i++) {
                Thread.sleep(100);
            }
            System.out.println("state of the server without an election port: " + unbound.getServerState());
            boolean reproduced = unbound.getServerState().equals("leading");
            System.out.println(reproduced ? "reproduced" : "NOT reproduced");
            System.exit(reproduced ? 0 : 1);
        }
    }

    static QuorumPeer start(Map<Long, QuorumServer> servers, long id) throws Exception {
        File data = new File("server-" + id);
        QuorumPeer peer = new QuorumPeer(
                new HashMap<>(servers), data, data, 3, id, 2_000, 10, 5, 5, ServerCnxnFactory.createFactory(freeAddress(), 10));
        peer.start();
        return peer;
    }

    static InetSocketAddress freeAddress() throws Exception {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return (InetSocketAddress) socket.getLocalSocketAddress();
        }
    }
}
JAVA
echo "ZooKeeper $version"
java -Dzookeeper.admin.enableServer=false -Dzookeeper.electionPortBindRetry=60 -cp 'lib/*' Finding.java
