/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ProtocolException;
import io.headrace.client.internal.format.StateFrames;
import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A group's state as decoded from the bytes of its state segment, without a server. A rebuild uses it to keep the group.
 *
 * @param snapshotOffset the segment offset of the last snapshot
 * @param endOffset the offset after the last complete entry
 * @param highestOffsets the highest offset that the state mentions in each of its segments, by qualified name
 */
public record StoredGroupState(long snapshotOffset, long endOffset, Map<String, Long> highestOffsets) {
    /**
     * Replays consecutive entries, of which the last may be incomplete. Returns empty if they include no snapshot.
     *
     * @param offset the segment offset of the first entry
     * @throws ProtocolException if an entry is invalid
     */
    public static Optional<StoredGroupState> decode(long offset, byte[] entries) {
        GroupModel model = new GroupModel();
        ByteBuf in = Unpooled.wrappedBuffer(entries);
        GroupState state = null;
        long snapshotOffset = 0;
        try {
            for (ByteBuf entry = next(in); entry != null; entry = next(in)) {
                StateFrames.Frame frame = StateFrames.read(entry.slice());
                if (frame instanceof StateFrames.State snapshot) {
                    state = model.states().deserialize(snapshot.bytes().nioBuffer());
                    snapshotOffset = offset + in.readerIndex() - EventFrames.sizeOf(entry);
                } else if (frame instanceof StateFrames.Changes changes && state != null) {
                    state = state.applyAll(changes.all().stream()
                            .map(change -> model.changes().deserialize(change.nioBuffer()))
                            .toList());
                }
            }
        } catch (RuntimeException e) {
            throw new ProtocolException(
                    "invalid state entry near offset " + (offset + in.readerIndex()) + ": " + e.getMessage(), e);
        }
        return state == null
                ? Optional.empty()
                : Optional.of(new StoredGroupState(snapshotOffset, offset + in.readerIndex(), highestOffsets(state)));
    }

    private static @Nullable ByteBuf next(ByteBuf in) {
        return EventFrames.read(in, Integer.MAX_VALUE);
    }

    private static Map<String, Long> highestOffsets(GroupState state) {
        Map<String, Long> highest = new TreeMap<>(state.unassigned());
        state.assigned().values().forEach(highest::putAll);
        state.future().keySet().forEach(segment -> highest.putIfAbsent(segment, 0L));
        // Early successors are in no other part of the state.
        state.progress().keySet().forEach(segment -> highest.putIfAbsent(segment, 0L));
        BiConsumer<String, Long> raise =
                (segment, offset) -> highest.computeIfPresent(segment, (name, known) -> Math.max(known, offset));
        state.lastRead().forEach(raise);
        state.checkpoints().last().forEach(raise);
        state.checkpoints().offsets().values().forEach(offsets -> offsets.forEach(raise));
        state.progress()
                .forEach((segment, progress) ->
                        progress.processed().values().forEach(end -> raise.accept(segment, end)));
        return highest;
    }
}
