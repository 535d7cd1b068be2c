/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import java.util.ArrayList;
import java.util.List;

/**
 * Resends each reader group's subscriptions after recovery. This restores subscriptions that version 0.1.0 dropped, or
 * that were lost when the stream's partition was rebuilt. Existing subscriptions keep their positions.
 */
final class SubscriptionRenewal implements Workflow {

    void recovered(ScopeData scope, Context c) {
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
    static boolean isRunning(Row.GroupRow group, Context c) {
        return c.isRunning(new Work.Subject.OfSubscriptions(group.scope(), group.group()));
    }

    @Override
    public List<Call> calls(Work.Subject subject, Context c) {
        Work.Subject.OfSubscriptions of = (Work.Subject.OfSubscriptions) subject;
        Row.GroupRow group = GroupLifecycle.find(of.scope(), of.group(), c);
        List<Call> calls = new ArrayList<>();
        if (group != null) {
            GroupLifecycle.subscribe(group, group.configuration(), calls);
        }
        return calls;
    }

    @Override
    public void completed(Work.Subject subject, Answers answers, Context c) {
        Work.Subject.OfSubscriptions of = (Work.Subject.OfSubscriptions) subject;
        c.release(new Work.Subject.OfGroup(of.scope(), of.group()));
    }
}
