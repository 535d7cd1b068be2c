#!/usr/bin/env bash
# Hazelcast: updating an entry removes its TTL.
#
# Expected: replace() and entry processors preserve the TTL from put(key, value, 1, HOURS), like INCR in Redis.
# Actual: each update resets the TTL to the map default, which is unlimited.
# Impact: rate limit counters, sessions and leases updated in place never expire, and the map grows. Entry processors must call
#   ExtendedMapEntry.setValue(value, ttl, unit).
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
import com.hazelcast.map.EntryProcessor;
import com.hazelcast.map.IMap;
import java.util.concurrent.TimeUnit;

public class Finding {
    public static void main(String[] args) {
        IMap<String, Integer> map = startSingleMember().getMap("map");
        map.put("untouched", 1, 1, TimeUnit.HOURS);
        map.put("replaced", 1, 1, TimeUnit.HOURS);
        map.put("processed", 1, 1, TimeUnit.HOURS);
        map.replace("replaced", 1, 2);
        map.executeOnKey("processed", (EntryProcessor<String, Integer, Object>) entry -> entry.setValue(2));

        boolean reproduced = !neverExpires(map, "untouched") & neverExpires(map, "replaced") & neverExpires(map, "processed");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static boolean neverExpires(IMap<String, Integer> map, String key) {
        long millis = map.getEntryView(key).getTtl();
        System.out.println(key + ": TTL " + (millis == Long.MAX_VALUE ? "unlimited" : millis + " ms"));
        return millis == Long.MAX_VALUE;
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
