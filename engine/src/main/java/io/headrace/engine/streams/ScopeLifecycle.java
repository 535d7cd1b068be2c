/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Names;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.Row.ScopeRow;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.ScopeConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CreateScopeStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteScopeStatus;
import io.headrace.engine.streams.api.StreamReply.Exists;
import io.headrace.engine.streams.api.StreamReply.ListStatus;
import io.headrace.engine.streams.api.StreamReply.NamePage;
import io.headrace.engine.streams.api.StreamsOptions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Creates, configures, lists and deletes scopes, including recursive deletion. */
final class ScopeLifecycle implements Workflow {
    /** Maximum number of reader groups, streams or tables deleted per step. */
    private static final int REMOVALS_PER_STEP = 64;

    /** The progress of deleting a scope's streams. Steps cannot read rows, so a call lists each page of them. */
    private static final class StreamRemoval {
        /** Starting each page at the beginning would skip ever more deleted rows. */
        String token = "";

        final Deque<List<Call>> steps = new ArrayDeque<>();

        void onListed(String scope, NamePage page) {
            token = page.names().isEmpty() ? "" : page.token();
            List<StreamName> names = page.names().stream()
                    .map(name -> new StreamName(scope, name))
                    .toList();
            sealAndDelete(names.stream().map(StreamName::withoutMark).distinct().toList());
            // Only mark streams without a stream remain.
            sealAndDelete(names.stream().filter(StreamName::isMark).toList());
        }

        private void sealAndDelete(List<StreamName> names) {
            steps.add(names.stream()
                    .map(name -> WorkflowCalls.to(new StreamCommand.SealStream(name)))
                    .toList());
            steps.add(names.stream()
                    .map(name -> WorkflowCalls.to(new StreamCommand.DeleteStream(name)))
                    .toList());
        }

        List<Call> nextStep(String scope) {
            return steps.isEmpty()
                    ? List.of(WorkflowCalls.to(new StreamCommand.ListStreams(scope, token, REMOVALS_PER_STEP)))
                    : steps.remove();
        }
    }

    /** Keyed by scope. Not persisted. */
    private final Map<String, StreamRemoval> removals = new HashMap<>();

    private final Map<String, TableSegmentRemoval> segmentRemovals = new HashMap<>();

    private List<String> segmentsPartitions = List.of("");

    /** See {@link StreamsMachine#setSegmentsPartitions}. */
    void setSegmentsPartitions(List<String> routingNames) {
        segmentsPartitions = List.copyOf(routingNames);
    }

    /** Creates the system scope if it belongs to this partition and is missing. */
    void createSystemScope(StreamsOptions options, StreamsContext c) {
        if (options.ownsScope(Names.SYSTEM_SCOPE) && c.state().scope(Names.SYSTEM_SCOPE) == null) {
            c.put(new ScopeRow(Names.SYSTEM_SCOPE, randomId(c), c.now(), false));
        }
    }

    void create(StreamCommand.CreateScope command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        if (!Names.isScopeName(command.scope())) {
            c.reply(replyTo, CreateScopeStatus.INVALID_SCOPE_NAME);
        } else if (c.state().scope(command.scope()) != null) {
            c.reply(replyTo, CreateScopeStatus.SCOPE_EXISTS);
        } else if (!c.quota().allowsCreation(command.scope())) {
            c.failQuotaExceeded(replyTo);
        } else if (!c.rejectIfNameNeedsUpgrade(command.scope(), replyTo)) {
            c.put(new ScopeRow(command.scope(), randomId(c), c.now(), false));
            c.reply(replyTo, CreateScopeStatus.SUCCESS);
        }
    }

    void delete(StreamCommand.DeleteScope command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        if (scope == null) {
            c.reply(replyTo, DeleteScopeStatus.SCOPE_NOT_FOUND);
        } else if (command.scope().equals(Names.SYSTEM_SCOPE)) {
            c.reply(replyTo, DeleteScopeStatus.FAILURE);
        } else if (scope.row.removing() || !scope.isEmpty()) {
            c.reply(replyTo, DeleteScopeStatus.SCOPE_NOT_EMPTY);
        } else {
            c.remove(scope.row);
            c.reply(replyTo, DeleteScopeStatus.SUCCESS);
        }
    }

    void deleteRecursive(
            StreamCommand.DeleteScopeRecursive command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        if (scope == null) {
            c.reply(replyTo, DeleteScopeStatus.SUCCESS);
            return;
        }
        if (command.scope().equals(Names.SYSTEM_SCOPE)) {
            c.reply(replyTo, DeleteScopeStatus.FAILURE);
            return;
        }
        String sealError = scope.row.removing()
                ? ""
                : c.state().cache.residentStreams().stream()
                        .filter(stream -> stream.name().scope().equals(command.scope()))
                        .map(PreparedTransactionManager::sealError)
                        .filter(text -> !text.isEmpty())
                        .findFirst()
                        .orElse("");
        if (!sealError.isEmpty()) {
            c.fail(replyTo, Code.INVALID_ARGUMENT, sealError);
            return;
        }
        Subject subject = new Subject.OfScope(command.scope());
        c.park(subject, Event.DELETED, replyTo);
        if (!scope.row.removing()) {
            ScopeRow row = scope.row;
            c.put(new ScopeRow(row.scope(), row.id(), row.createdMillis(), true));
            c.begin(subject, new Work.DeleteScope());
        }
    }

    void configure(StreamCommand.ConfigureScope command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = checkSettings(command.scope(), command.configuration(), replyTo, c);
        if (scope != null && scope.combined != null) {
            c.fail(
                    replyTo,
                    Code.FAILED_PRECONDITION,
                    "cannot configure scope " + command.scope() + ": "
                            + CombinedStreamManager.mustKeep(scope.combined));
        } else if (scope != null) {
            c.put(new Row.ScopeConfigurationRow(command.scope(), command.configuration()));
            c.reply(replyTo, StreamReply.Accepted.INSTANCE);
        }
    }

