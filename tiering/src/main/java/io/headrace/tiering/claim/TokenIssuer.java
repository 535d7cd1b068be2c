/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.claim;

/**
 * Records the tokens of a {@link StorageClaim} in the same place as the metadata that refers to the storage, so that restoring an older
 * copy of the metadata also forgets the newer tokens. Methods block, and throw {@link io.headrace.tiering.StorageException} on failure.
 */
public interface TokenIssuer {

    /** Identifies the owner; the same in every copy of the metadata. */
    String owner();

    /** Whether several processes hold the claim together, as the nodes of a cluster do. */
    boolean isShared();

    /** Whether this copy of the metadata has issued the token. */
    boolean hasIssued(ClaimToken token);

    /** Durably records a token that is newer than all earlier ones. */
    ClaimToken issue();

    /** Forgets the tokens before one that has reached the storage. */
    default void retireBefore(ClaimToken token) {}

    /** The error message, with a remedy, for a token that this copy has not issued. */
    String describeConflict(ClaimToken token);
}
