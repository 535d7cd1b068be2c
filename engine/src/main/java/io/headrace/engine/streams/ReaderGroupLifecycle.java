/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Names;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.Row.GroupRow;
import io.headrace.engine.streams.Row.GroupState;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.DeleteGroup;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.Work.UpdateGroup;
import io.headrace.engine.streams.api.InternalCommand.AddSubscriber;
import io.headrace.engine.streams.api.InternalCommand.EnsureStream;
import io.headrace.engine.streams.api.InternalCommand.RemoveSubscriber;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CreateReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.ReaderGroup;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupCreated;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupNames;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupUpdated;
import io.headrace.engine.streams.api.StreamReply.UpdateReaderGroupStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Manages reader groups in the controller. A group has a configuration, a state stream in its scope and, if it takes
 * part in retention, subscriptions to its streams. These streams may belong to other scopes and partitions, and need
 * not exist.
 */
final class ReaderGroupLifecycle implements Workflow {
    private static final long STATE_ROLLOVER_BYTES = 4 << 20;

    void create(StreamCommand.CreateReaderGroup command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        if (!Names.isUserName(command.group())) {
            c.reply(replyTo, new ReaderGroupCreated(CreateReaderGroupStatus.INVALID_RG_NAME, null));
            return;
        }
        if (scope == null || scope.row.removing()) {
            c.reply(replyTo, new ReaderGroupCreated(CreateReaderGroupStatus.SCOPE_NOT_FOUND, null));
            return;
        }
        Subject subject = new Subject.OfGroup(command.scope(), command.group());
        GroupRow group = scope.groups.get(command.group());
        if (group == null) {
            if (c.rejectIfNameNeedsUpgrade(command.group(), replyTo)) {
                return;
            }
            UUID id = command.configuration().id();
            if (id.equals(ReaderGroupConfiguration.NO_ID)) {
                id = new UUID(c.turn().random().nextLong(), c.turn().random().nextLong());
            }
            ReaderGroupConfiguration configuration = command.configuration().with(id, 0);
            GroupRow row = new GroupRow(command.scope(), command.group(), GroupState.CREATING, configuration);
            if (!isValid(configuration)) {
                c.reply(replyTo, new ReaderGroupCreated(CreateReaderGroupStatus.FAILURE, null));
                return;
            }
            if (!checkSize(row, replyTo, c)) {
                return;
            }
            if (!c.quota().allowsCreation(command.scope())) {
                c.failQuotaExceeded(replyTo);
                return;
            }
            c.put(row);
            c.park(subject, Event.CREATED, replyTo);
            c.begin(subject, new Work.CreateGroup());
        } else {
            switch (group.state()) {
                case CREATING -> c.park(subject, Event.CREATED, replyTo);
                case DELETING -> c.enqueue(subject, command, replyTo);
                case ACTIVE, UPDATING -> c.reply(replyTo, created(group));
            }
        }
    }

    void mirror(StreamCommand.MirrorReaderGroup command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        String name = command.scope() + "/" + command.group();
        ReaderGroupConfiguration requested = command.configuration();
        ScopeData scope = c.state().scope(command.scope());
        Subject subject = new Subject.OfGroup(command.scope(), command.group());
        if (scope == null || scope.row.removing()) {
            c.reply(replyTo, new ReaderGroupCreated(CreateReaderGroupStatus.SCOPE_NOT_FOUND, null));
            return;
        }
        GroupRow group = scope.groups.get(command.group());
        GroupRow next = new GroupRow(
                command.scope(),
                command.group(),
                GroupState.UPDATING,
                group == null ? requested : group.configuration());
        if (!Names.isUserName(command.group())) {
            c.reply(replyTo, new ReaderGroupCreated(CreateReaderGroupStatus.INVALID_RG_NAME, null));
        } else if (!isValid(requested)
                || requested.id().equals(ReaderGroupConfiguration.NO_ID)
                || !StreamsContext.fits(with(next, GroupState.ACTIVE, requested))) {
            c.fail(replyTo, Code.INVALID_ARGUMENT, "reader group " + name + " has no ID or an invalid configuration");
        } else if (group != null && (group.state() != GroupState.ACTIVE || SubscriptionRenewal.isRunning(group, c))) {
            c.enqueue(subject, command, replyTo);
        } else if (group != null && !group.configuration().id().equals(requested.id())) {
            c.fail(
                    replyTo,
                    Code.ALREADY_EXISTS,
                    "reader group " + name + " already exists with a different ID; delete it before mirroring");
        } else if (group != null && group.configuration().generation() >= requested.generation()) {
            c.reply(replyTo, created(group));
        } else if (!c.quota().allowsCreation(command.scope())) {
            c.failQuotaExceeded(replyTo);
        } else if (!c.rejectIfNameNeedsUpgrade(command.group(), replyTo)) {
            // The update workflow subscribes the group without touching its state stream.
            c.put(next);
            c.enqueue(subject, command, replyTo);
            c.begin(subject, new UpdateGroup(requested));
        }
    }

