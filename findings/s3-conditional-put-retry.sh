#!/usr/bin/env bash
# AWS SDK for Java: a retried conditional put conflicts with its own object.
#
# Expected: putObject with If-None-Match: * either creates the object or reports that another writer did, even after an ambiguous
#   failure.
# Actual: S3 stores the object but returns 500, as its documentation allows. The SDK silently retries, and the caller gets 412
#   PreconditionFailed.
# Impact: leases, fencing and table formats use this request to elect one writer, and here none wins. After a 412, inspect the
#   object, for example an attempt ID in its metadata.
#
# The server below is an S3 stub that stores the first request and responds with 500.
set -euo pipefail

version=2.57.8
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.17</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executors;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

public class Finding {
    static final String EXISTS = "<Error><Code>PreconditionFailed</Code><Message>The object exists</Message></Error>";
    static volatile boolean stored;

    public static void main(String[] args) throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", Finding::put);
        server.setExecutor(Executors.newCachedThreadPool());
        server.start();
        S3Client client = S3Client.builder()
                .endpointOverride(URI.create("http://127.0.0.1:" + server.getAddress().getPort()))
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("key", "secret")))
                .build();

        int status = 200;
        try {
            client.putObject(put -> put.bucket("bucket").key("lease").ifNoneMatch("*"), RequestBody.fromString("mine"));
        } catch (S3Exception e) {
            status = e.statusCode();
        }
        System.out.println("status returned to the only writer: " + status);
        boolean reproduced = stored && status == 412;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static void put(HttpExchange exchange) throws IOException {
        exchange.getRequestBody().readAllBytes();
        boolean exists = stored;
        stored = true;
        int status = exists ? 412 : 500;
        System.out.println("PUT, If-None-Match: " + exchange.getRequestHeaders().getFirst("If-None-Match") + ", "
                + exchange.getRequestHeaders().getFirst("amz-sdk-request") + ": "
                + (exists ? "object exists" : "object stored") + ", status " + status);
        byte[] answer = (exists ? EXISTS : "").getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, answer.length == 0 ? -1 : answer.length);
        exchange.getResponseBody().write(answer);
        exchange.close();
    }
}
JAVA
echo "AWS SDK for Java $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
