/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The reader group implementation. All members share a {@link io.headrace.client.internal.group.GroupState}, which is
 * modified only by {@link io.headrace.client.internal.group.GroupRecord}s. Both are immutable and match the Pravega
 * client. A {@link io.headrace.client.internal.group.GroupMember} coordinates one reader, and accesses the state
 * through its {@link io.headrace.client.internal.group.GroupMembership} until the membership ends. A
 * {@link io.headrace.client.internal.group.GroupSubscription} delivers events to the subscriber. All of these run on
 * one event loop and use its timers.
 */
@NullMarked
package io.headrace.client.internal.group;

import org.jspecify.annotations.NullMarked;
