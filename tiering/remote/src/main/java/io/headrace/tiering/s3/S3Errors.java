/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import java.io.IOException;
import java.util.Set;

/** Translates S3 request failures into storage exceptions. */
final class S3Errors {
    private static final int REDIRECT = 301;
    private static final int INSUFFICIENT_STORAGE = 507;

    /** Out-of-space error codes of S3-compatible servers. Amazon S3 itself never fills up. */
    private static final Set<String> STORAGE_FULL_CODES =
            Set.of("XMinioStorageFull", "XMinioAdminBucketQuotaExceeded", "QuotaExceeded", "InsufficientStorage");

    private S3Errors() {}

    static StorageException translate(String operation, IOException e, S3Location location) {
        return e instanceof S3RequestException failure
                ? translate(operation, failure, location)
                : unavailable(operation, e, location);
    }

    private static StorageException translate(String operation, S3RequestException e, S3Location location) {
        if (e.status() == INSUFFICIENT_STORAGE || STORAGE_FULL_CODES.contains(e.code())) {
            return new StorageException(
                    Kind.FULL,
                    operation + " failed: no space left in " + location + " (" + e.getMessage()
                            + "); raise the quota or reduce stream retention",
                    e);
        }
        if (e.code().equals("NoSuchBucket")) {
            return bucketNotFound(operation, location, e);
        }
        if (e.status() == REDIRECT || e.code().equals("AuthorizationHeaderMalformed")) {
            return new StorageException(
                    Kind.BAD_REQUEST,
                    operation + " failed: the bucket is in another region (" + e.getMessage()
                            + "); add ?region=NAME to the" + " address",
                    e);
        }
        if (e.status() == S3RequestException.NOT_IMPLEMENTED) {
            return new StorageException(
                    Kind.BAD_REQUEST,
                    operation + " is not supported by " + location + " (" + e.getMessage() + "); use another server",
                    e);
        }
        if (e.status() == S3RequestException.FORBIDDEN) {
            return new StorageException(
                    Kind.UNAVAILABLE,
                    operation + " failed: access denied (" + e.getMessage()
                            + "); check the credentials, their permissions and the system clock",
                    e);
        }
        String message = e.getMessage();
        if (e.status() == 0 && message != null && message.contains("checksum")) {
            return new StorageException(
                    Kind.CORRUPT,
                    operation + " failed: checksum mismatch (" + message + "); do not delete any objects",
                    e);
        }
        return unavailable(operation, e, location);
    }

    static StorageException bucketNotFound(String operation, S3Location location, IOException e) {
        return new StorageException(
                Kind.UNAVAILABLE,
                operation + " failed: bucket " + location.bucket() + " does not exist (" + location
                        + "); create the bucket or correct the address",
                e);
    }

    private static StorageException unavailable(String operation, IOException e, S3Location location) {
        return new StorageException(
                Kind.UNAVAILABLE,
                operation + " failed (" + e.getMessage() + ") and the outcome is unknown; check " + location
                        + " and retry",
                e);
    }
}
