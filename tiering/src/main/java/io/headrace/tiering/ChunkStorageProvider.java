/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import java.net.URI;

/**
 * Service provider interface for a storage backend. {@link ChunkStorages} discovers providers on the class path with
 * {@link java.util.ServiceLoader}.
 */
public interface ChunkStorageProvider {
    /** Returns the supported URI scheme, in lower case. */
    String scheme();

    /**
     * Opens a storage. May block.
     *
     * @param address a URI whose scheme is {@link #scheme()}
     * @throws StorageException BAD_REQUEST if the address is invalid
     */
    ChunkStorage open(URI address, StorageOptions options);
}
