/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.state.NotInMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/**
 * Applies the records of recovered frames to a state machine, in complete batches only. An incomplete batch is dropped
 * when the log ends or a new epoch begins, which is safe because its reply was never released.
 */
final class FrameReplayer {
    /** Type of the internal record that starts an epoch. Body: i64 epoch, i64 milliseconds since the Unix epoch. */
    static final int EPOCH_START = 0;

    static final int EPOCH_START_BYTES = 16;

    private record Part(int type, ByteBuf body, long frame, int offset) {}

    private final StateMachine<?, ?> machine;
    private final List<Part> openBatch = new ArrayList<>();
    private long next;
    private long epoch;
    private int epochs;
    private boolean hasChanges;

    /** The current frame. Its next record starts at {@link #position}, and {@link #left} records remain. */
    private ByteBuf frame = Unpooled.EMPTY_BUFFER;

    private int position;
    private int left;

    /** Number of applied records in the open batch; 0 until the batch's last record is reached. */
    private int applied;

    /** Creates a replayer that starts at frame {@code first}. */
    FrameReplayer(StateMachine<?, ?> machine, long first) {
        this.machine = machine;
        this.next = first;
    }

    /** Returns the next expected frame number. */
    long next() {
        return next;
    }

    /** Returns the number of owners whose frames were replayed. */
    int epochs() {
        return epochs;
    }

    /** Returns whether any record was applied. */
    boolean hasChanges() {
        return hasChanges;
    }

    /** Sets the frame to be applied by {@link #proceed}. The caller retains ownership of the buffer. */
    void begin(ByteBuf bytes) {
        Frame.verify(bytes, next);
        long frameEpoch = Frame.epoch(bytes);
        if (frameEpoch < epoch) {
            throw Frame.corrupt(next, "epoch " + frameEpoch + " is lower than the previous frame's epoch " + epoch);
        }
        epochs += frameEpoch > epoch ? 1 : 0;
        epoch = frameEpoch;
        frame = bytes;
        position = bytes.readerIndex() + Frame.HEADER_BYTES;
        left = Frame.recordCount(bytes);
    }

    /** Applies the rest of the frame. After a {@link NotInMemory}, the next call resumes at the same record. */
    void proceed() {
        int end = frame.writerIndex();
        for (; left > 0; left--) {
            if (end - position < Frame.RECORD_HEADER_BYTES) {
                throw Frame.corrupt(next, "truncated record header");
            }
            int type = frame.getUnsignedByte(position);
            int flags = frame.getByte(position + 1);
            int length = frame.getInt(position + 2);
            int body = position + Frame.RECORD_HEADER_BYTES;
            if (length < 0 || length > end - body) {
                throw Frame.corrupt(next, "record length exceeds the frame size");
            }
            record(type, (flags & Frame.END_OF_BATCH) != 0, body, length);
            position = body + length;
        }
        if (position != end) {
            throw Frame.corrupt(next, "trailing bytes after the last record");
        }
        frame = Unpooled.EMPTY_BUFFER;
        next++;
    }

    /** Visitor for records that have not been applied yet. */
    interface RecordVisitor {
        /** Returns false to stop. */
        boolean record(int type, ByteBuf body);
    }

    /** Visits the upcoming records in the open batch, the current frame and the following frames. */
    void visitUpcoming(Iterable<ByteBuf> laterFrames, RecordVisitor visitor) {
        for (Part part : openBatch.subList(applied, openBatch.size())) {
            if (!visitor.record(part.type, part.body.slice())) {
                return;
            }
        }
        boolean more = visitUpcoming(frame, position, left, visitor);
        long number = next;
        for (ByteBuf later : laterFrames) {
            number++;
            if (!more || !Frame.isValid(later, number)) {
                return;
            }
            more = visitUpcoming(later, later.readerIndex() + Frame.HEADER_BYTES, Frame.recordCount(later), visitor);
        }
    }

    private static boolean visitUpcoming(ByteBuf frame, int first, int count, RecordVisitor visitor) {
        int at = first;
        for (int i = 0; i < count && frame.writerIndex() - at >= Frame.RECORD_HEADER_BYTES; i++) {
            int type = frame.getUnsignedByte(at);
            int length = frame.getInt(at + 2);
            at += Frame.RECORD_HEADER_BYTES;
            if (length < 0 || length > frame.writerIndex() - at) {
                return false;
            }
            if (type != EPOCH_START && !visitor.record(type, frame.slice(at, length))) {
                return false;
            }
            at += length;
        }
        return true;
    }

    /** Drops any incomplete batch at the end of the log. */
    void finish() {
        dropOpenBatch();
    }

    private void record(int type, boolean endsBatch, int body, int length) {
        int offset = body - frame.readerIndex();
        if (type == EPOCH_START) {
            dropOpenBatch();
        } else if (!endsBatch) {
            openBatch.add(new Part(type, frame.retainedSlice(body, length), next, offset));
        } else {
            for (; applied < openBatch.size(); applied++) {
                Part part = openBatch.get(applied);
                machine.apply(part.type, part.body.slice(), part.frame, part.offset);
            }
            machine.apply(type, frame.slice(body, length), next, offset);
            hasChanges = true;
            dropOpenBatch();
        }
    }

    private void dropOpenBatch() {
        openBatch.forEach(part -> part.body.release());
        openBatch.clear();
        applied = 0;
    }
}
