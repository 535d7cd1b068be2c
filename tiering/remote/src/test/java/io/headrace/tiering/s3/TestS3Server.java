/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.blobstore.BlobStore;
import org.gaul.s3proxy.nio2blob.FilesystemNio2BlobStore;
import software.amazon.awssdk.services.s3.model.CreateBucketRequest;

/** An in-process S3 server on 127.0.0.1 that stores objects in a directory and verifies request signatures. */
public final class TestS3Server {
    static final String BUCKET = "chunks";
    private static final String ACCESS_KEY = "test-access-key";
    private static final String SECRET_KEY = "test-secret-key";

    private final S3Proxy server;
    private final Path directory;

    private TestS3Server(S3Proxy server, Path directory) {
        this.server = server;
        this.directory = directory;
    }

    public static TestS3Server start(Path directory) throws Exception {
        return start(directory, store -> store);
    }

    /** @param decorator decorates the server's blob store */
    static TestS3Server start(Path directory, UnaryOperator<BlobStore> decorator) throws Exception {
        Files.createDirectories(directory);
        FilesystemNio2BlobStore store = new FilesystemNio2BlobStore(directory.toString());
        store.createContainer(CreateBucketRequest.builder().bucket(BUCKET).build());
        S3Proxy server = S3Proxy.builder()
                .blobStore(decorator.apply(store))
                .awsAuthentication(AuthenticationType.AWS_V4, ACCESS_KEY, SECRET_KEY)
                .endpoint(URI.create("http://127.0.0.1:0"))
                .build();
        server.start();
        return new TestS3Server(server, directory);
    }

    public URI address(String prefix) {
        return address("http://127.0.0.1:" + server.getPort(), BUCKET, prefix);
    }

    static URI address(String endpoint, String bucket, String prefix) {
        return URI.create(
                "s3://" + bucket + "/" + prefix + "?endpoint=" + URLEncoder.encode(endpoint, StandardCharsets.UTF_8));
    }

    /** Returns the file that stores an object. */
    Path object(String key) {
        return directory.resolve(BUCKET).resolve(key);
    }

    /** Returns the system properties that supply credentials to the AWS SDK. */
    public static Map<String, String> properties() {
        return Map.of("aws.accessKeyId", ACCESS_KEY, "aws.secretAccessKey", SECRET_KEY);
    }

    public void stop() throws Exception {
        server.stop();
    }
}
