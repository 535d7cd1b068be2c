/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.headrace.testkit.net.FaultProxy;
import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorageContract;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.SeededBytes;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.TestChunkClient;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToIntFunction;
import org.gaul.s3proxy.blobstore.ForwardingBlobStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;

@Tag("long")
final class S3ChunkStorageTest extends ChunkStorageContract {
    private static final int PART = S3MultipartUpload.MIN_PART_BYTES;

    @TempDir
    static Path temporary;

    private static TestS3Server server;

    private final List<AutoCloseable> servers = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        server = TestS3Server.start(temporary.resolve("s3"));
        TestS3Server.properties().forEach(System::setProperty);
    }

    @AfterAll
    static void stop() throws Exception {
        TestS3Server.properties().keySet().forEach(System::clearProperty);
        server.stop();
    }

    @AfterEach
    void closeServers() throws Exception {
        for (AutoCloseable each : servers) {
            each.close();
        }
    }

    @Override
    protected URI address() {
        return server.address("some/prefix");
    }

    @Override
    protected Map<String, String> properties() {
        return TestS3Server.properties();
    }

    @Override
    protected ChunkStorage openSmallStorage() throws IOException {
        return ChunkStorages.open(startStubServer(507, "XMinioStorageFull"), TestChunkClient.LONG_TIMEOUT_OPTIONS);
    }

    @Override
    protected ChunkStorage openUnresponsiveStorage(StorageOptions options) throws IOException {
        FaultProxy silent = FaultProxy.unresponsive();
        servers.add(silent);
        return ChunkStorages.open(TestS3Server.address("http://" + silent.address(), "b", "p"), options);
    }

    /** Starts a stub server that responds with a fixed status and error code, and returns its storage address. */
    private URI startStubServer(int status, String code) throws IOException {
        return startStubServer(request -> status, code);
    }

    /** Starts a stub server that computes the status for each request, and returns its storage address. */
    private URI startStubServer(ToIntFunction<HttpExchange> statuses, String code) throws IOException {
        byte[] body =
                ("<Error><Code>" + code + "</Code><Message>as told</Message></Error>").getBytes(StandardCharsets.UTF_8);
        return TestS3Server.address(
                serve(exchange -> {
                    exchange.getRequestBody().readAllBytes();
                    boolean head = exchange.getRequestMethod().equals("HEAD");
                    exchange.sendResponseHeaders(statuses.applyAsInt(exchange), head ? -1 : body.length);
                    if (!head) {
                        exchange.getResponseBody().write(body);
                    }
                }),
                "b",
                "p");
    }

    /** Starts an HTTP server and returns its endpoint. */
    private String serve(HttpHandler handler) throws IOException {
        HttpServer http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100);
        http.createContext("/", exchange -> {
            try (exchange) {
                handler.handle(exchange);
            }
        });
        http.start();
        servers.add(() -> http.stop(0));
        return "http://127.0.0.1:" + http.getAddress().getPort();
    }

    private static S3Location location(String prefix) {
        URI address = server.address(prefix);
        String endpoint =
                URLDecoder.decode(address.getRawQuery().substring("endpoint=".length()), StandardCharsets.UTF_8);
        return new S3Location(TestS3Server.BUCKET, prefix, URI.create(endpoint), "us-east-1", true);
    }

    @Test
    void detectsChunkReplacedByAnotherIntactChunk() throws IOException {
        TestChunkClient chunks = newClient();
        chunks.put(name("a.rec"), SeededBytes.of(1, 1_000));
        chunks.put(name("b.rec"), SeededBytes.of(2, 1_000));
        chunks.delete(name("a.rec"));
        Files.move(server.object("some/prefix/" + name("b.rec")), server.object("some/prefix/" + name("a.rec")));

        assertFails(Kind.CORRUPT, () -> chunks.read(name("a.rec"), 0, 1_000));
        assertFails(Kind.CORRUPT, () -> chunks.merge(name("c.rec"), List.of(new ChunkSlice(name("a.rec"), 1_000))));
    }

    @Test
    void usesMultipartUploadForLargeChunk() {
        TestChunkClient chunks = newClient();
        byte[] bytes = SeededBytes.of(2, (33 << 20) + 1);
        chunks.put(name("large"), bytes);
        assertThat(chunks.length(name("large"))).isEqualTo(bytes.length);
        assertThat(chunks.read(name("large"), 0, bytes.length)).isEqualTo(bytes);
        assertFails(Kind.ALREADY_EXISTS, () -> chunks.put(name("large"), bytes));
    }

    /**
     * Unlike the test server, AWS returns a checksum for each part and rejects that checksum in the completion request.
     */
    @Test
    void omitsPartChecksumsWhenCompletingUpload() throws IOException {
        AtomicReference<String> lastRequest = new AtomicReference<>("");
        String endpoint = serve(exchange -> {
            lastRequest.set(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            exchange.getResponseHeaders().add("ETag", "tag");
            exchange.getResponseHeaders().add("x-amz-checksum-crc32", "0gLvjQ==");
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody()
                    .write("<Result><UploadId>1</UploadId></Result>".getBytes(StandardCharsets.UTF_8));
        });
        S3Location location = new S3Location("bucket", "p", URI.create(endpoint), "us-east-1", true);
        try (S3Connection connection = S3Connection.open(location, TestChunkClient.LONG_TIMEOUT_OPTIONS)) {
            S3MultipartUpload upload = new S3MultipartUpload(new S3BucketClient(connection.client(), location), "p/a");
            upload.add(Unpooled.wrappedBuffer(new byte[1]));
            upload.complete();
        }
        assertThat(lastRequest.get()).contains("<ETag>tag</ETag>").doesNotContain("Checksum");
    }

    @Test
    void supportsOffsetsAboveTwoGibibytes() throws IOException {
        Path object = server.object("some/prefix/" + name("sparse"));
        Files.createDirectories(object.getParent());
        long boundary = 1L << 31;
        try (FileChannel sparse = FileChannel.open(
                object, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, StandardOpenOption.SPARSE)) {
            for (long offset : new long[] {boundary - 1, boundary + 1}) {
                sparse.write(ByteBuffer.wrap(SeededBytes.of(1, offset, 10)), offset);
            }
        }
        TestChunkClient chunks = newClient();
        assertThat(chunks.length(name("sparse"))).isEqualTo(boundary + 11);
        assertThat(chunks.read(name("sparse"), boundary - 1, 2)).isEqualTo(SeededBytes.of(1, boundary - 1, 2));
        assertThat(chunks.read(name("sparse"), boundary + 1, 10)).isEqualTo(SeededBytes.of(1, boundary + 1, 10));
        assertFails(Kind.INVALID_OFFSET, () -> chunks.read(name("sparse"), boundary + 11, 1));
        Files.delete(object);
    }

    @Test
    void allowsOnlySealAfterUndersizedWrite() {
        TestChunkClient chunks = newClient();
        TestChunkClient.Writer writer = chunks.create(name("a"));
        writer.write(0, SeededBytes.of(1, PART));
        writer.write(PART, SeededBytes.of(1, PART, 10));
        assertFails(Kind.BAD_REQUEST, () -> writer.write(PART + 10, SeededBytes.of(1, PART)));
        assertThat(writer.seal()).isEqualTo(PART + 10);
        assertThat(chunks.read(name("a"), PART - 10, 20)).isEqualTo(SeededBytes.of(1, PART - 10, 20));
    }

    @Test
    void abortsIncompleteUploadsOnDeleteAndClose() throws Exception {
        TestChunkClient chunks = newClient();
        try (S3Connection connection = S3Connection.open(location("some/prefix"), StorageOptions.DEFAULTS)) {
            S3BucketClient requests = new S3BucketClient(connection.client(), location("some/prefix"));
            String key = "some/prefix/" + name("dead");
            new S3MultipartUpload(requests, key).add(Unpooled.wrappedBuffer(SeededBytes.of(1, PART)));
            new S3MultipartUpload(requests, key + "-other").add(Unpooled.wrappedBuffer(SeededBytes.of(1, 10)));
            assertThat(uploads(requests)).containsExactlyInAnyOrder(key, key + "-other");
            chunks.delete(name("dead"));
            assertThat(uploads(requests)).containsExactly(key + "-other");
            chunks.delete(name("dead-other"));

            TestChunkClient.Writer closed = chunks.create(name("closed"));
            closed.write(0, SeededBytes.of(1, PART));
            closed.close();
            chunks.storage().close();
            assertThat(uploads(requests)).isEmpty();
        }
    }

    private List<String> uploads(S3BucketClient requests) throws IOException {
        return requests
                .await(requests.client()
                        .listMultipartUploads(
                                request -> request.bucket(TestS3Server.BUCKET).prefix("some/prefix/" + directory)))
                .uploads()
                .stream()
                .map(MultipartUpload::key)
                .toList();
    }

    /** The AWS SDK retries a request whose response was lost, and the retry fails because the object exists. */
    @Test
    void recognizesOwnObjectOnRetry() throws Exception {
        Set<String> lost = ConcurrentHashMap.newKeySet();
        TestS3Server lossyServer =
                TestS3Server.start(temporary.resolve("forgetful"), store -> new ForwardingBlobStore(store) {
                    @Override
                    public PutObjectResponse putBlob(PutObjectRequest request, InputStream content) {
                        return dropFirstResponse(request.key(), super.putBlob(request, content));
                    }

                    @Override
                    public CompleteMultipartUploadResponse completeMultipartUpload(
                            org.gaul.s3proxy.blobstore.domain.MultipartUpload upload,
                            CompleteMultipartUploadRequest request) {
                        return dropFirstResponse(request.key(), super.completeMultipartUpload(upload, request));
                    }

                    private <T> T dropFirstResponse(String key, T response) {
                        if (lost.add(key)) {
                            throw new UncheckedIOException(new IOException("simulated lost response"));
                        }
                        return response;
                    }
                });
        servers.add(lossyServer::stop);
        TestChunkClient chunks =
                newClient(ChunkStorages.open(lossyServer.address("p"), TestChunkClient.LONG_TIMEOUT_OPTIONS));
        chunks.put(name("put"), SeededBytes.of(1, 100));
        assertThat(chunks.read(name("put"), 0, 100)).isEqualTo(SeededBytes.of(1, 100));
        TestChunkClient.Writer writer = chunks.create(name("written"));
        writer.write(0, SeededBytes.of(1, 10));
        writer.seal();
        assertThat(chunks.read(name("written"), 0, 10)).isEqualTo(SeededBytes.of(1, 10));
        assertThat(lost).anyMatch(key -> key.endsWith("put")).anyMatch(key -> key.endsWith("written"));
        assertFails(Kind.ALREADY_EXISTS, () -> chunks.put(name("put"), SeededBytes.of(2, 100)));
        assertFails(Kind.ALREADY_EXISTS, () -> chunks.put(name("written"), SeededBytes.of(2, 100)));
    }

    @Test
    void rejectsServerWithoutConditionalWrites() throws IOException {
        TestChunkClient chunks =
                newClient(ChunkStorages.open(startStubServer(200, "ignored"), TestChunkClient.LONG_TIMEOUT_OPTIONS));
        assertFails(Kind.BAD_REQUEST, () -> chunks.put(name("a"), SeededBytes.of(1, 1)));
        assertFails(Kind.BAD_REQUEST, () -> chunks.create(name("a")));
    }

    @Test
    void reportsMissingBucketAsUnavailable() {
        URI address = URI.create(address().toString().replace("s3://chunks/", "s3://no-such-bucket/"));
        TestChunkClient chunks = newClient(ChunkStorages.open(address, TestChunkClient.LONG_TIMEOUT_OPTIONS));
        assertFails(Kind.UNAVAILABLE, () -> chunks.length(name("a")));
        assertFails(Kind.UNAVAILABLE, () -> chunks.read(name("a"), 0, 1));
        assertFails(Kind.UNAVAILABLE, () -> chunks.delete(name("a")));
        assertFails(Kind.UNAVAILABLE, () -> chunks.list("", 10));
        assertFails(Kind.UNAVAILABLE, () -> chunks.put(name("a"), SeededBytes.of(1, 1)));
        assertFails(Kind.UNAVAILABLE, () -> chunks.create(name("a")));
    }

    @Test
    void doesNotReportErrorResponsesAsNotFound() throws IOException {
        for (int status : new int[] {400, 403, 500, 503}) {
            TestChunkClient chunks = newClient(
                    ChunkStorages.open(startStubServer(status, "AccessDenied"), TestChunkClient.LONG_TIMEOUT_OPTIONS));
            assertFails(Kind.UNAVAILABLE, () -> chunks.exists(name("a")));
            assertFails(Kind.UNAVAILABLE, () -> chunks.read(name("a"), 0, 1));
            assertFails(Kind.UNAVAILABLE, () -> chunks.delete(name("a")));
        }
        TestChunkClient moved = newClient(
                ChunkStorages.open(startStubServer(301, "PermanentRedirect"), TestChunkClient.LONG_TIMEOUT_OPTIONS));
        assertFails(Kind.BAD_REQUEST, () -> moved.read(name("a"), 0, 1));
    }

    /** Few access policies allow listing multipart uploads. */
    @Test
    void deletesMissingChunkWithoutListUploadsPermission() throws IOException {
        URI address = startStubServer(
                request -> {
                    boolean isListing = request.getRequestMethod().equals("GET");
                    boolean isBucket = !request.getRequestURI().getPath().startsWith("/b/p");
                    return isListing ? 403 : isBucket ? 200 : 404;
                },
                "AccessDenied");
        newClient(ChunkStorages.open(address, TestChunkClient.LONG_TIMEOUT_OPTIONS))
                .delete(name("a"));
    }

    @Test
    void omitsUnrelatedObjectsFromListing() throws IOException {
        TestChunkClient chunks = newClient();
        chunks.put(name("a"), SeededBytes.of(1, 1));
        for (String foreign : List.of("with space", "%zz", ".hidden", "%41")) {
            Path object = server.object("some/prefix/" + directory + "/" + foreign);
            Files.createDirectories(object.getParent());
            Files.write(object, new byte[3]);
        }
        assertThat(chunks.list(directory + "/", 1)).containsExactly(new ChunkInfo(name("a"), 1));
    }
}
