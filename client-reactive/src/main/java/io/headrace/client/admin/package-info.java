/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
/**
 * The types with which operators and their tools inspect reader groups and transactions, and replay dead letters.
 * Applications that only write and consume do not need them. All types may be used on any thread, and results are
 * delivered as in {@link io.headrace.client}.
 */
@NullMarked
package io.headrace.client.admin;

import org.jspecify.annotations.NullMarked;
