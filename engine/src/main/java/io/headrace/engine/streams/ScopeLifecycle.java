/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Names;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.Row.ScopeRow;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CreateScopeStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteScopeStatus;
import io.headrace.engine.streams.api.StreamReply.Exists;
import io.headrace.engine.streams.api.StreamReply.ListStatus;
import io.headrace.engine.streams.api.StreamReply.NamePage;
import io.headrace.engine.streams.api.StreamsOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.UUID;

/** Creates, lists and deletes scopes, including recursive deletion. */
final class ScopeLifecycle implements Workflow {
    /** Maximum number of reader groups, streams or tables deleted per step. */
    private static final int REMOVALS_PER_STEP = 64;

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
        } else if (!c.quota().allowsCreation()) {
            c.failQuotaExceeded(replyTo);
        } else {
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
                : scope.streams.values().stream()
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
                        : page(scope.streams.navigableKeySet(), command.token(), command.limit()));
    }

    void listForTag(StreamCommand.ListStreamsForTag command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        if (scope == null) {
            c.reply(replyTo, scopeNotFound());
            return;
        }
        NavigableSet<String> tagged = scope.streamsByTag.getOrDefault(command.tag(), new TreeSet<>());
        c.reply(replyTo, page(tagged, command.token(), command.limit()));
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
        int size = Math.max(1, Math.min(limit, StreamCommand.MAX_PAGE_SIZE));
        NavigableSet<String> rest = token.isEmpty() ? names : names.tailSet(token, false);
        List<String> page = rest.stream().limit(size).toList();
        return new NamePage(ListStatus.SUCCESS, page, page.isEmpty() ? token : page.get(page.size() - 1));
    }

    /**
     * Returns the calls that delete the next set of resources, in this order: reader groups, streams that have mark
     * streams, other streams, tables.
     */
    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        List<Call> calls = new ArrayList<>();
        ScopeData scope = c.state().scope(((Subject.OfScope) subject).scope());
        if (scope == null) {
            return calls;
        }
        String name = scope.row.scope();
        scope.groups.values().stream()
                .limit(REMOVALS_PER_STEP)
                .forEach(g -> calls.add(WorkflowCalls.to(new StreamCommand.DeleteReaderGroup(
                        name, g.group(), g.configuration().id()))));
        if (calls.isEmpty()) {
            List<StreamData> owners = scope.streams.values().stream()
                    .filter(s -> !s.name().isMark())
                    .limit(REMOVALS_PER_STEP)
                    .toList();
            List<StreamData> round = owners.isEmpty()
                    ? scope.streams.values().stream().limit(REMOVALS_PER_STEP).toList()
                    : owners;
            round.forEach(s -> calls.add(WorkflowCalls.to(
                    s.isSealed() ? new StreamCommand.DeleteStream(s.name()) : new StreamCommand.SealStream(s.name()))));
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
        ScopeData scope = c.state().scope(((Subject.OfScope) subject).scope());
        if (scope == null || scope.isEmpty()) {
            c.end(subject);
            if (scope != null) {
                c.remove(scope.row);
            }
            c.notifyWaiters(subject, Event.DELETED, DeleteScopeStatus.SUCCESS);
        } else {
            c.start(subject);
        }
    }

    private static UUID randomId(StreamsContext c) {
        return new UUID(c.turn().random().nextLong(), c.turn().random().nextLong());
    }
}
