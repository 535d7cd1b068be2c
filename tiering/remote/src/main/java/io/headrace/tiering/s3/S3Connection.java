/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.StorageOptions;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.http.nio.netty.SdkEventLoopGroup;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.S3AsyncClientBuilder;

/**
 * An S3 client and its event loops. The loops are managed separately, because the client would take two seconds to shut
 * them down.
 */
final class S3Connection implements AutoCloseable {
    private static final int EVENT_LOOPS = 2;
    private static final int MAX_CONNECTIONS = 64;
    private static final long MAX_BODY_BYTES = 32 << 20;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final long QUIET_MILLIS = 100;
    private static final long CLOSE_TIMEOUT_MILLIS = 2_000;

    private final EventLoopGroup loops;
    private final S3AsyncClient client;

    private S3Connection(EventLoopGroup loops, S3AsyncClient client) {
        this.loops = loops;
        this.client = client;
    }

    /** Creates a client for a location. Each call, including retries, is bounded by the storage's deadline. */
    static S3Connection open(S3Location location, StorageOptions options) {
        Region region = resolveRegion(location);
        SdkEventLoopGroup loops = SdkEventLoopGroup.builder()
                .numberOfThreads(EVENT_LOOPS)
                .threadFactory(new DefaultThreadFactory("tiering-s3", true))
                .build();
        try {
            return new S3Connection(loops.eventLoopGroup(), client(location, region, options, loops));
        } catch (SdkClientException | IllegalArgumentException e) {
            var unused = loops.eventLoopGroup().shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw new StorageException(
                    Kind.BAD_REQUEST,
                    "cannot open " + location + " in region " + region + " (" + e.getMessage()
                            + "); check ?region=NAME in the address, or AWS_REGION",
                    e);
        }
    }

    private static Region resolveRegion(S3Location location) {
        try {
            return location.region() == null
                    ? new DefaultAwsRegionProviderChain().getRegion()
                    : Region.of(location.region());
        } catch (SdkClientException | IllegalArgumentException e) {
            // Omit the SDK's lengthy message, which lists every region provider that it tried.
            throw new StorageException(
                    Kind.BAD_REQUEST,
                    "cannot determine the region for " + location
                            + "; add ?region=NAME to the address, or set AWS_REGION",
                    e);
        }
    }

    private static S3AsyncClient client(
            S3Location location, Region region, StorageOptions options, SdkEventLoopGroup loops) {
        Duration deadline = Duration.ofMillis(options.deadlineMillis(MAX_BODY_BYTES));
        S3AsyncClientBuilder builder = S3AsyncClient.builder()
                .httpClientBuilder(NettyNioAsyncHttpClient.builder()
                        .eventLoopGroup(loops)
                        .maxConcurrency(MAX_CONNECTIONS)
                        .connectionTimeout(CONNECT_TIMEOUT))
                .overrideConfiguration(configuration -> configuration.apiCallTimeout(deadline))
                .region(region)
                .forcePathStyle(location.pathStyle());
        if (location.endpoint() != null) {
            builder.endpointOverride(location.endpoint());
        }
        return builder.build();
    }

    S3AsyncClient client() {
        return client;
    }

    @Override
    public void close() {
        client.close();
        loops.shutdownGracefully(QUIET_MILLIS, CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .awaitUninterruptibly(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }
}
