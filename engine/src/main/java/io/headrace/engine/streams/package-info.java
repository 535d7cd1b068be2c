/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The {@code streams} state machine: scopes, streams, epochs, reader groups and key-value tables, and the workflows
 * that change them. Ticks trigger retention and watermarks. Runs on the partition's event loop and calls
 * {@code segments} partitions only through outputs that are held until the log commits. Commands and replies are in
 * {@code api}, the segment history in {@code epochs}.
 *
 * <p>{@code StreamsMachine} executes commands. The durable state is {@code StreamsState}, which consists of {@code Row}s
 * serialized by {@code RowCodec}.
 *
 * <p><b>Paging.</b> An idle stream is one keyed row and a few index keys ({@code StreamRows}). A command first loads its
 * stream into {@code StreamCache}, and is deferred if that needs the disk. Ticks, workflow steps and recovery cannot be
 * deferred, so streams with unfinished work are <em>resident</em>: they stay in memory and in the snapshot, like scopes, reader
 * groups and tables. A mark stream is stored with its stream, and is created on first use. A snapshot of version 0.3.0
 * contains all streams, and restoring it builds the indexes.
 *
 * <p><b>Workflows.</b> A change that involves segments or other partitions is a {@code Work} item, stored as a row
 * until it completes. Its {@code Workflow} ({@code StreamCreation}, {@code ScaleWorkflow}, {@code StreamUpdate},
 * {@code StreamTruncation}, {@code StreamTermination}, {@code TransactionCommit} and others) defines the {@code Call}s of each
 * step and selects the next step. {@code WorkflowRunner} sends the calls and retries them until they take effect. Callers
 * wait in {@code WaiterRegistry}.
 *
 * <p><b>Combined streams</b> receive a copy of each event in their scope; see {@code CombinedStreamManager} and, for a
 * mirror's target, {@code MirroredScopeHandler}.
 *
 * <p><b>Auto-scaling.</b> The owner of a segment with a scaling policy measures the write rate and reports it every two
 * minutes. {@code ScaleRule} is a pure function that maps the current segments, policy, cold markers, load and time to
 * a decision; {@code ScaleLimits} holds the thresholds. Splits and merges use the same workflow as manual scaling. The
 * HTTP gateway uses the same function to preview the next decision. Decisions that took effect are stored as rows,
 * together with their inputs. A lost report is harmless because the next one replaces it. The exception is an idle
 * segment, which is reported only once: it is therefore marked durably, and a new segment owner reports it again.
 *
 * <p><b>Periodic tasks.</b> {@code CheckScheduler} follows an index of streams by due time. A stream with a retention
 * policy is due once per period while it is written, and otherwise when data expires. Its segments report new writes.
 * Reports can be lost, so it is also checked after 48 periods. {@code EmptyStreamExpiry} uses the same index.
 *
 * <ul>
 *   <li><b>Retention</b> fetches the segment lengths of a stream and stores them as a sample. It truncates at an older
 *       sample, or at the lower bound of the subscriber positions. A subscribed reader group retains data from its
 *       start position onwards. {@code RetentionCutSelector} and {@code LowerBound} are pure functions. Retention also
 *       applies to sealed streams. A stream has at most 32 samples ({@code RetentionSamples}).
 *   <li><b>Watermarks</b> are computed from the timestamps that writers report ({@code WatermarkRule} and
 *       {@code UpperBound}, both pure functions). A watermark is logged with the end offset of the mark stream, then
 *       appended at that offset. The offset also serves as the writer's event number, which deduplicates a retry after
 *       a lost reply. The revision mark of the mark stream then advances to the previous watermark. Mark streams retain
 *       two days of watermarks, up to 64 MiB.
 * </ul>
 *
 * <p><b>History.</b> Truncation empties the segments before the head instead of deleting them. Each keeps its final length
 * and its writers' event numbers, so the ordinary protocol tells any idle client whether it has missed or already written
 * an event. {@code HistoryExpiry} later deletes these segments together with their epochs. Requests for them then fail with
 * {@code OUT_OF_RANGE}: guessing the successors of an unknown segment could make a reader group read events twice.
 *
 * <p><b>Time queries.</b> {@code TimeQueryHandler} converts a timestamp to a stream cut by looking up the write times in the
 * segments that were active at that time.
 *
 * <p><b>Transactions.</b> A status request for a committing transaction waits for up to one second. The protocol has no
 * other way to report the outcome, a commit takes milliseconds, and repeated polling would cost more than the commits.
 * The reply is sent once the outcome, and not just the merges, is durable: otherwise a new owner could report
 * "committing" after "committed".
 *
 * <p><b>Prepared transactions</b> ({@code PreparedTransactionManager}) serve jobs that must commit the events written before
 * a checkpoint, even after a long outage. The transaction owner commits them atomically under a commit number, which
 * the stream records. A job that replays a checkpoint therefore commits it only once, even with different transactions.
 *
 * <p><b>Key-value tables.</b> A key-value table consists of a row and a fixed number of table segments. A recreated
 * table gets new segment numbers, so a client that still has the old table open cannot write to the new one.
 *
 * <p><b>Identity.</b> Every stream and table has an ID ({@code Identities}), which is returned with its configuration
 * and its first segment number. Segment numbers are never reused under a name, so a client recognizes a position in a
 * deleted stream of the same name by its lower segment number.
 *
 * <p><b>Lineage.</b> A restore or rebuild does reuse segment numbers and offsets. It therefore starts a new history in each stream, and
 * records the cut at which it left the previous one ({@code LineageRecorder}). The lineage is returned with the configuration, so mirrors
 * and archives copy it. Clients check their positions against it; the partition does not.
 *
 * <p><b>Mirrored streams</b> replicate a stream from another store ({@code MirroredStreamHandler}). A mirror sends the source's
 * changes as idempotent steps, one at a time. Epochs and segment IDs match the source, so its stream cuts, positions
 * and event pointers are valid on the target. Until the stream is released, only the mirror may change it, and
 * auto-scaling, retention and watermarks are suspended. The segments are released first; the suspended tasks then
 * resume from the copied state.
 *
 * <p><b>Memory.</b> Resident state may use half of the heap, summed over all {@code streams} partitions
 * ({@code HeapQuota}). At 80% of that limit, new resources are rejected. At the limit, existing resources cannot grow
 * either: transactions, scaling and larger configurations are rejected. State that grows without requests yields
 * earlier: truncated history at 70%, and auto-scaling at 95%. Requests that free memory are always accepted,
 * and work in progress is completed. Usage is updated as rows are added and removed, estimated at eight heap bytes per
 * serialized byte ({@code StateSizeEstimator}). Other scopes count only in part, so that one scope cannot block them.
 */
@NullMarked
package io.headrace.engine.streams;

import org.jspecify.annotations.NullMarked;
