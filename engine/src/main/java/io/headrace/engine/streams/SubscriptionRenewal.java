/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import java.util.ArrayList;
import java.util.List;

/**
 * Resends each reader group's subscriptions after recovery. This restores subscriptions that were lost
 * when the stream's partition was rebuilt. Existing subscriptions keep their positions.
 */
final class SubscriptionRenewal implements Workflow {

    void recovered(ScopeData scope, StreamsContext c) {
        for (Row.GroupRow group : scope.groups.values()) {
            if (group.state() == Row.GroupState.ACTIVE && group.configuration().isSubscriber()) {
                c.start(new Work.Subject.OfSubscriptions(group.scope(), group.group()));
            }
        }
    }

    /**
     * Returns whether a renewal is in progress. Changes to the group must wait for it, because a retried call could
     * undo an unsubscription.
     */
    static boolean isRunning(Row.GroupRow group, StreamsContext c) {
        return c.isRunning(new Work.Subject.OfSubscriptions(group.scope(), group.group()));
    }

    @Override
    public List<Call> calls(Work.Subject subject, StreamsContext c) {
        Work.Subject.OfSubscriptions key = (Work.Subject.OfSubscriptions) subject;
        Row.GroupRow group = ReaderGroupLifecycle.find(key.scope(), key.group(), c);
        List<Call> calls = new ArrayList<>();
        if (group != null) {
            ReaderGroupLifecycle.subscribe(group, group.configuration(), calls);
        }
        return calls;
    }

    @Override
    public void onStepCompleted(Work.Subject subject, CallResults results, StreamsContext c) {
        Work.Subject.OfSubscriptions key = (Work.Subject.OfSubscriptions) subject;
        c.release(new Work.Subject.OfGroup(key.scope(), key.group()));
    }
}
