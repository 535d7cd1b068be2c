#!/usr/bin/env bash
# ZooKeeper: a certificate renewed in a Kubernetes secret is not reloaded.
#
# Expected: sslQuorumReloadCertFiles reloads the certificate whenever the content at the configured path changes.
# Actual: ZooKeeper watches that exact file name, but a secret update replaces only the "..data" symlink. Replacing the file
#   itself works immediately.
# Impact: the client port rereads the file per connection, so the renewal appears to work. Quorum peers keep the old certificate,
#   and the first election after it expires fails.
set -euo pipefail

version=3.9.5
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib
rm -f lib/logback-*
mkdir secret
for name in first second third; do
  mkdir secret/$name
  keytool -genkeypair -keyalg EC -dname CN=$name -keystore secret/$name/own.p12 -storepass example 2>/dev/null
done
ln -s first secret/..data
ln -s ..data/own.p12 secret/own.p12
cat >Finding.java <<'JAVA'
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.apache.zookeeper.common.QuorumX509Util;

public class Finding {
    public static void main(String[] args) throws Exception {
        Path secret = Path.of("secret").toAbsolutePath();
        System.setProperty("zookeeper.ssl.quorum.keyStore.location", secret.resolve("own.p12").toString());
        System.setProperty("zookeeper.ssl.quorum.keyStore.password", "example");
        QuorumX509Util tls = new QuorumX509Util();
        tls.enableCertFileReloading();

        Path link = Files.createSymbolicLink(secret.resolve("..data_tmp"), Path.of("second"));
        boolean byLink = isReloaded(tls, link, secret.resolve("..data"));
        System.out.println("reloaded within 15 s after ..data was replaced:   " + byLink);
        boolean byFile = isReloaded(tls, secret.resolve("third/own.p12"), secret.resolve("own.p12"));
        System.out.println("reloaded within 15 s after the file was replaced: " + byFile);

        boolean reproduced = !byLink && byFile;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static boolean isReloaded(QuorumX509Util tls, Path from, Path to) throws Exception {
        Object before = tls.getDefaultSSLContext();
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        for (int tenths = 0; tenths < 150 && tls.getDefaultSSLContext() == before; tenths++) {
            Thread.sleep(100);
        }
        return tls.getDefaultSSLContext() != before;
    }
}
JAVA
echo "ZooKeeper $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java 2> >(grep -v ^SLF4J >&2)