    /** Returns whether a group's row can be logged. If not, sends the rejection. */
    private static boolean checkSize(GroupRow row, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        boolean fits = StreamsContext.fits(row);
        if (!fits) {
            c.fail(
                    replyTo,
                    Code.INVALID_ARGUMENT,
                    "the streams and cuts of reader group " + row.scope() + "/" + row.group() + " exceed "
                            + (StreamsContext.MAX_ROW_BYTES >> 10)
                            + " KiB; to follow many streams, give their scope a combined stream and read that");
        }
        return fits;
    }

    private static boolean isValid(ReaderGroupConfiguration configuration) {
        return configuration.retentionType() >= 0
                && configuration.retentionType() <= 2
                && configuration.rolloverBytes() >= 0;
    }

    private static ReaderGroupCreated created(GroupRow group) {
        return new ReaderGroupCreated(CreateReaderGroupStatus.SUCCESS, group.configuration());
    }

    void get(StreamCommand.GetReaderGroup command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        if (c.state().scope(command.scope()) == null) {
            c.fail(replyTo, Code.NOT_FOUND, "scope " + command.scope() + " does not exist");
            return;
        }
        GroupRow group = find(command.scope(), command.group(), c);
        c.reply(
                replyTo,
                group == null || group.state() == GroupState.CREATING
                        ? new ReaderGroup(ReaderGroupStatus.RG_NOT_FOUND, null)
                        : new ReaderGroup(ReaderGroupStatus.SUCCESS, group.configuration()));
    }

    void list(StreamCommand.ListReaderGroups command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        List<String> names = new ArrayList<>();
        int slash = command.after().indexOf('/');
        String firstScope = command.after().substring(0, Math.max(0, slash));
        for (ScopeData scope : c.state().scopes.tailMap(firstScope).values()) {
            String after =
                    scope.row.scope().equals(firstScope) ? command.after().substring(slash + 1) : "";
            scope.groups.tailMap(after, false).keySet().stream()
                    .filter(group -> !isMirrored(scope.row.scope(), group, c))
                    .limit(command.limit() - names.size())
                    .forEach(group -> names.add(scope.row.scope() + "/" + group));
            if (names.size() == command.limit()) {
                break;
            }
        }
        c.reply(replyTo, new ReaderGroupNames(names));
    }

    private static boolean isMirrored(String scope, String group, StreamsContext c) {
        StreamData state = c.state().cachedStream(StreamName.ofReaderGroup(scope, group));
        return state != null && !state.isLocallyManaged();
    }

    void update(StreamCommand.UpdateReaderGroup command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Subject subject = new Subject.OfGroup(command.scope(), command.group());
        GroupRow group = find(command.scope(), command.group(), c);
        if (group == null || group.state() == GroupState.DELETING) {
            c.reply(replyTo, rejected(UpdateReaderGroupStatus.RG_NOT_FOUND));
            return;
        }
        if (group.state() == GroupState.CREATING || SubscriptionRenewal.isRunning(group, c)) {
            c.enqueue(subject, command, replyTo);
            return;
        }
        ReaderGroupConfiguration stored = group.configuration();
        ReaderGroupConfiguration requested = command.configuration();
        if (!requested.id().equals(stored.id()) || requested.generation() != stored.generation()) {
            c.reply(replyTo, rejected(UpdateReaderGroupStatus.INVALID_CONFIG));
            return;
        }
        ReaderGroupConfiguration next = requested.with(stored.id(), stored.generation() + 1);
        if (group.state() == GroupState.UPDATING) {
            if (c.state().work(subject) instanceof UpdateGroup running
                    && running.configuration().equals(next)) {
                c.park(subject, Event.UPDATED, replyTo);
            } else {
                c.reply(replyTo, rejected(UpdateReaderGroupStatus.FAILURE));
            }
            return;
        }
        GroupRow updated = with(group, GroupState.ACTIVE, next);
        if (!isValid(next)) {
            c.reply(replyTo, rejected(UpdateReaderGroupStatus.FAILURE));
            return;
        }
        if (!checkSize(updated, replyTo, c)) {
            return;
        }
        if (!c.quota().allows(updated, group)) {
            c.failQuotaExceeded(replyTo);
            return;
        }
        c.put(with(group, GroupState.UPDATING, stored));
        c.park(subject, Event.UPDATED, replyTo);
        c.begin(subject, new UpdateGroup(next));
    }