    /** Returns a scope that can take the given settings. Otherwise sends the rejection, and returns null. */
    static @Nullable ScopeData checkSettings(
            String name, ScopeConfiguration settings, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(name);
        String problem = name.equals(Names.SYSTEM_SCOPE) ? "it is reserved for the server" : settings.findProblem();
        if (scope == null || scope.row.removing()) {
            c.fail(replyTo, Code.NOT_FOUND, "scope " + name + " does not exist");
        } else if (problem != null) {
            c.fail(replyTo, Code.INVALID_ARGUMENT, "cannot configure scope " + name + ": " + problem);
        } else if (!c.quota().allows(new Row.ScopeConfigurationRow(name, settings), scope.configurationRow)) {
            c.failQuotaExceeded(replyTo);
        } else {
            return scope;
        }
        return null;
    }

    void describe(StreamCommand.DescribeScope command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        if (scope == null) {
            c.fail(replyTo, Code.NOT_FOUND, "scope " + command.scope() + " does not exist");
        } else {
            c.reply(
                    replyTo,
                    new StreamReply.ScopeDescription(
                            scope.configuration(),
                            scope.userStreams,
                            scope.combined == null ? null : scope.combined.stream(),
                            MirroredScopeHandler.describe(scope)));
        }
    }

    void exists(StreamCommand.CheckScopeExists command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        c.reply(replyTo, scope == null ? new Exists(false) : new Exists(true, scope.row.id(), scope.row.removing()));
    }

    void list(StreamCommand.ListScopes command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        c.reply(replyTo, page(c.state().scopes.navigableKeySet(), command.token(), command.limit()));
    }

    void listStreams(StreamCommand.ListStreams command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        c.reply(
                replyTo,
                scope == null
                        ? scopeNotFound()
                        : toPage(
                                c.state().streamRows.list(command.scope(), command.token(), pageSize(command.limit())),
                                command.token()));
    }

    void listForTag(StreamCommand.ListStreamsForTag command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        if (scope == null) {
            c.reply(replyTo, scopeNotFound());
            return;
        }
        List<String> tagged = c.state()
                .streamRows
                .listTagged(command.scope(), command.tag(), command.token(), pageSize(command.limit()));
        c.reply(replyTo, toPage(tagged, command.token()));
    }

    void listTables(StreamCommand.ListTables command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        c.reply(
                replyTo,
                scope == null
                        ? scopeNotFound()
                        : page(scope.tables.navigableKeySet(), command.token(), command.limit()));
    }

    static NamePage scopeNotFound() {
        return new NamePage(ListStatus.SCOPE_NOT_FOUND, List.of(), "");
    }

    /** Returns the page after {@code token}, which is the last name on the previous page. */
    static NamePage page(NavigableSet<String> names, String token, int limit) {

        NavigableSet<String> rest = token.isEmpty() ? names : names.tailSet(token, false);
        return toPage(rest.stream().limit(pageSize(limit)).toList(), token);
    }

    private static int pageSize(int limit) {
        return Math.max(1, Math.min(limit, StreamCommand.MAX_PAGE_SIZE));
    }

    private static NamePage toPage(List<String> page, String token) {
        return new NamePage(ListStatus.SUCCESS, page, page.isEmpty() ? token : page.get(page.size() - 1));
    }

    /** Returns the calls that delete the next set of resources, in this order: reader groups, streams, tables, other table segments. */
    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        List<Call> calls = new ArrayList<>();
        ScopeData scope = c.state().scope(((Subject.OfScope) subject).scope());
        if (scope == null) {
            return calls;
        }
        String name = scope.row.scope();
        if (scope.isEmpty()) {
            // Older nodes lack the commands.
            return segmentRemovals
                    .computeIfAbsent(
                            name, key -> new TableSegmentRemoval(name, c.isUpgraded() ? segmentsPartitions : List.of()))
                    .nextStep();
        }
        scope.groups.values().stream()
                .limit(REMOVALS_PER_STEP)
                .forEach(g -> calls.add(WorkflowCalls.to(new StreamCommand.DeleteReaderGroup(
                        name, g.group(), g.configuration().id()))));
        if (calls.isEmpty() && scope.allStreams > 0) {
            return removalOf(name).nextStep(name);
        }
        if (calls.isEmpty()) {
            scope.tables.values().stream()
                    .limit(REMOVALS_PER_STEP)
                    .forEach(t -> calls.add(WorkflowCalls.to(new StreamCommand.DeleteTable(name, t.table()))));
        }
        return calls;
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        String name = ((Subject.OfScope) subject).scope();
        ScopeData scope = c.state().scope(name);
        TableSegmentRemoval segments = segmentRemovals.get(name);
        if (segments != null) {
            segments.onStepCompleted(results);
        }
        if (scope == null || (scope.isEmpty() && segments != null && segments.isDone())) {
            removals.remove(name);
            segmentRemovals.remove(name);
            c.end(subject);
            if (scope != null) {
                c.remove(scope.row);
            }
            c.notifyWaiters(subject, Event.DELETED, DeleteScopeStatus.SUCCESS);
        } else {
            if (!results.streamReplies().isEmpty() && results.streamReplies().get(0) instanceof NamePage page) {
                removalOf(name).onListed(name, page);
            }
            c.start(subject);
        }
    }

    private StreamRemoval removalOf(String scope) {
        return removals.computeIfAbsent(scope, name -> new StreamRemoval());
    }

    private static UUID randomId(StreamsContext c) {
        return new UUID(c.turn().random().nextLong(), c.turn().random().nextLong());
    }
}
