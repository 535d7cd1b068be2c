#!/usr/bin/env bash
# Pravega client: pravegas:// discovers controllers in plaintext.
#
# Expected: pravegas:// is pravega:// over TLS.
# Actual: the client requests the controller list in plaintext on the given port. A TLS controller closes the connection, and the
#   client retries for minutes. Only tls:// works, and it has no discovery.
# Impact: clients of a TLS cluster cannot fail over to another controller.
set -euo pipefail

version=0.13.0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.pravega</groupId><artifactId>pravega-client</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

keytool -genkeypair -alias server -keyalg RSA -dname CN=localhost -ext san=dns:localhost -storetype PKCS12 -keystore server.p12 \
  -storepass changeit 2>/dev/null
keytool -exportcert -rfc -alias server -keystore server.p12 -storepass changeit -file server.pem 2>/dev/null

cat >Finding.java <<'JAVA'
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.stub.StreamObserver;
import io.pravega.client.ClientConfig;
import io.pravega.client.admin.StreamManager;
import io.pravega.controller.stream.api.grpc.v1.Controller.CreateScopeStatus;
import io.pravega.controller.stream.api.grpc.v1.Controller.NodeUri;
import io.pravega.controller.stream.api.grpc.v1.Controller.ScopeInfo;
import io.pravega.controller.stream.api.grpc.v1.Controller.ServerRequest;
import io.pravega.controller.stream.api.grpc.v1.Controller.ServerResponse;
import io.pravega.controller.stream.api.grpc.v1.ControllerServiceGrpc.ControllerServiceImplBase;
import java.io.FileInputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.security.KeyStore;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.KeyManagerFactory;

public class Finding {
    static volatile int port;

    public static void main(String[] args) throws Exception {
        Server controller = start();
        port = controller.getPort();
        String address = "localhost:" + port;
        boolean direct = receivesResponse("tls://" + address);
        boolean discovered = receivesResponse("pravegas://" + address);
        System.out.println("tls://: " + (direct ? "response received" : "no response within 20 s"));
        System.out.println("pravegas://: " + (discovered ? "response received" : "no response within 20 s"));

        boolean reproduced = direct && !discovered;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    static boolean receivesResponse(String controllers) throws Exception {
        ClientConfig config =
                ClientConfig.builder().controllerURI(URI.create(controllers)).trustStore("server.pem").build();
        try {
            return CompletableFuture.supplyAsync(() -> StreamManager.create(config).createScope("s"))
                    .get(20, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            return false;
        }
    }

    /** A stub TLS controller that supports only discovery and scope creation. */
    static Server start() throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(new FileInputStream("server.p12"), "changeit".toCharArray());
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, "changeit".toCharArray());
        return NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .sslContext(GrpcSslContexts.configure(SslContextBuilder.forServer(keys)).build())
                .addService(new ControllerServiceImplBase() {
                    @Override
                    public void getControllerServerList(ServerRequest request, StreamObserver<ServerResponse> answer) {
                        answer.onNext(ServerResponse.newBuilder()
                                .addNodeURI(NodeUri.newBuilder().setEndpoint("localhost").setPort(port))
                                .build());
                        answer.onCompleted();
                    }

                    @Override
                    public void createScope(ScopeInfo scope, StreamObserver<CreateScopeStatus> answer) {
                        answer.onNext(CreateScopeStatus.newBuilder()
                                .setStatus(CreateScopeStatus.Status.SUCCESS)
                                .build());
                        answer.onCompleted();
                    }
                })
                .build()
                .start();
    }
}
JAVA
echo "Pravega client $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