    void delete(StreamCommand.DeleteReaderGroup command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Subject subject = new Subject.OfGroup(command.scope(), command.group());
        GroupRow group = find(command.scope(), command.group(), c);
        if (group == null || !group.configuration().id().equals(command.id())) {
            c.reply(replyTo, DeleteReaderGroupStatus.RG_NOT_FOUND);
            return;
        }
        if (SubscriptionRenewal.isRunning(group, c)) {
            c.enqueue(subject, command, replyTo);
            return;
        }
        switch (group.state()) {
            case CREATING, UPDATING -> c.enqueue(subject, command, replyTo);
            case DELETING -> c.park(subject, Event.DELETED, replyTo);
            case ACTIVE -> {
                c.put(with(group, GroupState.DELETING, group.configuration()));
                c.park(subject, Event.DELETED, replyTo);
                c.begin(subject, new DeleteGroup(false));
            }
        }
    }

    private static ReaderGroupUpdated rejected(UpdateReaderGroupStatus status) {
        return new ReaderGroupUpdated(status, 0);
    }

    private static GroupRow with(GroupRow group, GroupState state, ReaderGroupConfiguration configuration) {
        return new GroupRow(group.scope(), group.group(), state, configuration);
    }

    static @Nullable GroupRow find(String scope, String group, StreamsContext c) {
        ScopeData data = c.state().scope(scope);
        return data == null ? null : data.groups.get(group);
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        Subject.OfGroup key = (Subject.OfGroup) subject;
        GroupRow group = find(key.scope(), key.group(), c);
        Work work = c.state().work(subject);
        List<Call> calls = new ArrayList<>();
        if (group == null) {
            return calls;
        }
        ReaderGroupConfiguration stored = group.configuration();
        StreamName state = StreamName.ofReaderGroup(key.scope(), key.group());
        if (work instanceof Work.CreateGroup) {
            subscribe(group, stored, calls);
            long rollover = stored.rolloverBytes() > 0 ? stored.rolloverBytes() : STATE_ROLLOVER_BYTES;
            calls.add(WorkflowCalls.to(new EnsureStream(
                    state,
                    new StreamConfiguration(ScalingPolicy.fixed(1), null, 0, Collections.emptySortedSet(), rollover))));
        } else if (work instanceof UpdateGroup update) {
            SortedSet<StreamName> removed = new TreeSet<>(subscribedStreams(stored));
            removed.removeAll(subscribedStreams(update.configuration()));
            unsubscribe(group, removed, calls);
            subscribe(group, update.configuration(), calls);
        } else if (work instanceof DeleteGroup delete) {
            if (delete.sealed()) {
                calls.add(WorkflowCalls.to(new StreamCommand.DeleteStream(state)));
            } else {
                unsubscribe(group, subscribedStreams(stored), calls);
                calls.add(WorkflowCalls.to(new StreamCommand.SealStream(state)));
            }
        }
        return calls;
    }

    /** Returns the streams that a group with this configuration subscribes to. */
    private static SortedSet<StreamName> subscribedStreams(ReaderGroupConfiguration configuration) {
        SortedSet<StreamName> streams = new TreeSet<>();
        if (configuration.isSubscriber()) {
            streams.addAll(configuration.startCuts().keySet());
            streams.addAll(configuration.endCuts().keySet());
        }
        return streams;
    }

    static void subscribe(GroupRow group, ReaderGroupConfiguration configuration, List<Call> calls) {
        for (StreamName stream : subscribedStreams(configuration)) {
            calls.add(WorkflowCalls.to(new AddSubscriber(
                    stream,
                    subscriber(group),
                    configuration.id(),
                    configuration.generation(),
                    configuration.startCuts().getOrDefault(stream, StreamCut.UNBOUNDED))));
        }
    }

    private static void unsubscribe(GroupRow group, SortedSet<StreamName> streams, List<Call> calls) {
        for (StreamName stream : streams) {
            calls.add(WorkflowCalls.to(new RemoveSubscriber(
                    stream, subscriber(group), group.configuration().id())));
        }
    }

    private static String subscriber(GroupRow group) {
        return group.scope() + "/" + group.group();
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        Subject.OfGroup key = (Subject.OfGroup) subject;
        GroupRow group = find(key.scope(), key.group(), c);
        Work work = c.state().work(subject);
        if (group == null) {
            return;
        }
        if (work instanceof Work.CreateGroup) {
            GroupRow active = with(group, GroupState.ACTIVE, group.configuration());
            c.put(active);
            c.end(subject);
            c.notifyWaiters(subject, Event.CREATED, created(active));
        } else if (work instanceof UpdateGroup update) {
            c.put(with(group, GroupState.ACTIVE, update.configuration()));
            c.end(subject);
            c.notifyWaiters(
                    subject,
                    Event.UPDATED,
                    new ReaderGroupUpdated(
                            UpdateReaderGroupStatus.SUCCESS,
                            update.configuration().generation()));
        } else if (work instanceof DeleteGroup delete && !delete.sealed()) {
            c.begin(subject, new DeleteGroup(true));
        } else if (work instanceof DeleteGroup) {
            c.end(subject);
            c.remove(group);
            c.notifyWaiters(subject, Event.DELETED, DeleteReaderGroupStatus.SUCCESS);
        }
    }
}
