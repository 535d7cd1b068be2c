#!/usr/bin/env bash
# BookKeeper: a comma-separated ZooKeeper list is cut to its first server and loses its path.
#
# Expected: metadataServiceUri accepts commas, like a ZooKeeper connect string, or rejects them if it requires the semicolons used
#   in its examples.
# Actual: the value is truncated at the first comma, leaving a valid URI with one server and no path.
# Impact: the first server becomes a single point of failure, and clusters configured with separate paths share one.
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
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib
echo '<Configuration><Loggers><Root level="off"/></Loggers></Configuration>' >log4j2.xml
cat >Finding.java <<'JAVA'
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.meta.zk.ZKMetadataDriverBase;

public class Finding {
    public static void main(String[] args) throws Exception {
        String uri = "zk+hierarchical://one:2181,two:2181,three:2181/my-cluster";
        ClientConfiguration configuration = new ClientConfiguration();
        configuration.setMetadataServiceUri(uri);
        String used = configuration.getMetadataServiceUri();
        String path = ZKMetadataDriverBase.resolveZkLedgersRootPath(configuration);
        System.out.println("configured URI: " + uri);
        System.out.println("effective URI:  " + used + ", path '" + path + "'");
        boolean reproduced = used.equals("zk+hierarchical://one:2181") && path.isEmpty();
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }
}
JAVA
echo "BookKeeper $version"
timeout 120 java -Dlog4j2.configurationFile=log4j2.xml -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
