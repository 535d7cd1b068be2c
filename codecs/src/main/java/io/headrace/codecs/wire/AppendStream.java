/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.headrace.codecs.wire.AppendCommand.AppendBlock;
import io.headrace.codecs.wire.AppendCommand.AppendBlockEnd;
import io.headrace.codecs.wire.AppendCommand.ConditionalAppend;
import io.headrace.codecs.wire.AppendCommand.ConditionalBlockEnd;
import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the commands of one connection into appends. The caller passes in every {@link AppendCommand} in arrival
 * order, on a single thread, and handles all other commands itself. After a {@link WireFormatException}, the caller
 * must close the connection and discard this instance.
 *
 * <p>An append consists of slices of the command buffers, which are neither copied nor retained. A block is held until
 * its end arrives, so the buffers must remain valid until the resulting append has been handled.
 */
public final class AppendStream {
    /** Value of {@link Append#expectedOffset} that disables the length check. */
    public static final long UNCONDITIONAL = -1;

    /** Maximum number of writers per connection. Clients open a new connection after 2,000. */
    public static final int MAX_WRITERS = 4_000;

    /** Maximum segment name length. The longest valid names have fewer than 700 characters. */
    public static final int MAX_SEGMENT_NAME = 1_024;

    private final Map<UUID, Writer> writers = new HashMap<>();
    private @Nullable AppendBlock pending;

    /** Creates the state of a new connection. */
    public AppendStream() {}

    /**
     * A complete append.
     *
     * @param eventNumber the number of the last event
     * @param eventCount at least 1, even if the data is empty
     * @param expectedOffset the required segment length, or {@link #UNCONDITIONAL}
     * @param data the bytes to store; see {@link AppendStream} for the buffer's lifetime
     */
    public record Append(
            String segment,
            UUID writerId,
            long eventNumber,
            int eventCount,
            long expectedOffset,
            long requestId,
            ByteBuf data) {}

    private static final class Writer {
        final String segment;
        long lastEventNumber;

        Writer(String segment) {
            this.segment = segment;
        }
    }

    /**
     * Processes the next command.
     *
     * @return the completed append, or null. Always null for {@link SetupAppend}, to which the caller must respond
     * @throws WireFormatException if the command is invalid in the current state
     */
    public @Nullable Append accept(AppendCommand command) {
        if (command instanceof AppendBlockEnd end) {
            return completeBlock(end);
        }
        if (pending != null) {
            throw new WireFormatException("unexpected " + command.getClass().getSimpleName()
                    + " while the block of writer " + pending.writerId() + " is open");
        }
        if (command instanceof SetupAppend setup) {
            bind(setup);
            return null;
        }
        if (command instanceof AppendBlock block) {
            writer(block.writerId());
            pending = block;
            return null;
        }
        if (command instanceof ConditionalAppend c) {
            return conditionalAppend(c.writerId(), c.eventNumber(), c.expectedOffset(), c.requestId(), c.event());
        }
        if (command instanceof ConditionalBlockEnd c) {
            return conditionalAppend(c.writerId(), c.eventNumber(), c.expectedOffset(), c.requestId(), c.data());
        }
        throw new AssertionError(command);
    }

    private void bind(SetupAppend setup) {
        if (setup.segment().length() > MAX_SEGMENT_NAME) {
            throw new WireFormatException("segment name must be at most " + MAX_SEGMENT_NAME + " characters, got "
                    + setup.segment().length());
        }
        if (writers.size() >= MAX_WRITERS && !writers.containsKey(setup.writerId())) {
            throw new WireFormatException("connection exceeds the limit of " + MAX_WRITERS + " writers");
        }
        writers.put(setup.writerId(), new Writer(setup.segment()));
    }

    private Append completeBlock(AppendBlockEnd end) {
        Writer writer = writer(end.writerId());
        if (end.numEvents() <= 0) {
            throw new WireFormatException("number of events must be positive, got " + end.numEvents());
        }
        AppendBlock block = pending;
        pending = null;
        ByteBuf data = block == null ? end.data() : join(block, end);
        advance(writer, end.writerId(), end.lastEventNumber());
        return new Append(
                writer.segment,
                end.writerId(),
                end.lastEventNumber(),
                end.numEvents(),
                UNCONDITIONAL,
                end.requestId(),
                data);
    }

