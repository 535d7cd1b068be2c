#!/usr/bin/env bash
# Pravega client: a writer takes 50 seconds to fail over from a dead segment store.
#
# Expected: when a store is unreachable, the writer looks up the segment's new location.
# Actual: it caches the address for 20 seconds and retries with a backoff of up to 20 seconds. The first attempt after expiry
#   refreshes in the background and still uses the old address.
# Impact: stores fail over within a second, but only a "wrong host" response triggers an immediate lookup. On graceful shutdown, a
#   store must send it to all writers, including idle ones, before disconnecting.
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
import io.pravega.client.ClientConfig;
import io.pravega.client.EventStreamClientFactory;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.impl.UTF8StringSerializer;
import io.pravega.controller.stream.api.grpc.v1.Controller.DelegationToken;
import io.pravega.controller.stream.api.grpc.v1.Controller.NodeUri;
import io.pravega.controller.stream.api.grpc.v1.Controller.SegmentId;
import io.pravega.controller.stream.api.grpc.v1.Controller.SegmentRange;
import io.pravega.controller.stream.api.grpc.v1.Controller.SegmentRanges;
import io.pravega.controller.stream.api.grpc.v1.Controller.StreamInfo;
import io.pravega.controller.stream.api.grpc.v1.ControllerServiceGrpc.ControllerServiceImplBase;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

public class Finding {
    public static void main(String[] args) throws Exception {
        ServerSocket next = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Server controller = start(next.getLocalPort());
        URI address = URI.create("tcp://127.0.0.1:" + controller.getPort());
        EventStreamClientFactory client = EventStreamClientFactory.withScope(
                "s", ClientConfig.builder().controllerURI(address).build());
        long begin = System.nanoTime();
        // The call returns when the writer is connected.
        CompletableFuture.runAsync(() -> client.createEventWriter(
                        "a", new UTF8StringSerializer(), EventWriterConfig.builder().build())
                .writeEvent("x"));
        next.setSoTimeout(100_000);
        next.accept();
        long seconds = (System.nanoTime() - begin) / 1_000_000_000;
        System.out.println("the writer connected to the new segment store after " + seconds + " s");

        boolean reproduced = seconds > 30;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    /** A stub controller with one segment. Only the first lookup returns a dead store. */
    static Server start(int next) throws Exception {
        ServerSocket gone = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        gone.close();
        AtomicInteger store = new AtomicInteger(gone.getLocalPort());
        return NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(new ControllerServiceImplBase() {
                    @Override
                    public void getCurrentSegments(StreamInfo stream, StreamObserver<SegmentRanges> answer) {
                        SegmentRange all = SegmentRange.newBuilder()
                                .setSegmentId(SegmentId.newBuilder().setStreamInfo(stream))
                                .setMaxKey(1)
                                .build();
                        reply(answer, SegmentRanges.newBuilder().addSegmentRanges(all).build());
                    }

                    @Override
                    public void getURI(SegmentId segment, StreamObserver<NodeUri> answer) {
                        int port = store.getAndSet(next);
                        reply(answer, NodeUri.newBuilder().setEndpoint("127.0.0.1").setPort(port).build());
                    }

                    @Override
                    public void getDelegationToken(StreamInfo stream, StreamObserver<DelegationToken> answer) {
                        reply(answer, DelegationToken.getDefaultInstance());
                    }
                })
                .build()
                .start();
    }

    static <T> void reply(StreamObserver<T> answer, T value) {
        answer.onNext(value);
        answer.onCompleted();
    }
}
JAVA
echo "Pravega client $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
