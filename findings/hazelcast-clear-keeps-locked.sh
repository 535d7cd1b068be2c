#!/usr/bin/env bash
# Hazelcast: IMap.clear() skips locked entries, even if the caller holds the lock.
#
# Expected: clear() waits for other locks, like remove(), or fails. Entries locked by the caller are removed.
# Actual: it returns immediately and skips every locked entry. (evictAll() documents the same behavior.)
# Impact: "lock, clear, refill" keeps stale entries, and a cleared map may not be empty.
set -euo pipefail

version=5.3.8
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>com.hazelcast</groupId><artifactId>hazelcast</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import com.hazelcast.config.Config;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;

public class Finding {
    public static void main(String[] args) {
        IMap<String, String> map = startSingleMember().getMap("map");
        map.put("free", "old");
        map.put("locked", "old");
        map.lock("locked");
        map.clear();
        System.out.println("after clear() by the lock holder: " + map.entrySet());
        boolean reproduced = map.size() == 1 && map.containsKey("locked");

        map.remove("locked");
        System.out.println("after remove() by the same thread: " + map.entrySet());
        reproduced &= map.isEmpty();
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static HazelcastInstance startSingleMember() {
        System.setProperty("hazelcast.logging.type", "none");
        Config config = new Config().setProperty("hazelcast.phone.home.enabled", "false");
        config.getNetworkConfig().getJoin().getAutoDetectionConfig().setEnabled(false);
        config.getNetworkConfig().getInterfaces().setEnabled(true).addInterface("127.0.0.1");
        return Hazelcast.newHazelcastInstance(config);
    }
}
JAVA
echo "Hazelcast $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