    private Append conditionalAppend(
            UUID writerId, long eventNumber, long expectedOffset, long requestId, ByteBuf data) {
        Writer writer = writer(writerId);
        advance(writer, writerId, eventNumber);
        // The protocol treats any negative offset as unconditional.
        long expected = Math.max(expectedOffset, UNCONDITIONAL);
        return new Append(writer.segment, writerId, eventNumber, 1, expected, requestId, data);
    }

    private Writer writer(UUID id) {
        Writer writer = writers.get(id);
        if (writer == null) {
            throw new WireFormatException("writer " + id + " was not set up on this connection");
        }
        return writer;
    }

    private static void advance(Writer writer, UUID id, long eventNumber) {
        if (eventNumber < writer.lastEventNumber) {
            throw new WireFormatException("event number of writer " + id + " decreased from " + writer.lastEventNumber
                    + " to " + eventNumber);
        }
        writer.lastEventNumber = eventNumber;
    }

    /** Concatenates a block's complete events, the start of its partial event, and the remainder of that event. */
    private static ByteBuf join(AppendBlock block, AppendBlockEnd end) {
        if (!block.writerId().equals(end.writerId())) {
            throw new WireFormatException("block end from writer " + end.writerId()
                    + " does not match the open block of writer " + block.writerId());
        }
        ByteBuf body = block.data();
        int wholeEventBytes = end.sizeOfWholeEvents();
        if (wholeEventBytes < 0 || wholeEventBytes > body.readableBytes()) {
            throw new WireFormatException("sizeOfWholeEvents must be between 0 and the block size "
                    + body.readableBytes() + ", got " + wholeEventBytes);
        }
        if (wholeEventBytes == body.readableBytes()) {
            return body;
        }
        ByteBuf events = body.slice(body.readerIndex(), wholeEventBytes);
        WireCommand tail =
                decodeTail(body.slice(body.readerIndex() + wholeEventBytes, body.readableBytes() - wholeEventBytes));
        if (tail instanceof WireCommand.PartialEvent partial) {
            return concatenate(events, partial.data(), end.data());
        }
        if (end.data().isReadable()) {
            throw new WireFormatException("AppendBlockEnd must not carry data after a padded block");
        }
        return events;
    }

    /** Decodes the single frame after the complete events, which is either padding or a partial event. */
    private static WireCommand decodeTail(ByteBuf tail) {
        if (tail.readableBytes() < FrameHeader.BYTES) {
            throw new WireFormatException("append block has " + tail.readableBytes() + " unexpected trailing bytes");
        }
        int type = tail.readInt();
        int length = tail.readInt();
        if (length != tail.readableBytes()) {
            throw new WireFormatException("trailing frame length " + length + " does not match the "
                    + tail.readableBytes() + " bytes remaining in the append block");
        }
        WireCommand command = WireDecoder.decode(type, tail);
        if (command instanceof WireCommand.PartialEvent || command instanceof WireCommand.Padding) {
            return command;
        }
        throw new WireFormatException("unexpected " + command.getClass().getSimpleName() + " inside an append block");
    }

    private static ByteBuf concatenate(ByteBuf... parts) {
        // Skip empty parts: the composite would release them, which also releases their parent buffer.
        List<ByteBuf> nonEmpty = new ArrayList<>(parts.length);
        for (ByteBuf part : parts) {
            if (part.isReadable()) {
                nonEmpty.add(part);
            }
        }
        return switch (nonEmpty.size()) {
            case 0 -> Unpooled.EMPTY_BUFFER;
            case 1 -> nonEmpty.get(0);
            default -> Unpooled.wrappedBuffer(nonEmpty.size(), nonEmpty.toArray(new ByteBuf[0]));
        };
    }
}
