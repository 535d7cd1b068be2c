/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.verticles.host.PartitionRouter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** Finds out whether partitions on any node serve, by sending each a query until it responds. Thread-safe. */
public final class ServingProbe {
    private final List<Target<?, ?>> targets = new ArrayList<>();

    public ServingProbe(
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            PartitionRouter<StreamCommand, StreamReply> streams) {
        for (int index = 0; index < segments.count(); index++) {
            targets.add(new Target<>(segments, index, new SegmentCommand.ListDamage()));
        }
        for (int index = 0; index < streams.count(); index++) {
            targets.add(new Target<>(streams, index, new StreamCommand.ListReaderGroups("", 1)));
        }
    }

    /** Returns the number of partitions that have not responded yet, and queries those without a pending query. */
    int poll() {
        return (int) targets.stream().filter(target -> !target.poll()).count();
    }

    private static final class Target<C, R> implements ReplyTo<R> {
        private final PartitionRouter<C, R> router;
        private final int index;
        private final C query;
        private final AtomicBoolean isSent = new AtomicBoolean();
        private volatile boolean hasResponded;

        Target(PartitionRouter<C, R> router, int index, C query) {
            this.router = router;
            this.index = index;
            this.query = query;
        }

        boolean poll() {
            if (isSent.compareAndSet(false, true)) {
                router.submit(index, query, this);
            }
            return hasResponded;
        }

        @Override
        public void reply(R reply) {
            hasResponded = true;
        }

        @Override
        public void lost(String reason) {
            isSent.set(false);
        }
    }
}
