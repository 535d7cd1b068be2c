/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamName;
import io.headrace.client.internal.group.GroupRecord.SetPublished;
import io.vertx.core.Future;
import java.util.List;
import java.util.SortedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Releases the data before a group's last checkpoint for retention. Confined to the event loop. */
final class CheckpointPublisher {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointPublisher.class);

    private CheckpointPublisher() {}

    /** Publishes the last checkpoint to the controller, unless it is already published. */
    static Future<Void> publish(GroupEnvironment environment, GroupState state) {
        SortedMap<String, Long> last = state.checkpoints().last();
        if (state.config().settings().retention() != Retention.BY_CHECKPOINT
                || state.checkpoints().lastPublished()
                || last.isEmpty()) {
            return Future.succeededFuture();
        }
        List<Future<Void>> calls = StreamCutConverter.byStream(last).values().stream()
                .map(cut -> environment.publishCut(state.config(), cut).recover(cause -> tolerate(cut.stream(), cause)))
                .toList();
        return Future.all(calls)
                .compose(published ->
                        environment.update(current -> !current.checkpoints().lastPublished()
                                        && current.checkpoints().last().equals(last)
                                ? List.of(new SetPublished(true))
                                : List.of()))
                .mapEmpty();
    }

    /**
     * A rejection is not fatal: the group may be resetting, the stream may have been deleted, or an older server may
     * require more permissions. Publishing is attempted again at the next checkpoint.
     */
    private static Future<Void> tolerate(StreamName stream, Throwable cause) {
        if (cause instanceof RejectedException) {
            LOG.warn("Cannot release the consumed data of stream {} for retention: {}", stream, cause.getMessage());
            return Future.succeededFuture();
        }
        return cause instanceof ConflictException || cause instanceof NotFoundException
                ? Future.succeededFuture()
                : Future.failedFuture(cause);
    }
}
