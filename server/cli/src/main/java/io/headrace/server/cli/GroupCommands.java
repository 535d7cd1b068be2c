/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ConflictException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.spi.admin.GroupReset;
import io.headrace.formats.ResetPosition;
import io.headrace.server.cli.session.CommandSubject;
import io.headrace.server.cli.session.ErrorAdvisor;
import io.headrace.server.cli.session.GroupName;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.Units;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace reader-group} commands. */
@Command(
        name = "reader-group",
        description = "Creates, shows, resets and deletes reader groups.",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class GroupCommands {
    private GroupCommands() {}

    @Command(
            name = "create",
            description = {
                "Creates a reader group that starts at the oldest events.",
                "Streams retain the events that the group has not read, up to their --retention-max."
                        + " This also applies to inactive groups, so delete groups that are no longer used."
            })
    static void create(
            @Mixin ServerOptions connection,
            @Parameters(index = "0", paramLabel = "SCOPE/GROUP") GroupName group,
            @Parameters(index = "1..*", arity = "1..*", paramLabel = "SCOPE/STREAM", description = "Streams to read.")
                    List<StreamName> streams)
            throws InterruptedException {
        connection.run(CommandSubject.stream(streams.get(0)), session -> {
            try {
                boolean created = session.client()
                        .readerGroups(group.scope())
                        .create(group.name(), ReaderGroupConfiguration.of(streams.toArray(new StreamName[0])))
                        .blockingGet();
                session.printer()
                        .printResult(
                                new OutputRow().with("group", group).with("created", created),
                                created
                                        ? "created reader group " + group
                                        : "reader group " + group + " already exists");
            } catch (ConflictException e) {
                throw CommandException.failed(e.getMessage() + "; see headrace reader-group describe " + group);
            }
        });
    }

    @Command(name = "list", description = "Lists the reader groups in a scope.")
    static void list(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE") String scope)
            throws InterruptedException {
        connection.run(
                CommandSubject.scope(scope),
                session -> session.printer()
                        .list(
                                session.client()
                                        .readerGroups(scope)
                                        .list()
                                        .map(name -> new OutputRow().with("group", scope + "/" + name))
                                        .blockingIterable(),
                                "no reader groups in scope " + scope));
    }

    @Command(
            name = "describe",
            description = {
                "Shows a reader group's readers and their last heartbeats, the committed offset and lag per segment,"
                        + " unread data that was deleted, and readers that block a checkpoint.",
                "Readers report their positions every few seconds."
            })
    static void describe(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE/GROUP") GroupName group)
            throws InterruptedException {
        connection.run(
                CommandSubject.group(group),
                session -> session.printer().show(new GroupDescription(session, group).row()));
    }

    @Command(
            name = "reset",
            description = {
                "Resets the position of a reader group. Pravega readers must be restarted.",
                "Deleted streams are removed from the group."
            })
    static void reset(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/GROUP") GroupName group,
            @Option(
                            names = "--to",
                            required = true,
                            paramLabel = "POSITION",
                            description = "New position: earliest, latest, time:INSTANT, cut:CUT (for one of"
                                    + " the group's streams), or current to keep the position.")
                    String position,
            @Option(
                            names = "--dry-run",
                            description =
                                    "Shows how much data would be reread or skipped, without resetting the group.")
                    boolean dryRun)
            throws InterruptedException {
        connection.run(CommandSubject.group(group), session -> {
            GroupReset reset = GroupReset.plan(
                            session.client(), group.scope(), group.name(), new ResetPosition(position))
                    .blockingGet();
            session.printer()
                    .list(reset.changes().stream().map(GroupCommands::row).toList(), "");
            if (dryRun) {
                session.console().note("nothing was changed; omit --dry-run to reset the group");
            } else {
                if (reset.changes().stream().allMatch(change -> change.cut().isEmpty())) {
                    throw CommandException.failed(
                            "all streams of the group were deleted; delete the group with: headrace"
                                    + " reader-group delete " + group);
                }
                reset.execute().blockingAwait();
                session.console().note("reset reader group " + group + " to " + position);
            }
        });
    }

    @Command(
            name = "remove-reader",
            description = {
                "Removes a reader from its group. Other readers resume at its last commit or checkpoint.",
                "Use this for a crashed reader of the Pravega client, or for a reader that is stuck. Stop its process first."
            })
    static void removeReader(
            @Mixin ServerOptions connection,
            @Parameters(index = "0", paramLabel = "SCOPE/GROUP") GroupName group,
            @Parameters(index = "1", paramLabel = "READER", description = "Name, as shown by reader-group describe.")
                    String reader)
            throws InterruptedException {
        StreamName validated = new StreamName(group.scope(), group.name());
        // Uses HTTP so that the server audits the removal. To the server, the client's would be an ordinary append.
        connection
                .http()
                .call(
                        "/v1/scopes/" + validated.scope() + "/readergroups/" + validated.name() + "/remove-reader",
                        new JsonObject().put("reader", reader));
        connection
                .printer()
                .printResult(
                        new OutputRow().with("group", group).with("reader", reader),
                        "removed reader " + reader + " from reader group " + group);
    }

    @Command(
            name = "skip-damage",
            description = {
                "Moves a reader group past the skipped ranges at which it has stopped; see headrace damage skip.",
                "Only the Pravega client needs this. Close the group's readers first."
            })
    static void skipDamage(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE/GROUP") GroupName group)
            throws InterruptedException {
        connection.run(CommandSubject.group(group), session -> {
            Map<String, Long> moved = session.client()
                    .readerGroups(group.scope())
                    .group(group.name())
                    .skipDamage()
                    .blockingGet();
            if (moved.isEmpty()) {
                throw CommandException.failed("reader group " + group
                        + " has no unassigned segment at a skipped range; run its readers until they"
                        + " fail, then close them");
            }
            session.printer()
                    .list(
                            moved.entrySet().stream()
                                    .map(entry -> new OutputRow()
                                            .with("segment", entry.getKey())
                                            .with("resumeOffset", entry.getValue()))
                                    .toList(),
                            "");
        });
    }

    private static OutputRow row(GroupReset.Change change) {
        long deltaBytes = change.unreadBytesAfter() - change.unreadBytes();
        return new OutputRow()
                .with("stream", change.stream())
                .withBytes("unreadBytes", change.unreadBytes())
                .withBytes("unreadBytesThen", change.unreadBytesAfter())
                .with(
                        "means",
                        deltaBytes,
                        change.cut().isEmpty() ? "drops the deleted stream" : describeChange(deltaBytes));
    }

    private static String describeChange(long deltaBytes) {
        if (deltaBytes == 0) {
            return "no change";
        }
        return deltaBytes > 0 ? "rereads " + Units.bytes(deltaBytes) : "skips " + Units.bytes(-deltaBytes);
    }

    @Command(name = "delete", description = "Deletes a reader group, even if it has readers.")
    static void delete(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE/GROUP") GroupName group)
            throws InterruptedException {
        CommandSubject subject = CommandSubject.group(group);
        connection.run(subject, session -> {
            if (!session.client()
                    .readerGroups(group.scope())
                    .delete(group.name())
                    .blockingGet()) {
                throw ErrorAdvisor.missingResource("reader group", session.client(), subject);
            }
            session.printer()
                    .printResult(
                            new OutputRow().with("group", group).with("deleted", true),
                            "deleted reader group " + group);
        });
    }
}
