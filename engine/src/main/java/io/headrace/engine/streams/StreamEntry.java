/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Names;
import io.headrace.engine.streams.api.StreamName;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stream and its mark stream, either of which may not exist. They are loaded and stored together, because the work on one
 * reads the other.
 */
final class StreamEntry {

    /** The heap usage of an entry without streams, including its nodes in the cache. */
    private static final int EMPTY_BYTES = 256;

    /** Larger entries stay in memory, because decoding them for a request would delay the event loop. */
    private static final long MAX_EVICTABLE_BYTES = 1 << 20;

    final StreamName name;

    // Maintained by StreamCache.
    long chargedBytes;
    long lastUsedMillis;
    boolean isResident;
    boolean isStored;

    private @Nullable StreamData stream;
    private @Nullable StreamData mark;

    StreamEntry(StreamName name) {
        this.name = name;
    }

    /** Returns the stream or the mark stream, depending on the name. */
    @Nullable
    StreamData get(StreamName member) {
        return member.isMark() ? mark : stream;
    }

    private void set(StreamName member, @Nullable StreamData data) {
        if (member.isMark()) {
            mark = data;
        } else {
            stream = data;
        }
    }

    /** Returns the streams that exist. */
    List<StreamData> streams() {
        List<StreamData> existing = new ArrayList<>(2);
        if (stream != null) {
            existing.add(stream);
        }
        if (mark != null) {
            existing.add(mark);
        }
        return existing;
    }

    /** Returns whether the mark stream exists for clients, even if its creation is deferred. */
    boolean listsMark() {
        return mark != null || (stream != null && stream.hasDeferredMark);
    }

    void put(StreamName member, Row row) {
        if (get(member) == null && row instanceof Row.StreamRow created) {
            set(member, new StreamData(created));
            if (member.isMark() && stream != null) {
                stream.hasDeferredMark = false;
            }
        } else {
            StreamRowApplier.put(require(member), row);
        }
    }

    void remove(StreamName member, Row row) {
        if (row instanceof Row.StreamRow) {
            set(member, null);
        } else {
            StreamRowApplier.remove(require(member), row);
        }
    }

    private StreamData require(StreamName member) {
        StreamData data = get(member);
        if (data == null) {
            throw new IllegalStateException("row refers to missing stream " + member);
        }
        return data;
    }

    long heapBytes() {
        long bytes = EMPTY_BYTES + 2L * (name.scope().length() + name.stream().length());
        return bytes + (stream == null ? 0 : stream.heapBytes()) + (mark == null ? 0 : mark.heapBytes());
    }

    /** Returns whether the entry belongs in the snapshot. Depends only on its rows, so that all owners agree. */
    boolean mustBeResident() {
        return mustBeResident(stream) || mustBeResident(mark);
    }

    private static boolean mustBeResident(@Nullable StreamData data) {
        return data != null
                && (data.hasUnfinishedWork()
                        || data.heapBytes() > MAX_EVICTABLE_BYTES
                        // The list of reader groups omits the mirrored ones, without loading any stream.
                        || (!data.isLocallyManaged() && Names.isReaderGroupStream(data.name().stream())));
    }
}
