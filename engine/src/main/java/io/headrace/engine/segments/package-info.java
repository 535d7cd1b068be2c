/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The {@code segments} state machine, which manages append-only byte sequences and their attributes. It runs on the
 * partition's event loop and must never retain a buffer longer than a reply requires.
 *
 * <p>{@link io.headrace.engine.segments.SegmentsMachine} executes commands, delegating to {@code SegmentAppendHandler},
 * {@code SegmentReadHandler} and {@code SegmentMergeHandler}. {@code SegmentsState} holds the durable state.
 * {@code BindingRegistry}, {@code SegmentLoadTracker} and {@code tier.TieringManager} hold volatile state, which is
 * reset when the owner changes. The durable formats are {@code DataRecord}, {@code SegmentRecord},
 * {@code SegmentsSnapshotFormat}, {@code SegmentRows} and {@code SegmentFormat}.
 *
 * <p><b>Data location.</b> Appended bytes stay where they were logged. A segment is a sorted list of pieces
 * ({@code ExtentList}), each either an extent in the log or a range of a chunk in long-term storage. A merge transfers
 * pieces, a truncation drops leading pieces, and a read iterates over them regardless of location. With two lists, or a
 * single flushed offset, merging a transaction that is already in a chunk would require flushing it again. All pieces
 * in a chunk belong to one segment, so the chunk is deleted when that segment drops the last of them.
 *
 * <p>A very small chunk can be <em>inline</em>: a row in {@code InlineDataStore} instead of a file.
 *
 * <p><b>Segment cache.</b> A segment is stored as a row. While in use it is also cached as an object, which may be
 * newer than the row ({@code SegmentCache}). The object is pinned while the segment has a bound writer, a waiting read,
 * data awaiting a flush, or an uncommitted change. Across all partitions, idle objects may use an eighth of the heap
 * and are evicted in LRU order, or after a few minutes without use.
 * Objects pinned by connections may use a quarter; beyond that, new writers are rejected.
 * An append therefore never loads a row. Code that keeps a segment object beyond the current turn must pin it to
 * prevent eviction.
 *
 * <p><b>Pieces and attributes.</b> A segment object holds all of its pieces. The segment row holds up to a few hundred;
 * the rest are stored in pages, which are rows of 128 pieces each ({@code PieceRows}), so that a turn reads or writes
 * only a few pages. Above a few dozen attributes, each attribute is stored in a separate row. The attributes of bound
 * writers stay in memory, because an append waiting for its writer's event number could be overtaken by the next
 * append. {@code AttributeCleaner} removes the rows of writers that are long gone.
 *
 * <p><b>Mirrored segments</b> accept only the mirror's writers until they are released. This is checked on writer setup
 * and on merge; appends already require a bound writer. The source may be truncated past the data copied so far, so the
 * start offset of a mirrored segment can move beyond its previous end. Table updates have no writer, so a mirror marks
 * its own with a fencing token ({@code MirrorTableClaim}).
 *
 * <p><b>Combined streams.</b> A segment can name another in its slot, which receives a copy of each of its events in the same batch
 * ({@code SegmentAppendHandler}). Merges would bypass the copy, so both reject them.
 *
 * <p><b>Timestamps.</b> {@code TimeIndex} records when a segment's data was appended. For all clients, seeking by time
 * uses this append time. The times noted by writers are event times and are used only for watermarks.
 *
 * <p><b>Recovery.</b> Replay also applies records to segment objects. If a segment is not in memory, replay pauses,
 * loads its row along with the rows that the next records require, and resumes. A marks row per segment lets a new
 * owner find pending work without reading every segment. It identifies transient segments and segments with data in the
 * log, chunks to join or a scaling policy. The snapshot contains the partition-wide state and the few chunks that are
 * being written.
 *
 * <p><b>Tiering</b> is implemented in {@code segments.tier}.
 */
@NullMarked
package io.headrace.engine.segments;

import org.jspecify.annotations.NullMarked;
