/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The key-value table implementation: routes keys to segments, reads and updates entries, and merges key ranges across
 * segments for scans and watches. Runs on the table's event loop. Entries are not cached, so every read goes to the
 * segment store.
 *
 * <p>All attempts of an update carry the same {@link io.headrace.codecs.wire.TableRequest.UpdateId}, so the segment store applies
 * it at most once and repeats its result.
 */
@NullMarked
package io.headrace.client.internal.table;

import org.jspecify.annotations.NullMarked;
