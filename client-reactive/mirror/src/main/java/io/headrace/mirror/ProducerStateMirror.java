/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.Names;
import io.headrace.mirror.endpoint.AsyncRepeater;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Copies the sequence numbers of one stream's numbered producers, so that the copy recognizes resent events. They are
 * attributes of the stream's segments and of its mark segment.
 *
 * <p>The state is captured before the data is copied, and applied afterwards. The target thus never discards an event
 * that it lacks, and it has the exact numbers if nothing was written in between. Confined to the event loop.
 */
final class ProducerStateMirror {
    private static final long NOT_COPIED = -1;

    private final StreamName stream;
    private final MirrorSource source;
    private final MirrorTarget target;
    private final MirrorListener listener;

    /** The segments whose attributes may still change, each with its length when they were last copied. */
    private Map<Long, Long> openSegments = Map.of();

    /** The attributes that were last copied to the mark segment. */
    private Map<UUID, Long> copiedEntries = Map.of();

    ProducerStateMirror(StreamName stream, MirrorSource source, MirrorTarget target, MirrorListener listener) {
        this.stream = stream;
        this.source = source;
        this.target = target;
        this.listener = listener;
    }

    /** Captures the changes since the last applied snapshot. A stream without producers costs no requests per segment. */
    Future<Snapshot> capture() {
        StreamName markStream = new StreamName(stream.scope(), Names.markStream(stream.name()));
        return source.head(markStream)
                .compose(head -> {
                    Snapshot snapshot = new Snapshot(markStream, head.firstKey());
                    Future<Map<UUID, Long>> known = copiedEntries.isEmpty()
                            ? list(markStream, head.firstKey())
                            : Future.succeededFuture(copiedEntries);
                    return known.compose(entries -> entries.isEmpty()
                            ? Future.succeededFuture(snapshot)
                            : snapshot.capture().map(snapshot));
                })
                .recover(cause -> {
                    // The segments may have expired or belong to a deleted stream.
                    openSegments = Map.of();
                    return Future.failedFuture(cause);
                });
    }

    private Future<Map<UUID, Long>> list(StreamName owner, long segment) {
        return source.producerAttributes(owner, segment).map(attributes -> {
            if (attributes.isEmpty()) {
                listener.onWarning("producer sequence numbers are not copied, because the source cannot list them");
            }
            return attributes.orElse(Map.of());
        });
    }

    /** Captured state that has yet to be applied. */
    final class Snapshot {
        private final StreamName markStream;
        private final long markSegment;
        private final Map<Long, Long> lengths = new HashMap<>(openSegments);
        private final Map<Long, Map<UUID, Long>> changed = new HashMap<>();
        private final Set<Long> visited = new HashSet<>();
        private Map<UUID, Long> entries = Map.of();

        private Snapshot(StreamName markStream, long markSegment) {
            this.markStream = markStream;
            this.markSegment = markSegment;
        }

        StreamName markStream() {
            return markStream;
        }

        /** Returns whether {@link #apply} would have an effect. */
        boolean hasChanges() {
            return !changed.isEmpty() || !entries.equals(copiedEntries) || !lengths.equals(openSegments);
        }

        /** Reads the entries last, because a producer records its numbers there when it leaves a segment. */
        private Future<Void> capture() {
            Future<Void> started = lengths.isEmpty()
                    ? source.oldestEpoch(stream).map(oldest -> {
                        oldest.segments().forEach(this::discover);
                        return null;
                    })
                    : Future.succeededFuture();
            return started.compose(done -> AsyncRepeater.until(this::captureDiscovered))
                    .compose(done -> list(markStream, markSegment))
                    .map(found -> {
                        entries = found;
                        return null;
                    });
        }

        private void discover(StreamSegment segment) {
            if (!visited.contains(segment.id())) {
                lengths.putIfAbsent(segment.id(), NOT_COPIED);
            }
        }

        /** Returns true if no segment was left to capture. */
        private Future<Boolean> captureDiscovered() {
            List<Long> segments = lengths.keySet().stream().filter(visited::add).toList();
            return BoundedFanOut.forEach(segments, this::captureSegment).map(segments.isEmpty());
        }

        private Future<Void> captureSegment(long id) {
            return source.bounds(stream, id).compose(bounds -> {
                if (bounds.isEmpty()) {
                    return followSuccessors(id);
                }
                long length = bounds.get().end();
                Future<Void> listed = Objects.equals(lengths.put(id, length), length)
                        ? Future.succeededFuture()
                        : SyncPass.ifExists(list(stream, id), found -> changed.put(id, found));
                return bounds.get().isSealed() ? listed.compose(done -> followSuccessors(id)) : listed;
            });
        }

        private Future<Void> followSuccessors(long id) {
            return source.successors(stream, id).map(successors -> {
                if (!successors.isEmpty()) {
                    lengths.remove(id);
                }
                successors.forEach(successor -> discover(successor.segment()));
                return null;
            });
        }

        /** Applies the state. The target must have the mark stream, and all data that the source had at the capture. */
        Future<Void> apply() {
            // The target may already have expired an empty segment.
            return BoundedFanOut.forEach(
                            changed.entrySet(),
                            segment -> SyncPass.ifExists(
                                    target.setProducerAttributes(stream, segment.getKey(), segment.getValue()),
                                    done -> {}))
                    .compose(done -> entries.equals(copiedEntries)
                            ? Future.<Void>succeededFuture()
                            : target.setProducerAttributes(markStream, markSegment, entries))
                    .map(done -> {
                        openSegments = lengths;
                        copiedEntries = entries;
                        return null;
                    });
        }
    }
}
