/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The partition runtime. It executes a command, writes the resulting records into a frame, appends the frame to the
 * log, and releases the reply once the frame is committed. All code runs on the partition's event loop and must never
 * block, lock or share state with another thread.
 *
 * <p><b>Frames.</b> A frame is one log entry and holds up to 1 MiB of complete records.
 * {@link io.headrace.engine.partition.Frame} defines the layout and checksum. Frames are numbered consecutively from 1
 * for the lifetime of the partition. Each owner's first record marks the start of its epoch.
 *
 * <p><b>Batches.</b> A batch consists of the records logged by one command. Recovery applies it atomically, and outputs
 * held at any of its frames are not released until its last frame is durable. If the log ends or a new epoch begins
 * within a batch, the batch is permanently discarded. An append larger than a frame becomes a batch of several records,
 * so events are atomic up to the protocol's size limit. Batch boundaries are marked on records rather than frames, so
 * large appends need no special format.
 *
 * <p><b>Confirmed replies.</b> A stale owner could wrongly report a segment or key as missing, and a client could act
 * on that irreversibly. Such a reply is held until the log accepts a frame sent after the command was executed
 * ({@code Turn.replyConfirmed}). Concurrent replies share that frame. A standalone server locks its data directory and
 * cannot have a stale owner, so confirmation has no overhead there ({@code PartitionOptions.soleOwner}).
 *
 * <p><b>Deferred commands.</b> A turn never blocks. A command that needs rows from disk aborts with
 * {@link io.headrace.engine.state.NotInMemory} before changing any state. {@code RowLoader} loads the rows, batched
 * with those of other commands, and the command is re-executed. {@code FrameLoader} does the same for frames. An
 * unreadable frame fails only the commands that need it. {@code RowBackPressure} defers large changes while row writes
 * to the local disk are backlogged.
 *
 * <p><b>Memory.</b> Frames are built in slabs, which then serve as the tail cache. One buffer per frame would waste
 * 1 MiB on a single append or require a second copy. A node may own hundreds of partitions, so slabs start at 16 KiB,
 * double up to 4 MiB, and are released when the partition is idle. Nothing is reserved for a partition: its caches,
 * changed rows and log to replay each count against a {@link io.headrace.engine.partition.NodeBudget}. A busy partition
 * can use most of a budget, which keeps its data in memory until it is written to long-term storage, and gives memory
 * back as others become busy.
 *
 * <p><b>Checkpoints</b> are taken in stages by {@code Checkpointer}. To bound heap usage, changed rows are also written
 * to the local database during replay and while checkpoints are failing. If those writes fail too, the partition stops
 * and reports the cause before the rows fill the heap.
 */
@NullMarked
package io.headrace.engine.partition;

import org.jspecify.annotations.NullMarked;
