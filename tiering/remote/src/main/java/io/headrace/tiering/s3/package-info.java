/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Stores chunks as objects in S3 or an S3-compatible service; the only package that uses the AWS SDK. Worker threads
 * wait for requests, which the SDK runs on two dedicated event loops that must never be blocked.
 */
@NullMarked
package io.headrace.tiering.s3;

import org.jspecify.annotations.NullMarked;
