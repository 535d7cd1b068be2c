/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static io.headrace.flink.source.FlinkInternals.method;
import static io.headrace.flink.source.FlinkInternals.read;

import java.util.Map;
import java.util.Optional;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Excludes a failed subtask from watermark alignment until it reports a watermark. Flink 2.3.0 does so only in a global failover.
 * Otherwise it keeps the earlier watermark, which pauses the other subtasks for as long as this one has no events. It also keeps
 * sending the limit, which fails a subtask that is restored as finished. The source API does not support this, so this class uses
 * Flink internals. Confined to the enumerator thread, which also runs Flink's source coordinator.
 */
final class AlignmentResetter {
    private static final Logger LOG = LoggerFactory.getLogger(AlignmentResetter.class);

    private AlignmentResetter() {}

    static void onReset(SplitEnumeratorContext<?> context, int subtask) {
        try {
            Optional<Object> coordinator = FlinkInternals.sourceCoordinator(context);
            if (coordinator.isPresent()) {
                reset(coordinator.get(), subtask);
            }
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.warn(
                    "Cannot reset watermark alignment with this Flink version; an aligned job may stall or fail after a failover",
                    e);
        }
    }

    private static void reset(Object coordinator, int subtask) throws ReflectiveOperationException {
        Map<?, ?> watermarks = (Map<?, ?>) read(read(coordinator, "combinedWatermark"), "watermarks");
        if (watermarks.containsKey(subtask)) {
            // An idle subtask reports the same, and Flink updates the group's watermark.
            method(coordinator, "handleReportedWatermark", int.class, Watermark.class)
                    .invoke(coordinator, subtask, Watermark.MAX_WATERMARK);
            watermarks.remove(subtask);
        }
    }
}
