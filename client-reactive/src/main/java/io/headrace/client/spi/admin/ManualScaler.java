/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi.admin;

import io.headrace.client.Administration;
import io.headrace.client.KeyRange;
import io.headrace.client.ScalingPolicy;
import io.headrace.client.SealedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.reactivex.rxjava3.core.Completable;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Scales a stream manually. */
public final class ManualScaler {
    private ManualScaler() {}

    /**
     * Scales a stream to the given number of segments with equal key ranges. Completes when the new segments accept
     * writes.
     *
     * @return a completable that fails with {@link IllegalArgumentException} if the scaling policy requires more
     *     segments, or with {@link io.headrace.client.ConflictException} if the stream is already scaling
     */
    public static Completable scale(Administration administration, StreamName stream, int segments) {
        return administration.configuration(stream).flatMapCompletable(settings -> {
            if (settings.scaling() instanceof ScalingPolicy.Fixed) {
                // Updating the policy also scales the stream, and keeps the configuration consistent.
                return administration.updateStream(stream, settings.withScaling(new ScalingPolicy.Fixed(segments)));
            }
            int minSegments = settings.scaling().minSegments();
            if (segments < minSegments) {
                throw new IllegalArgumentException("scaling policy of stream " + stream + " requires at least "
                        + minSegments + " segments, got " + segments + "; update the policy first");
            }
            return replaceSegments(administration, stream, segments);
        });
    }

    private static Completable replaceSegments(Administration administration, StreamName stream, int segments) {
        List<KeyRange> ranges = IntStream.range(0, segments)
                .mapToObj(i -> new KeyRange((double) i / segments, (double) (i + 1) / segments))
                .toList();
        return administration.currentSegments(stream).flatMapCompletable(active -> {
            if (active.isEmpty()) {
                throw new SealedException("stream " + stream + " is sealed");
            }
            Set<Long> current = active.stream().map(StreamSegment::id).collect(Collectors.toSet());
            return administration.scale(stream, current, ranges);
        });
    }
}
