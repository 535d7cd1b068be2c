/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ConflictException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.StreamName;
import io.headrace.server.cli.session.Advice;
import io.headrace.server.cli.session.GroupName;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.session.Subject;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.Units;
import io.headrace.verticles.gateway.data.GroupReset;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code headrace reader-group ...}. */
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
                "Creates a reader group, which begins with the oldest events.",
                "The retention of its streams keeps what the group has not read, up to their --retention-max. That also"
                        + " holds for a group that nobody reads any more: delete it then."
            })
    static void create(
            @Mixin ServerOptions connection,
            @Parameters(index = "0", paramLabel = "SCOPE/GROUP") GroupName group,
            @Parameters(index = "1..*", arity = "1..*", paramLabel = "SCOPE/STREAM", description = "Streams to read.")
                    List<StreamName> streams)
            throws InterruptedException {
        connection.run(Subject.stream(streams.get(0)), session -> {
            try {
                boolean made = session.client()
                        .readerGroups(group.scope())
                        .create(
                                group.name(),
                                ReaderGroupConfiguration.of(streams.toArray(new StreamName[0]))
                                        .withRetention(Retention.BY_CHECKPOINT))
                        .blockingGet();
                session.printer()
                        .done(
                                new OutputRow().with("group", group).with("created", made),
                                made
                                        ? "created the reader group " + group
                                        : "the reader group " + group + " is there already");
            } catch (ConflictException e) {
                throw CommandException.failed(e.getMessage() + "; see headrace reader-group describe " + group);
            }
        });
    }

    @Command(name = "list", description = "Lists the reader groups of a scope.")
    static void list(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE") String scope)
            throws InterruptedException {
        connection.run(Subject.scope(scope), session -> session.printer()
                .list(
                        session.client()
                                .readerGroups(scope)
                                .list()
                                .map(name -> new OutputRow().with("group", scope + "/" + name))
                                .blockingIterable(),
                        "there are no reader groups in " + scope));
    }

    @Command(
            name = "describe",
            description = {
                "Shows a reader group: its readers, the lag of each segment, what was deleted before it was read, and which"
                        + " readers hold up a checkpoint.",
                "Readers report their positions every few seconds."
            })
    static void describe(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE/GROUP") GroupName group)
            throws InterruptedException {
        connection.run(
                Subject.group(group), session -> session.printer().show(new GroupDescription(session, group).row()));
    }

    @Command(
            name = "reset",
            description = {
                "Moves a reader group to another place in its streams; its readers end and have to join again.",
                "Streams that were deleted are dropped from the group."
            })
    static void reset(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/GROUP") GroupName group,
            @Option(
                            names = "--to",
                            required = true,
                            paramLabel = "PLACE",
                            description =
                                    "earliest, latest, time:INSTANT, cut:CUT of one of its streams, or current to stay"
                                            + " where it is.")
                    String place,
            @Option(names = "--dry-run", description = "Only shows what would be read again or skipped.")
                    boolean dryRun)
            throws InterruptedException {
        connection.run(Subject.group(group), session -> {
            GroupReset reset = GroupReset.plan(session.client(), group.scope(), group.name(), place)
                    .blockingGet();
            session.printer()
                    .list(reset.changes().stream().map(GroupCommands::row).toList(), "");
            if (dryRun) {
                session.console().note("nothing was changed; without --dry-run it is done");
            } else {
                if (reset.changes().stream().allMatch(change -> change.cut().isEmpty())) {
                    throw CommandException.failed(
                            "all streams of the group were deleted, so there is nothing left to read: "
                                    + "headrace reader-group delete " + group);
                }
                reset.carryOut().blockingAwait();
                session.console().note("the reader group " + group + " begins anew at " + place);
            }
        });
    }

    @Command(
            name = "skip-damage",
            description = {
                "Moves a reader group past the skipped ranges at which it has stopped; see headrace damage skip.",
                "Only the Pravega client needs this. Close the group's readers first."
            })
    static void skipDamage(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE/GROUP") GroupName group)
            throws InterruptedException {
        connection.run(Subject.group(group), session -> {
            Map<String, Long> moved = session.client()
                    .readerGroups(group.scope())
                    .group(group.name())
                    .skipDamage()
                    .blockingGet();
            if (moved.isEmpty()) {
                throw CommandException.failed(
                        "the reader group " + group + " has no unassigned segment at a skipped range;"
                                + " let its readers read until they fail, then close them");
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
        long more = change.unreadBytesThen() - change.unreadBytes();
        return new OutputRow()
                .with("stream", change.stream())
                .withBytes("unreadBytes", change.unreadBytes())
                .withBytes("unreadBytesThen", change.unreadBytesThen())
                .with("means", more, change.cut().isEmpty() ? "was deleted: is dropped" : meaning(more));
    }

    private static String meaning(long more) {
        if (more == 0) {
            return "nothing changes";
        }
        return more > 0 ? "reads " + Units.bytes(more) + " again" : "skips " + Units.bytes(-more);
    }

    @Command(name = "delete", description = "Deletes a reader group, even if it has readers.")
    static void delete(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE/GROUP") GroupName group)
            throws InterruptedException {
        Subject subject = Subject.group(group);
        connection.run(subject, session -> {
            if (!session.client()
                    .readerGroups(group.scope())
                    .delete(group.name())
                    .blockingGet()) {
                throw Advice.absent("reader group", session.client(), subject);
            }
            session.printer()
                    .done(
                            new OutputRow().with("group", group).with("deleted", true),
                            "deleted the reader group " + group);
        });
    }
}
