/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Measures what each {@linkplain io.headrace.codecs.flow.BudgetOwner owner} uses of a listener, and enforces
 * {@linkplain io.headrace.security.Quota quotas}. An account's quota caps the account together with all subjects of its tickets,
 * and a ticket's quota caps one subject.
 *
 * <ul>
 *   <li><b>Rates</b> delay an owner ({@code RateLimiter}). Transferred bytes become the owner's debt, and the account's rate
 *       repays all debts in equal parts. An owner therefore waits for its own traffic, and can use the whole rate if alone.
 *   <li><b>Connections</b> are rejected ({@code AccountUsage}). They cannot be taken back, so some always remain free for
 *       other subjects and for the issuer.
 *   <li><b>Streams</b> are rejected ({@code StreamQuota}), also those that appends create ({@code AppendStreamCreator}).
 * </ul>
 *
 * <p>A proxy sends the requests of many owners over one connection, so HTTP is charged by request ({@code HttpUsageTracker}).
 * {@code OwnerMonitor} combines the listeners and their byte budgets to name the largest owners of a node.
 * Periodic work visits only owners with recent traffic. Classes are thread-safe.
 */
@NullMarked
package io.headrace.verticles.quota;

import org.jspecify.annotations.NullMarked;
