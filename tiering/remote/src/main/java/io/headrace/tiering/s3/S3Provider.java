/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorageProvider;
import io.headrace.tiering.StorageAddress;
import io.headrace.tiering.StorageOptions;
import java.net.URI;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Opens an S3 bucket as a storage:
 *
 * <pre>
 * s3://bucket[/prefix][?region=eu-west-1][&amp;endpoint=http://127.0.0.1:9000][&amp;path-style=true]
 *     endpoint: URL of an S3-compatible server; path-style: defaults to true if an endpoint is set
 * </pre>
 */
public final class S3Provider implements ChunkStorageProvider {
    private static final String REGION = "region";
    private static final String ENDPOINT = "endpoint";
    private static final String PATH_STYLE = "path-style";

    @Override
    public String scheme() {
        return "s3";
    }

    @Override
    public ChunkStorage open(URI address, StorageOptions options) {
        return S3ChunkStorage.open(parseLocation(address), options);
    }

    private static S3Location parseLocation(URI address) {
        Map<String, String> parameters = StorageAddress.parameters(address, Set.of(REGION, ENDPOINT, PATH_STYLE));
        String bucket = address.getAuthority();
        if (bucket == null) {
            throw StorageAddress.invalid(address, "specify a bucket, as in s3://bucket/prefix");
        }
        String path = address.getPath() == null ? "" : address.getPath();
        String prefix = path.replaceAll("^/+|/+$", "");
        URI endpoint = parseEndpoint(address, parameters.get(ENDPOINT));
        String region = parameters.get(REGION);
        boolean pathStyle = parsePathStyle(address, parameters.get(PATH_STYLE), endpoint != null);
        // S3-compatible servers ignore the region, but request signing requires one.
        return new S3Location(
                bucket, prefix, endpoint, region == null && endpoint != null ? "us-east-1" : region, pathStyle);
    }

    private static @Nullable URI parseEndpoint(URI address, @Nullable String endpoint) {
        if (endpoint == null) {
            return null;
        }
        String reason = "endpoint must have the form http://host:port or https://host:port";
        try {
            URI parsed = URI.create(endpoint);
            if (parsed.getHost() != null && ("http".equals(parsed.getScheme()) || "https".equals(parsed.getScheme()))) {
                return parsed;
            }
        } catch (IllegalArgumentException e) {
            throw StorageAddress.invalid(address, reason + ": " + e.getMessage());
        }
        throw StorageAddress.invalid(address, reason);
    }

    private static boolean parsePathStyle(URI address, @Nullable String value, boolean defaultValue) {
        if (value == null) {
            return defaultValue;
        }
        if (!value.equals("true") && !value.equals("false")) {
            throw StorageAddress.invalid(address, PATH_STYLE + " must be true or false, got " + value);
        }
        return value.equals("true");
    }
}
