/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * The bucket, key prefix and connection settings of an S3 storage.
 *
 * @param prefix the key prefix, without leading or trailing {@code /}; may be empty
 * @param endpoint the endpoint of an S3-compatible server, or null for AWS
 * @param region the region, or null to resolve it from the environment
 * @param pathStyle whether requests specify the bucket in the path instead of the host name
 */
record S3Location(
        String bucket,
        String prefix,
        @Nullable URI endpoint,
        @Nullable String region,
        boolean pathStyle) {

    /** Returns the object key for a chunk path or path prefix. */
    String key(String path) {
        return prefix.isEmpty() ? path : prefix + "/" + path;
    }

    /** The inverse of {@link #key}. Returns null if the key is outside this location. */
    @Nullable
    String path(String key) {
        String start = key("");
        return key.startsWith(start) ? key.substring(start.length()) : null;
    }

    @Override
    public String toString() {
        return "s3://" + bucket + "/" + prefix + (endpoint == null ? "" : " at " + endpoint);
    }
}
