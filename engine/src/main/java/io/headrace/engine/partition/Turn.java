/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.PartitionLog;
import io.netty.buffer.ByteBuf;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link StateMachine} may do while it executes a command. Valid during that call only, on the partition's loop.
 *
 * <p>All output is gated: nothing leaves the partition before the log has committed every record that was logged before
 * the output was given, by this command or an earlier one.
 */
public interface Turn<C, R> {

    /** Wall-clock time of this turn, in milliseconds since the Unix epoch. */
    long now();

    /** Epoch of this owner of the partition: above that of every former owner. */
    long epoch();

    /** Randomness for ids; what is drawn must go into a record if state depends on it. */
    RandomGenerator random();

    /** Writes a record to the log and applies it: when this returns, the state has changed. */
    void log(LogRecord record);

    /** Replies once everything logged so far is committed. */
    void reply(ReplyTo<? super R> replyTo, R reply);

    /**
     * Replies once everything logged so far is committed and the log has proved that no newer owner had taken over when the
     * command was executed. For a reply that the receiver acts on irrevocably, such as that something does <em>not</em>
     * exist: a former owner that does not know it was replaced may have missed its creation. Costs a frame if nothing else
     * is being logged, and nothing where there cannot be a former owner.
     */
    void replyConfirmed(ReplyTo<? super R> replyTo, R reply);

    /** As {@link #replyConfirmed(ReplyTo, Object)}, for a reply that depends on nothing later than {@code frame}. */
    void replyConfirmed(long frame, ReplyTo<? super R> replyTo, R reply);

    /**
     * Replies once {@code frame} is committed, which may be at once: for a reply that depends on nothing later, such as
     * a read of data that stands in that frame or before it.
     */
    void replyAfter(long frame, ReplyTo<? super R> replyTo, R reply);

    /**
     * Sets the caller to tell if the turn fails from here on, unless it is answered before. At first that is the sender of
     * the command. A machine passes null if it keeps the caller, to answer it in a later turn or in
     * {@link StateMachine#lost}. If it executes a command that it has kept, it passes the caller of that command.
     */
    void setCaller(@Nullable ReplyTo<? super R> caller);

    /**
     * Has the partition lost if the turn fails from here on, even if it has logged nothing. For answers to the machine's own
     * calls, which do not come again, and for commands that later ones must not pass. The rest of the turn must not miss rows.
     */
    void mustSucceed();

    /**
     * Runs {@code output} (a call to another partition, say) once everything logged so far is committed. It is dropped if
     * the partition is lost first.
     */
    void afterCommit(Runnable output);

    /** Number of the newest committed frame. */
    long committedFrame();

    /**
     * The last frame that a rebuild from long-term storage would restore; {@link Long#MAX_VALUE} if the partition's checkpoints are not kept there.
     */
    default long rebuildFrame() {
        return Long.MAX_VALUE;
    }

    /** Data in frames below this one should move elsewhere now, see {@link PartitionLog#reclaimBelow}; 0 if all may stay. */
    long reclaimBelow();

    /**
     * The bytes of a frame, if they are in memory: offsets are those given to {@link StateMachine#apply}. Not retained
     * for the caller; retain what must outlive this call. Null means: use {@link #executeWhenLoaded}.
     */
    @Nullable
    ByteBuf frame(long frame);

    /**
     * Starts reading frames into memory: {@code frame}, which is committed and not in memory, and those that follow it.
     * Reads about {@code bytes} bytes in all, at most half of the read cache. Nobody is told when that is done.
     */
    void prefetch(long frame, int bytes);

    /**
     * Executes {@code command} again, in a turn of its own, when {@code frame} has been read into memory. If the frame
     * cannot be read, the reply is lost.
     */
    void executeWhenLoaded(long frame, C command, ReplyTo<? super R> replyTo);

    /** Executes {@code command} in a turn of its own, soon. */
    void executeLater(C command, ReplyTo<? super R> replyTo);

    /**
     * Executes {@code command}, which has no reply, after all commands that wait for rows now. Does nothing if none waits.
     */
    void executeAfterDeferred(C command);
}
