/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.state.LayeredState;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic state machine run by a {@link Partition}. {@link #execute} reads state and logs records through its
 * {@link Turn}. {@link #apply} is the only method that changes durable state, both in normal operation and during
 * recovery, and its only input is the logged record.
 *
 * <p>A state machine may also keep transient state, such as pending reads, connections and in-flight calls. This state
 * starts empty for each owner and must never affect {@link #apply}.
 *
 * @param <C> the command type
 * @param <R> the reply type
 */
public interface StateMachine<C, R> {

    /**
     * Executes a command: validates it against the state, logs records, and replies immediately or later. The records
     * logged by one call form a batch, which is replayed atomically after a crash.
     */
    void execute(C command, ReplyTo<? super R> replyTo, Turn<C, R> turn);

    /**
     * Applies a record. In normal operation the required rows are in memory, because the command that logged the record
     * also needed them. If rows are missing during replay, this method throws
     * {@link io.headrace.engine.state.NotInMemory} before changing any state, and the record is retried.
     *
     * @param type see {@link LogRecord#type()}
     * @param body the record body, valid only during this call; keep the frame number and offset instead of the buffer
     * @param frame the number of the frame that contains the record
     * @param offset the offset of {@code body} within the frame, for use with {@link Turn#frame}
     */
    void apply(int type, ByteBuf body, long frame, int offset);

    /**
     * Checks that the rows needed to {@link #apply} an upcoming record are in memory, as far as they can be determined
     * before the preceding records are applied. Called during replay to load the rows for many records at once.
     *
     * @throws io.headrace.engine.state.NotInMemory listing the missing rows
     */
    default void checkRowsLoaded(int type, ByteBuf body) {}

    /**
     * Returns the durable state stored as rows outside the snapshot, or null if there is none. Always returns the same
     * instance.
     *
     * <p>A command must read its rows before it logs or replies, because a read may throw
     * {@link io.headrace.engine.state.NotInMemory} and cause the command to be re-executed. {@link #tick} and
     * {@link #recovered} must not read rows.
     */
    default @Nullable LayeredState rows() {
        return null;
    }

    /**
     * Returns whether the command may change rows faster than the disk can write them. Such commands are deferred while
     * the disk is backlogged, and other commands may overtake them.
     */
    default boolean changesManyRows(C command) {
        return false;
    }

    /** Releases memory above the state machine's limit. Called after each frame during replay. */
    default void trim() {}

    /**
     * Writes changed state to {@link #rows} before a checkpoint, limited to one turn's worth of work. Called
     * repeatedly, interleaved with commands, until it returns true; {@link #snapshot} then writes the small remainder.
     */
    default boolean writeRows() {
        return true;
    }

    /**
     * Serializes all durable state except {@link #rows}, starting with a format version. Pending changes to row-backed
     * state are written to the rows first.
     */
    void snapshot(ByteBuf out);

    /** Restores a {@link #snapshot} written by this or any older version. Called once, on a new instance. */
    void restore(ByteBuf in);

    /** Drops or resumes unfinished work. Called once, after recovery and before this owner's first command. */
    void recovered(Turn<C, R> turn);

    /** Drives timeouts, retries and background work. Called about ten times per second. */
    void tick(Turn<C, R> turn);

    /**
     * Returns the oldest frame that the state still references, or {@link Long#MAX_VALUE} if there is none. The log
     * retains this frame.
     */
    long oldestFrame();

    /**
     * Returns whether, since the last call, the state has changed in a way that a rebuild must know to place the data in
     * long-term storage. A cluster then takes the next checkpoint early.
     */
    default boolean pollLayoutChange() {
        return false;
    }

    /** Returns whether, since the last call, the state machine has requested an immediate checkpoint. */
    default boolean pollCheckpointRequest() {
        return false;
    }

    /** Returns the state's heap usage as a fraction of its limit, or 0 if it is not measured. */
    default double heapUsage() {
        return 0;
    }

    /** Releases the buffers of a reply that will never be delivered. */
    default void discard(R reply) {}

    /** Called when the partition is dropped. Must notify every {@link ReplyTo} that the state machine still holds. */
    void lost(String reason);
}
