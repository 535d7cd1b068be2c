/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.claim;

/** A {@link TokenIssuer} for a claim that several processes share, such as the nodes of a cluster. */
public interface SharedTokenIssuer extends TokenIssuer {

    /** Returns the highest generation that any process has {@linkplain #confirm confirmed}, or 0 if there is none. */
    long confirmedGeneration();

    /** Asks the other processes to renew the claim, and returns the highest generation issued before the request. */
    long requestRenewal();

    /** Sets the handler for {@link #requestRenewal}. It is called on any thread and must not block. Requests can be lost. */
    void onRenewalRequest(Runnable handler);
}
