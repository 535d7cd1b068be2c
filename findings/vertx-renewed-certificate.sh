#!/usr/bin/env bash
# Vert.x: updating TLS options keeps the old certificate if only the file changed.
#
# Expected: updateSSLOptions() reloads the key store.
# Actual: the options compare equal, so it yields false and does nothing unless forced by a second argument.
# Impact: the renewal appears to succeed until the old certificate expires.
set -euo pipefail

version=5.0.7
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

for name in old new; do
  keytool -genkeypair -alias server -keyalg RSA -dname "CN=$name" -storetype PKCS12 -keystore "$name.p12" -storepass changeit 2>/dev/null
done

cat >Finding.java <<'JAVA'
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.PfxOptions;
import io.vertx.core.net.ServerSSLOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;

public class Finding {
    public static void main(String[] args) throws Exception {
        Vertx vertx = Vertx.vertx();
        installKeyStore("old.p12");
        NetServer server = vertx.createNetServer(new NetServerOptions()
                        .setHost("127.0.0.1")
                        .setPort(0)
                        .setSsl(true)
                        .setKeyCertOptions(options().getKeyCertOptions()))
                .connectHandler(socket -> {});
        server.listen().await();
        NetClient client = vertx.createNetClient(new NetClientOptions()
                .setSsl(true)
                .setTrustAll(true)
                .setHostnameVerificationAlgorithm(""));
        System.out.println("initial certificate: " + certificate(client, server));
        installKeyStore("new.p12");
        boolean updated = server.updateSSLOptions(options()).await();
        String after = certificate(client, server);
        System.out.println("after an update (returned " + updated + "): " + after);
        boolean forced = server.updateSSLOptions(options(), true).await();
        String last = certificate(client, server);
        System.out.println("after a forced update (returned " + forced + "): " + last);

        boolean reproduced = !updated && after.equals("CN=old") && last.equals("CN=new");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    static void installKeyStore(String file) throws Exception {
        Files.copy(Path.of(file), Path.of("server.p12"), StandardCopyOption.REPLACE_EXISTING);
    }

    static ServerSSLOptions options() {
        return new ServerSSLOptions().setKeyCertOptions(new PfxOptions().setPath("server.p12").setPassword("changeit"));
    }

    static String certificate(NetClient client, NetServer server) throws Exception {
        NetSocket socket = client.connect(server.actualPort(), "127.0.0.1").await();
        String name = ((X509Certificate) socket.peerCertificates().get(0)).getSubjectX500Principal().getName();
        socket.close();
        return name;
    }
}
JAVA
echo "Vert.x $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
