/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Table segments: sorted key-value maps with versioned entries. Runs on the event loop of the owning {@code segments}
 * partition and must never retain frame or command buffers.
 *
 * <p>{@link io.headrace.engine.tables.Table} holds a table's state and is the entry point: it executes
 * {@link io.headrace.engine.tables.TableCommand}s and applies {@link io.headrace.engine.tables.TableRecord}s. Entries
 * are stored in {@link io.headrace.engine.state.KeyedState}. The segment lifecycle of a table (create, seal, delete) is
 * handled in {@code engine.segments}.
 *
 * <p><b>Updates.</b> A command checks its conditions and logs the outcome, including each key's new and previous
 * version. {@code apply} therefore needs no reads, and entries need not be in memory. A version is the position that
 * the entry would have in a per-table log, so it increases with every change. Gaps that follow the clock
 * keep it from being reused after a restore or rebuild.
 *
 * <p><b>Retries.</b> Headrace's clients give each update an {@link io.headrace.codecs.wire.TableRequest.UpdateId}: a random
 * writer ID and a sequence number. A writer has one update in flight per segment, so a client uses as many writers as it has
 * concurrent updates. The batch of an update also sets two ephemeral attributes of the segment: the writer's sequence number, and
 * the result, which is the first version or the failed condition ({@code TableUpdateReceipt}). A request with the same number
 * gets that result again, and one with a lower number is rejected. Failed conditions and removals of absent keys are recorded
 * too, so that a delayed first attempt cannot take effect after its retry was answered.
 *
 * <p>The attributes are durable, expire with their writer, and need no new stored format. Only a client that knows the writer ID
 * can affect them. Pravega and version 0.4.0 ignore the ID, so a client trusts the failed condition of a retry only if the
 * controller has reported that every node records results.
 *
 * <p><b>Gets.</b> A stale owner could return an outdated value, so every reply about specific keys, whether a value or
 * a failed condition, is confirmed through the log. This makes updates and gets linearizable.
 *
 * <p><b>Pages.</b> To keep turns short, iteration returns bounded pages regardless of the requested size. Pages are not
 * confirmed, because iteration is not a point-in-time view anyway. If many entries have been removed, filling a page
 * may take several turns, because an empty page signals the end.
 *
 * <p><b>Watches.</b> A watcher notes the table's length, lists the entries, and then reads the keys that have changed
 * since that length, each with its <i>current</i> entry. The keys come from the bounded
 * {@link io.headrace.engine.tables.RecentChangeIndex}; a watcher whose position is no longer in it starts again. All
 * progress is in the {@link io.headrace.codecs.wire.TableWatchCursor}, so a slow watcher holds nothing on the server.
 * The durable version index is unsuitable: it has no removals, and a busy key keeps moving ahead of a slow reader.
 */
@NullMarked
package io.headrace.engine.tables;

import org.jspecify.annotations.NullMarked;
