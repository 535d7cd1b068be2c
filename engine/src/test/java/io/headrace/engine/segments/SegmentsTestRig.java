/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.Loop;
import io.headrace.engine.partition.Partition;
import io.headrace.engine.partition.PartitionListener;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.tier.TierContext;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Runs a segments state machine in a real partition over a {@link MemoryLog}, on an event loop driven by the test. */
final class SegmentsTestRig implements AutoCloseable {
    static final long CONNECTION = 1;
    static final UUID WRITER = new UUID(11, 12);

    /** Small enough that segments are constantly evicted and reloaded. */
    private static final int CACHED_SEGMENTS = 2;

    /** Captures a reply. Read data is copied and its buffer released. */
    static class ReplyCaptor implements ReplyTo<SegmentReply> {
        @Nullable
        SegmentReply reply;

        byte @Nullable [] data;

        @Nullable
        String lost;

        @Override
        public void reply(SegmentReply received) {
            assertThat(isPending()).as("duplicate reply: %s", received).isTrue();
            reply = received;
            if (received instanceof SegmentReply.Data read) {
                data = ByteBufUtil.getBytes(read.data());
                read.data().release();
            }
        }

        @Override
        public void lost(String reason) {
            assertThat(isPending()).as("reported as lost after completion").isTrue();
            lost = reason;
        }

        boolean isPending() {
            return reply == null && lost == null;
        }

        /** Returns the read data as text. */
        String text() {
            byte[] bytes = data;
            if (bytes == null) {
                throw new AssertionError("expected data, got " + reply + ", lost: " + lost);
            }
            return new String(bytes, StandardCharsets.US_ASCII);
        }

        boolean atTail() {
            return reply instanceof SegmentReply.Data read && read.atTail();
        }

        boolean endOfSegment() {
            return reply instanceof SegmentReply.Data read && read.endOfSegment();
        }
    }

    /** A captured load report. */
    record Report(String segment, SegmentLoad load) {}

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    final List<Report> reports = new ArrayList<>();
    final MemoryLog log = new MemoryLog(tasks);
    private final PartitionOptions options;
    long now = 1_000_000;

    SegmentsMachine machine;
    Partition<SegmentCommand, SegmentReply> partition;

    @Nullable
    Throwable lost;

    SegmentsTestRig() {
        this(new PartitionOptions(1024, 8 << 20, 2 << 20, Long.MAX_VALUE, Long.MAX_VALUE));
    }

    SegmentsTestRig(PartitionOptions options) {
        this.options = options;
        machine = newMachine();
        partition = newPartition();
        partition.start();
        run();
    }

    private SegmentsMachine newMachine() {
        return new SegmentsMachine(
                ByteBufAllocator.DEFAULT,
                LoadOptions.DEFAULT,
                (segment, load) -> reports.add(new Report(segment, load)),
                TierContext.offline(),
                SegmentMemoryLimits.ofIdle(CACHED_SEGMENTS));
    }

    private Partition<SegmentCommand, SegmentReply> newPartition() {
        Loop loop = new Loop() {
            @Override
            public void execute(Runnable task) {
                tasks.addLast(task);
            }

            @Override
            public boolean inLoop() {
                return true;
            }
        };
        PartitionListener listener = new PartitionListener() {
            @Override
            public void serving() {}

            @Override
            public void onFailure(Throwable cause) {
                lost = cause;
            }
        };
        return new Partition<>("segments-0", machine, log, log, loop, () -> now, new Random(1), options, listener);
    }

    /** Runs the loop until it is idle. */
    void run() {
        while (!tasks.isEmpty()) {
            tasks.removeFirst().run();
        }
    }

    void tick() {
        partition.tick();
        run();
    }

    /** Executes a command and runs the loop until it is idle. */
    ReplyCaptor execute(SegmentCommand command) {
        return execute(command, new ReplyCaptor());
    }

    <A extends ReplyCaptor> A execute(SegmentCommand command, A result) {
        partition.submit(command, result);
        run();
        assertThat(lost).isNull();
        return result;
    }

    /** Executes a command and returns its reply, failing if there is none. */
    SegmentReply get(SegmentCommand command) {
        ReplyCaptor result = execute(command);
        if (result.reply == null) {
            throw new AssertionError("no reply to " + command + ", lost: " + result.lost);
        }
        return result.reply;
    }

    /** Syncs all pending frames and resumes automatic syncing. */
    void resume() {
        log.paused = false;
        log.sync(Integer.MAX_VALUE);
        run();
    }

    /** Crashes the current owner and recovers a new one from the durable state. */
    void crash() {
        partition.abort("crash");
        log.crash();
        tasks.clear();
        log.paused = false;
        machine = newMachine();
        partition = newPartition();
        partition.start();
        run();
        assertThat(lost).isNull();
    }

    /** Takes a checkpoint and hands over to the next owner. */
    void handOver() {
        partition.close(() -> {});
        run();
        crash();
    }

    SegmentReply create(String segment) {
        return get(new SegmentCommand.Create(segment, 0, 0, 0));
    }

    /** Creates a segment and binds a new writer to it. */
    void open(String segment) {
        assertThat(create(segment)).isEqualTo(SegmentReply.Ok.INSTANCE);
        assertThat(setUp(segment)).isEqualTo(new SegmentReply.AppendReady(SegmentCommand.NO_VALUE));
    }

    SegmentReply setUp(String segment) {
        return get(new SegmentCommand.SetupAppend(segment, WRITER, CONNECTION));
    }

    static SegmentCommand.Append appendCommand(String segment, long eventNumber, String text) {
        return appendCommand(segment, eventNumber, text.getBytes(StandardCharsets.US_ASCII));
    }

    static SegmentCommand.Append appendCommand(String segment, long eventNumber, byte[] bytes) {
        return new SegmentCommand.Append(
                segment,
                WRITER,
                CONNECTION,
                eventNumber,
                1,
                SegmentCommand.UNCONDITIONAL,
                Unpooled.wrappedBuffer(bytes));
    }

    SegmentReply append(String segment, long eventNumber, String text) {
        return get(appendCommand(segment, eventNumber, text));
    }

    ReplyCaptor read(String segment, long offset) {
        return read(segment, offset, 1 << 20);
    }

    ReplyCaptor read(String segment, long offset, int maxLength) {
        return execute(new SegmentCommand.Read(segment, offset, maxLength, CONNECTION));
    }

    /** Reads the range {@code [offset, end)} of a segment. */
    byte[] readAll(String segment, long offset, long end) {
        byte[] all = new byte[(int) (end - offset)];
        int position = 0;
        while (position < all.length) {
            ReplyCaptor result = read(segment, offset + position, all.length - position);
            byte[] data = result.data;
            if (data == null || data.length == 0) {
                throw new AssertionError("expected data at offset " + (offset + position) + ", got " + result.reply);
            }
            System.arraycopy(data, 0, all, position, data.length);
            position += data.length;
        }
        return all;
    }

    SegmentReply.Info info(String segment) {
        return (SegmentReply.Info) get(new SegmentCommand.GetInfo(segment));
    }

    long attribute(String segment, UUID id) {
        return ((SegmentReply.Attribute) get(new SegmentCommand.GetAttribute(segment, id))).value();
    }

    @Override
    public void close() {
        if (lost == null) {
            partition.abort("end of test");
        }
    }
}
