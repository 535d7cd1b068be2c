/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds the open frame. Records are written directly into the newest {@link FrameCache} slab, where the sealed frame
 * remains available to the log and to readers. {@link FrameSender} decides when to seal and send it.
 */
final class FrameBuilder {
    private final FrameCache cache;
    private final long epoch;
    private long number;

    private @Nullable ByteBuf slab;
    private int start;
    private int records;
    private int lastFlags;

    /** Creates a builder whose first frame has the given {@code number}. */
    FrameBuilder(FrameCache cache, long epoch, long number) {
        this.cache = cache;
        this.epoch = epoch;
        this.number = number;
    }

    /** Returns the number of the open frame. */
    long number() {
        return number;
    }

    boolean isEmpty() {
        return records == 0;
    }

    /** Returns the size of the open frame in bytes. It must not be empty. */
    int bytes() {
        return slab().writerIndex() - start;
    }

    /** Returns whether a record body of {@code size} bytes fits in the open frame. */
    boolean fits(int size) {
        if (records == 0) {
            return true;
        }
        int end = slab().writerIndex() + Frame.RECORD_HEADER_BYTES + size;
        return end - start <= Frame.MAX_BYTES && end <= slab().capacity();
    }

    /**
     * Writes a record into the open frame.
     *
     * @return the record body, valid until the next call
     */
    ByteBuf append(LogRecord record, long committedFrame) {
        return append(record.type(), record.size(), record::write, committedFrame);
    }

    ByteBuf append(int type, int size, Consumer<ByteBuf> body, long committedFrame) {
        if (records == 0) {
            begin(size, committedFrame);
        }
        ByteBuf out = slab();
        int recordStart = out.writerIndex();
        int bodyStart = recordStart + Frame.RECORD_HEADER_BYTES;
        try {
            out.writeByte(type).writeByte(0).writeInt(size);
            body.accept(out);
            if (out.writerIndex() != bodyStart + size) {
                throw new IllegalStateException("record of type " + type + " declared " + size + " bytes but wrote "
                        + (out.writerIndex() - bodyStart));
            }
        } catch (RuntimeException | Error e) {
            // Roll back the partial record so that the frame remains usable.
            out.writerIndex(recordStart);
            throw e;
        }
        lastFlags = recordStart + 1;
        records++;
        return out.slice(bodyStart, size);
    }

    /** Returns the offset in the open frame of the body last returned by {@link #append}. */
    int offsetOf(ByteBuf body) {
        return slab().writerIndex() - body.capacity() - start;
    }

    /** Marks the newest record as the last of its batch. */
    void endBatch() {
        slab().setByte(lastFlags, Frame.END_OF_BATCH);
    }

    /** Returns the current contents of the open frame. */
    ByteBuf view() {
        return slab().slice(start, bytes());
    }

    /** Seals the open frame and starts the next one. The returned buffer is not retained. */
    ByteBuf seal() {
        ByteBuf frame = view();
        Frame.seal(frame, epoch, number, records);
        cache.add(number, frame);
        number++;
        records = 0;
        return frame;
    }

    private void begin(int size, long committedFrame) {
        int needed = Frame.HEADER_BYTES + Frame.RECORD_HEADER_BYTES + size;
        if (cache.remainingCapacity() < needed) {
            cache.addSlab(number, needed, committedFrame);
        }
        slab = cache.slab();
        start = slab.writerIndex();
        slab.writeZero(Frame.HEADER_BYTES);
    }

    private ByteBuf slab() {
        ByteBuf current = slab;
        if (current == null) {
            throw new IllegalStateException("no frame has been started");
        }
        return current;
    }
}
