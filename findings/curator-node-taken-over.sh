#!/usr/bin/env bash
# Curator: two processes can both claim the same ephemeral node.
#
# Expected: PersistentNode reports a conflict to the second process, as ZooKeeper does.
# Actual: both succeed. The node belongs to the first session but holds the second process's data.
# Impact: two servers with the same name both register, and clients are routed to the wrong one. Use ZooKeeper's create for
#   exclusive claims.
set -euo pipefail

version=5.9.0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.curator</groupId><artifactId>curator-recipes</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.apache.curator</groupId><artifactId>curator-test</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.nodes.PersistentNode;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.data.Stat;

public class Finding {
    public static void main(String[] args) throws Exception {
        TestingServer server = new TestingServer();
        CuratorFramework first = connect(server);
        CuratorFramework second = connect(server);
        boolean firstClaimed = tryClaim(first, "first");
        boolean secondClaimed = tryClaim(second, "second");
        Stat node = new Stat();
        String data = new String(first.getData().storingStatIn(node).forPath("/servers/a"));
        boolean ownedByFirst = node.getEphemeralOwner()
                == first.getZookeeperClient().getZooKeeper().getSessionId();
        System.out.println("first claim succeeded: " + firstClaimed + ", second claim succeeded: " + secondClaimed);
        System.out.println("node owner: " + (ownedByFirst ? "first" : "second") + " client; node data: " + data + " client");

        boolean reproduced = firstClaimed && secondClaimed && ownedByFirst && data.equals("second");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    static CuratorFramework connect(TestingServer server) {
        CuratorFramework client = CuratorFrameworkFactory.newClient(server.getConnectString(), new RetryForever(100));
        client.start();
        return client;
    }

    static boolean tryClaim(CuratorFramework client, String data) throws Exception {
        PersistentNode node = new PersistentNode(client, CreateMode.EPHEMERAL, false, "/servers/a", data.getBytes());
        node.start();
        return node.waitForInitialCreate(10, TimeUnit.SECONDS);
    }
}
JAVA
echo "Curator $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java 2>/dev/null
