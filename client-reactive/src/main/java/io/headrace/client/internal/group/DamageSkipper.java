/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ConflictException;
import io.headrace.client.DamagedDataException;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderOptions;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.read.SegmentPage;
import io.headrace.client.internal.revision.SharedState;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Advances a group's unassigned segments past damaged ranges that an operator has skipped. Must be called on the event
 * loop.
 */
final class DamageSkipper {
    /** A synthetic reader that exists only within one atomic state update. */
    private static final String SYNTHETIC_READER = "skipping-damage";

    private DamageSkipper() {}

    static Future<SortedMap<String, Long>> skip(LoopResources resources, SharedState<GroupState, GroupRecord> shared) {
        return shared.fetch().compose(before -> {
            SortedMap<String, Long> moves = new TreeMap<>();
            Future<Long> probed = Future.succeededFuture();
            for (Map.Entry<String, Long> entry : before.unassigned().entrySet()) {
                long offset = entry.getValue();
                probed = probed.compose(previous -> resumeOffset(resources, entry.getKey(), offset))
                        .map(resume -> {
                            if (resume > offset) {
                                moves.put(entry.getKey(), resume);
                            }
                            return resume;
                        });
            }
            return probed.compose(all -> shared.update(current -> records(before, current, moves)))
                    .map(moves);
        });
    }

    /** Resolves the offset at which to resume. The offset is unchanged unless its event overlaps a skipped range. */
    private static Future<Long> resumeOffset(LoopResources resources, String segment, long offset) {
        if (offset < 0) {
            return Future.succeededFuture(offset);
        }
        return SegmentOperations.info(resources, segment)
                .compose(info -> SegmentPage.read(
                        resources,
                        segment,
                        offset,
                        info.writeOffset(),
                        ReaderOptions.defaults().maxEventBytes(),
                        1))
                .map(offset)
                .recover(cause -> {
                    if (cause instanceof DamagedDataException damage && damage.resumeOffset() > offset) {
                        return resumeOffset(resources, segment, damage.resumeOffset());
                    }
                    boolean isHandledByReaders = cause instanceof DamagedDataException
                            || cause instanceof TruncatedException
                            || cause instanceof NotFoundException;
                    return isHandledByReaders ? Future.succeededFuture(offset) : Future.failedFuture(cause);
                });
    }

    private static List<GroupRecord> records(GroupState before, GroupState current, Map<String, Long> moves) {
        if (moves.isEmpty()) {
            return List.of();
        }
        List<GroupRecord> records = new ArrayList<>();
        records.add(new GroupRecord.AddReader(SYNTHETIC_READER));
        moves.forEach((segment, offset) -> {
            if (!Objects.equals(
                    before.unassigned().get(segment), current.unassigned().get(segment))) {
                throw new ConflictException(
                        "segment " + segment + " was acquired by a reader; close all readers and retry");
            }
            records.add(new GroupRecord.AcquireSegment(SYNTHETIC_READER, segment));
            records.add(new GroupRecord.ReleaseSegment(SYNTHETIC_READER, segment, offset));
        });
        records.add(new GroupRecord.RemoveReader(SYNTHETIC_READER, Map.of()));
        return Collections.unmodifiableList(records);
    }
}
