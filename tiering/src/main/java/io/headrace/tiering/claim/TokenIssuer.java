/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.claim;

/**
 * Records {@link StorageClaim} tokens alongside the metadata that refers to the storage, so that restoring older
 * metadata also discards newer tokens. Methods block and throw {@link io.headrace.tiering.StorageException} on failure.
 */
public interface TokenIssuer {

    /** Returns the owner ID, which is the same in every copy of the metadata. */
    String owner();

    /** Returns whether several processes, such as cluster nodes, share the claim. */
    boolean isShared();

    /** Returns whether this copy of the metadata issued the token. */
    boolean hasIssued(ClaimToken token);

    /** Durably records a token that is newer than all earlier ones. */
    ClaimToken issue();

    /** Discards tokens older than the given token, which has been written to the storage. */
    default void retireBefore(ClaimToken token) {}

    /** Returns the error message, including a remedy, for a token that this copy did not issue. */
    String describeConflict(ClaimToken token);
}
