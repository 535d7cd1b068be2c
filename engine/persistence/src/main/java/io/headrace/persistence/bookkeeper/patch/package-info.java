/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Changes to BookKeeper's behavior that depend on its implementation. Review them when upgrading BookKeeper. Only
 * {@code BookKeeperInternals} uses private members.
 *
 * <ul>
 *   <li>{@code BookieIdentityCheck} keeps one bookie from acknowledging entries for another.
 *   <li>{@code AddRequestEncoder} and {@code AddRequestDecoder} avoid copies of large entries. {@code benchmarks/CLUSTER.md} has
 *       their effect.
 *   <li>{@code BookieWriteInterceptor} observes writes, and fails those to quarantined bookies.
 *   <li>{@code BookieDisconnector} closes the connections to unregistered bookies.
 *   <li>{@code BookieMetadataDriver} and {@code AddressLookupDriver} use Headrace's ZooKeeper clients.
 *   <li>{@code AddressLookupDriver} also reloads evicted addresses.
 * </ul>
 *
 * <p>{@code BookieAddressLookupTest} checks that the last takes effect in a real client, {@code BookieMemberTest} the bookie's driver,
 * and {@code BookKeeperPatchTest} the others.
 */
@NullMarked
package io.headrace.persistence.bookkeeper.patch;

import org.jspecify.annotations.NullMarked;
