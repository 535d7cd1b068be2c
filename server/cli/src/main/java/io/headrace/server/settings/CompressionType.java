/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

/** The values of {@link Settings#COMPRESSION}. */
public enum CompressionType {
    /** New data is compressed with Zstandard. */
    ZSTD,
    /** New data is not compressed. Compressed data stays readable. */
    NONE
}
