/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The log of a single server: one journal for all its partitions, in plain files. It replaces replication by the lock on the
 * data directory and a sync before each acknowledgement.
 *
 * <p><b>Threads.</b> {@link io.headrace.persistence.journal.JournalLogStore} is called on event loops and answers there; it
 * never blocks them. One thread writes and syncs ({@code JournalWriter}), and leaves large syncs to a second one. One
 * reads, and one does everything that is not urgent: it replaces descriptors and frees files. Only {@link
 * io.headrace.persistence.journal.JournalLogStore#open} and {@code close} block. Nothing here knows what is in a frame.
 *
 * <p><b>Files.</b> The directory has
 *
 * <pre>
 * format                    text: the version of all this, and the journal's identity
 * 0000000000000042.journal  frames of all partitions, in the order in which they were written
 * 0000000000000007.spare    a journal file that is not needed any more; the next one is written over it
 * segments-0.log            the descriptor of a partition's log, as text: who owns it, where it begins, its checkpoints
 * </pre>
 *
 * <p><b>A journal file</b> is a header and entries. Each begins at a multiple of 512 bytes; numbers are big-endian. What is
 * behind the last entry is left from the file's former use, and means nothing.
 *
 * <pre>
 * header  "HRJF" | u32 CRC32C of all that follows | u64 identity | i64 file | i64 file before, or 0 | i64 its end
 * entry   "HRJE" | u32 CRC32C of all that follows, with the frame | u64 tag | i64 synced | i64 epoch | i64 frame number
 *         u32 length of the frame | u8 length of the partition's name | name | frame
 * index   an entry without a name, behind the last frame of a complete file, with runs in place of a frame
 * run     u8 length of the partition's name | name | i64 number of the first frame | u32 frames that follow each other
 *         for each of them: u32 where its entry begins, in units of 512 bytes | u32 its length
 * </pre>
 *
 * <p>{@code file} is the number that the file is named after. {@code tag} is that number XOR the identity: it tells an entry
 * from a leftover, even from an event that was made to look like an entry. In files from before {@code first-masked} in
 * {@code format}, which version 1 has written, it is the number alone. {@code synced} says up to which byte the file had been
 * synced when the entry was written. To look at a file: {@code xxd FILE | grep HRJE}.
 *
 * <p><b>The end of the journal</b> is the first entry that is not whole, in the newest file. It had not been synced, so
 * nothing from there on has been acknowledged. If a later entry says that it had been synced, the disk has lost data: the
 * start reports the file and the byte, and changes nothing. The last frames before the end are written and synced once more at
 * a start: a process that was killed, or whose sync has failed, may have left them in the system's memory only. All other
 * files end where the header of the next one says. So a start reads only the indexes of these, and the newest file.
 *
 * <p>A descriptor says where its log ended when it was written. All are written when the journal is closed, and one when a
 * file has been begun, so a start notices if the newest file is missing. Only if that is shortened after a kill can nothing tell.
 *
 * <p><b>Space.</b> Files are freed from the oldest on, as soon as no partition needs a frame in them, and are written over
 * later: their blocks are allocated already, so a sync need not wait for the file system's own journal. Before there are more
 * files than the budget allows, owners are asked to move their data ({@code PartitionLog.reclaimBelow}), and not to let new data
 * stay until less is written. What little is still needed in the oldest file then, and is not being moved, is copied to the
 * newest one; if its entries take at most a quarter of that file, already from three quarters of the budget on. On a disk that
 * is short of space the same happens below the budget, one file after the other.
 */
@NullMarked
package io.headrace.persistence.journal;

import org.jspecify.annotations.NullMarked;
