#!/usr/bin/env bash
# Pravega client: a two-second controller outage delays calls by eleven seconds.
#
# Expected: calls are retried about once per second and succeed soon after the controller returns.
# Actual: the backoff grows tenfold (0.1 s, 1 s, 10 s), so the call arrives nine seconds after the controller returns.
# Impact: a 1.2 s restart looks like an 11 s outage. To avoid this, a server must accept connections before it is ready, so calls
#   wait instead of failing.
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

cat >Finding.java <<'JAVA'
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.pravega.client.admin.StreamManager;
import io.pravega.controller.stream.api.grpc.v1.Controller.CreateScopeStatus;
import io.pravega.controller.stream.api.grpc.v1.Controller.ScopeInfo;
import io.pravega.controller.stream.api.grpc.v1.ControllerServiceGrpc.ControllerServiceImplBase;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

public class Finding {
    public static void main(String[] args) throws Exception {
        Server controller = start(0);
        int port = controller.getPort();
        URI address = URI.create("tcp://127.0.0.1:" + port);
        try (StreamManager warmUp = StreamManager.create(address)) {
            warmUp.createScope("before");
        }
        controller.shutdownNow().awaitTermination();

        StreamManager client = StreamManager.create(address);
        long outageStart = System.nanoTime();
        CompletableFuture<Boolean> call = CompletableFuture.supplyAsync(() -> client.createScope("meanwhile"));
        TimeUnit.SECONDS.sleep(2);
        start(port);
        System.out.printf("controller restarted after %.1f s%n", secondsSince(outageStart));
        call.get(60, TimeUnit.SECONDS);
        double callSeconds = secondsSince(outageStart);
        System.out.printf("call completed after %.1f s%n", callSeconds);

        boolean reproduced = callSeconds > 10;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static double secondsSince(long start) {
        return (System.nanoTime() - start) / 1e9;
    }

    /** A stub controller that supports only scope creation. */
    static Server start(int port) throws Exception {
        return NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
                .addService(new ControllerServiceImplBase() {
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
