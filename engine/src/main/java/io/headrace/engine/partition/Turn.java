/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.PartitionLog;
import io.netty.buffer.ByteBuf;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The operations available to a {@link StateMachine} while it executes a command. Valid only during that call, on the
 * partition's event loop.
 *
 * <p>An output leaves the partition only after all records logged before it, by this or an earlier command, are
 * committed.
 */
public interface Turn<C, R> {

    /** Returns the wall-clock time of this turn, in milliseconds since the Unix epoch. */
    long now();

    /** Returns the current owner's epoch, which is greater than that of any previous owner. */
    long epoch();

    /** Returns the random generator for IDs. Generated values that affect the state must be stored in a record. */
    RandomGenerator random();

    /** Logs and applies a record. The state is updated before this method returns. */
    void log(LogRecord record);

    /** Replies once all records logged so far are committed. */
    void reply(ReplyTo<? super R> replyTo, R reply);

    /**
     * Replies once all records logged so far are committed and the log has confirmed that this owner was current when
     * the command was executed. Use this for replies that the receiver acts on irreversibly, such as "not found": a
     * stale owner may have missed the creation. Costs one extra frame on an idle partition, and has no overhead where
     * stale owners are impossible.
     */
    void replyConfirmed(ReplyTo<? super R> replyTo, R reply);

    /** Like {@link #replyConfirmed(ReplyTo, Object)}, for a reply that depends only on frames up to {@code frame}. */
    void replyConfirmed(long frame, ReplyTo<? super R> replyTo, R reply);

    /**
     * Replies once {@code frame} is committed, possibly immediately. Use this for replies that depend on no later
     * frame, such as a read of data in or before that frame.
     */
    void replyAfter(long frame, ReplyTo<? super R> replyTo, R reply);

    /**
     * Sets the caller to notify if the turn fails before replying. Initially this is the command's sender. Pass null if
     * the state machine retains the caller, to complete it in a later turn or in {@link StateMachine#lost}. When
     * executing a retained command, pass that command's caller.
     */
    void setCaller(@Nullable ReplyTo<? super R> caller);

    /**
     * Makes any subsequent failure in this turn fatal to the partition, even if nothing was logged. Use this for
     * replies to the state machine's own calls, which are not redelivered, and for commands that must not be overtaken.
     * The rest of the turn must read only rows that are in memory.
     */
    void mustSucceed();

    /**
     * Runs {@code output}, such as a call to another partition, once all records logged so far are committed. The
     * output is dropped if the partition is lost first.
     */
    void afterCommit(Runnable output);

    /** Returns the number of the last committed frame. */
    long committedFrame();

    /**
     * Returns the last frame that a rebuild from long-term storage would restore, or {@link Long#MAX_VALUE} if
     * checkpoints are not stored there.
     */
    default long rebuildFrame() {
        return Long.MAX_VALUE;
    }

    /**
     * Returns the frame below which data should be moved out of the log, or 0 if none needs to move. See
     * {@link PartitionLog#reclaimBelow}.
     */
    long reclaimBelow();

    /**
     * Returns about how many bytes can be logged after a frame before it has to be read back from other machines, or
     * {@link Long#MAX_VALUE} if the log is local.
     */
    default long localLogBytes() {
        return Long.MAX_VALUE;
    }

    /**
     * Returns a frame's bytes, or null if the frame must first be loaded with {@link #executeWhenLoaded}. Offsets match
     * those passed to {@link StateMachine#apply}. The caller must retain the buffer to use it after the turn.
     */
    @Nullable
    ByteBuf frame(long frame);

    /**
     * Prefetches about {@code bytes} bytes, at most half of the read cache, starting at {@code frame}. The frame must
     * be committed and not in memory. There is no completion notification.
     */
    void prefetch(long frame, int bytes);

    /**
     * Re-executes {@code command} in a separate turn once {@code frame} is loaded. Calls {@link ReplyTo#lost} if the
     * frame cannot be read.
     */
    void executeWhenLoaded(long frame, C command, ReplyTo<? super R> replyTo);

    /** Schedules {@code command} for execution in a separate turn. */
    void executeLater(C command, ReplyTo<? super R> replyTo);

    /**
     * Executes {@code command}, which has no reply, after all commands currently waiting for rows. Does nothing if no
     * command is waiting.
     */
    void executeAfterDeferred(C command);
}
