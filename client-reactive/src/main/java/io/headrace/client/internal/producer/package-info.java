/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Idempotent writes: each sequence number is stored once, even if another writer resends it. An
 * {@link io.headrace.client.internal.producer.IdempotentProducer} and its components are confined to one event loop. An
 * event must not be sent until the last stored sequence number is known, or while it could be stored without an earlier
 * event.
 */
@NullMarked
package io.headrace.client.internal.producer;

import org.jspecify.annotations.NullMarked;
