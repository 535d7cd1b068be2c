#!/usr/bin/env bash
# Hadoop's shaded test cluster disables the epoll transport of the application's own Netty.
#
# Expected: hadoop-client-minicluster relocates its copy of Netty, so it does not affect another version on the class path.
# Actual: it relocates the classes, but keeps the name of the native library. Netty finds two different files with that name and
#   loads neither, in either class path order, even if no Hadoop class is used.
# Impact: tests fall back to NIO, and no longer cover the transport and socket options of production. BookKeeper's warning does
#   not name the conflict; Epoll.unavailabilityCause() does.
#
# Output on Linux:
#   Hadoop 3.5.0, Netty 4.2.22.Final
#   Netty alone:  available
#   Netty first:  Multiple resources found
#   Hadoop first: Multiple resources found
set -euo pipefail

version=3.5.0
netty=4.2.22.Final
architecture=$(uname -m)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency>
      <groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><version>$netty</version>
      <classifier>linux-${architecture/aarch64/aarch_64}</classifier>
    </dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=netty
mvn -q dependency:copy -Dartifact=org.apache.hadoop:hadoop-client-minicluster:$version -DoutputDirectory=hadoop
cat >Finding.java <<'JAVA'
import io.netty.channel.epoll.Epoll;

public class Finding {
    public static void main(String[] args) {
        Throwable cause = Epoll.unavailabilityCause();
        while (cause != null && cause.getCause() != null) {
            cause = cause.getCause();
        }
        System.out.println(cause == null ? "available" : cause.getMessage().replaceFirst(" for '.*", ""));
    }
}
JAVA
alone=$(timeout 60 java -cp 'netty/*' Finding.java)
netty_first=$(timeout 60 java -cp 'netty/*:hadoop/*' Finding.java)
hadoop_first=$(timeout 60 java -cp 'hadoop/*:netty/*' Finding.java)
echo "Hadoop $version, Netty $netty"
echo "Netty alone:  $alone"
echo "Netty first:  $netty_first"
echo "Hadoop first: $hadoop_first"
if [ "$alone" = available ] && [ "$netty_first" = "Multiple resources found" ] && [ "$hadoop_first" = "$netty_first" ]; then
  echo "Reproduced."
else
  echo "NOT reproduced: the behavior has changed."
  exit 1
fi
