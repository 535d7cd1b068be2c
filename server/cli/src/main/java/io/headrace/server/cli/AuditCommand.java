/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReadFrom;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.Names;
import io.headrace.server.cli.session.CommandSession;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputFormat;
import io.headrace.server.cli.text.Units;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code headrace audit}. */
@Command(
        name = "audit",
        description = "Prints the audit log of a server with --security on: logins, denied requests and" + " changes.")
final class AuditCommand implements Callable<Integer> {
    private static final StreamName STREAM = new StreamName(Names.SYSTEM_SCOPE, Names.AUDIT_STREAM);

    @Mixin
    private final ServerOptions connection = new ServerOptions();

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "Start of the time range: a duration such as 15min or 7d, or a"
                    + " timestamp such as 2026-12-22T10:00:00Z. Default: 24h.")
    private String since = "24h";

    @Option(names = "--follow", description = "Keeps printing new audit events until Ctrl-C.")
    private boolean follow;

    @Override
    public Integer call() throws InterruptedException {
        Instant begin = parseSince(since);
        connection.run(session -> {
            EventReader<String> reader = session.client().reader(STREAM, Serializers.utf8());
            try {
                StreamCut end = reader.from(ReadFrom.latest()).start().blockingGet();
                EventReader<String> part = reader.from(ReadFrom.time(begin));
                (follow ? part : part.until(end))
                        .events()
                        .map(Event::value)
                        // Seeking by time is approximate and may return earlier events.
                        .filter(line -> !timestampOf(line).isBefore(begin))
                        .blockingForEach(line -> print(session, line));
            } catch (NotFoundException e) {
                throw CommandException.failed(
                        "the audit log is empty; it requires --security on or proxy, and starts with the first login");
            }
        });
        return ExitCode.OK;
    }

    private static Instant parseSince(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeParseException e) {
            return Instant.now().minus(Units.parseDuration(text));
        }
    }

    private static Instant timestampOf(String line) {
        return Instant.parse(new JsonObject(line).getString("time"));
    }

    private static void print(CommandSession session, String line) {
        session.console()
                .out()
                .println(session.printer().output() == OutputFormat.JSON ? line : format(new JsonObject(line)));
        session.console().checkOpen();
    }

    private static String format(JsonObject event) {
        String description = switch (event.getString("event")) {
            case "login" -> "logged in";
            case "login-refused" -> "login failed: " + event.getString("reason");
            case "refused" ->
                "denied " + event.getString("operation") + ": requires " + event.getString("needed") + " on "
                        + event.getString("resource") + ", has " + event.getString("present");
            case "throttled" -> "throttled: " + event.getString("reason");
            case "heavy-use" -> "heavy use: " + event.getString("reason");
            case "in-doubt" -> event.getString("operation") + " " + event.getString("resource") + ", outcome unknown";
            default -> event.getString("operation") + " " + event.getString("resource");
        };
        int repeated = event.getInteger("repeated", 0);
        return String.join(
                "  ",
                event.getString("time"),
                event.getString("principal", "-")
                        + (event.containsKey("subject") ? "/" + event.getString("subject") : ""),
                event.getString("address", "-"),
                description + (repeated == 0 ? "" : " (" + repeated + " more times within a minute)"));
    }
}
