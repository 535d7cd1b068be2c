/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import java.util.List;
import java.util.Optional;

/**
 * The state of a running bookie, as the bookie itself sees it.
 *
 * @param problems the reasons why the bookie is not ready; empty if it is
 * @param syncMillis the latency of the disk
 * @param unverifiedLedgers the number of ledgers that have not been verified since startup
 * @param isVerifying whether the verification of some of them has no result yet
 * @param addedEntries the number of entries stored since startup
 * @param addedBytes their total size
 */
public record BookieReport(
        String id,
        Optional<String> zone,
        List<String> problems,
        long syncMillis,
        int unverifiedLedgers,
        boolean isVerifying,
        long addedEntries,
        long addedBytes) {}
