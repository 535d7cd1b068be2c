/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.security.AccessControl;
import io.headrace.security.AccountEditor;
import io.headrace.security.GeneratedCertificates;
import io.headrace.security.Level;
import io.headrace.server.cli.session.CliHttpClient;
import io.headrace.server.cli.session.Identity;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.settings.IoErrorMessages;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace user} commands. */
@Command(
        name = "user",
        description = "Manages the users, permissions and quotas of a server or cluster with --security on. Changes"
                + " take effect on all nodes within two seconds.",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class UserCommands {
    private static final String ACCOUNTS = "/v1/accounts";

    private UserCommands() {}

    private static String resourceOf(String user) {
        return ACCOUNTS + "/" + encode(user);
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /** Returns the permissions of each user, in the order in which they apply. */
    private static Map<String, String> users(AccountOptions target) {
        Map<String, String> users = new LinkedHashMap<>();
        Optional<CliHttpClient> server = target.server();
        if (server.isPresent()) {
            JsonArray accounts = server.get().send("GET", ACCOUNTS, null).getJsonArray("accounts");
            for (int i = 0; i < accounts.size(); i++) {
                JsonObject account = accounts.getJsonObject(i);
                users.put(
                        account.getString("user"),
                        account.getJsonArray("permissions").stream()
                                .map(String::valueOf)
                                .collect(Collectors.joining(";")));
            }
        } else {
            target.withFiles(AccountEditor::parseErrors)
                    .forEach(error -> target.console().note("headrace: " + error));
            target.withFiles(AccountEditor::users)
                    .forEach(user -> users.put(user.name(), user.grants().toString()));
        }
        return users;
    }

    @Command(name = "add", description = "Adds a user without permissions. Prompts for the password.")
    static void add(
            @Mixin AccountOptions target,
            @Parameters(paramLabel = "USER") String user,
            @Option(
                            names = "--password-file",
                            defaultValue = "",
                            paramLabel = "FILE",
                            description = "File whose first line is the password.")
                    String password,
            @Option(
                            names = "--no-password",
                            description = "Creates a user for certificate authentication only. See headrace user"
                                    + " certificate.")
                    boolean noPassword) {
        String secret = noPassword
                ? AccountEditor.randomPassword()
                : Identity.readPassword(password, "Password for " + user + ": ");
        target.change(
                "POST", ACCOUNTS, JsonObject.of("user", user, "password", secret), files -> files.add(user, secret));
        target.printer()
                .printResult(
                        new OutputRow().with("user", user),
                        "added user " + user + "; grant permissions with: headrace user grant " + user
                                + " RESOURCE LEVEL");
    }

    @Command(name = "password", description = "Changes a user's password.")
    static void password(
            @Mixin AccountOptions target,
            @Parameters(paramLabel = "USER") String user,
            @Option(
                            names = "--password-file",
                            defaultValue = "",
                            paramLabel = "FILE",
                            description = "File whose first line is the password.")
                    String password) {
        String secret = Identity.readPassword(password, "New password for " + user + ": ");
        target.change(
                "PUT",
                resourceOf(user) + "/password",
                JsonObject.of("password", secret),
                files -> files.changePassword(user, secret));
        target.printer().printResult(new OutputRow().with("user", user), "changed password for " + user);
    }

    @Command(
            name = "certificate",
            description = "Creates a client certificate for passwordless authentication, valid for two years.")
    static void certificate(
            @Mixin AccountOptions target,
            @Parameters(paramLabel = "USER") String user,
            @Option(
                            names = "--out",
                            paramLabel = "FILE",
                            description = "Output file for the certificate and private key. Default: ./USER.pem.")
                    @Nullable
                    Path out,
            @Option(
                            names = "--directory",
                            paramLabel = "DIR",
                            description = "Directory of the CA for users, created on first use. Default: that of the"
                                    + " accounts file.")
                    @Nullable
                    Path directory) {
        Path file = out == null ? Path.of(user + ".pem") : out;
        Path authority = directory == null ? target.path().resolveSibling("") : directory.toAbsolutePath();
        if (!users(target).containsKey(user)) {
            throw CommandException.failed(
                    "user " + user + " does not exist; create it with: headrace user add " + user);
        }
        if (Files.exists(file)) {
            throw CommandException.failed(file + " already exists; remove it, or choose another file with --out");
        }
        try {
            GeneratedCertificates.generateForUser(authority, user, file.toAbsolutePath());
        } catch (IOException e) {
            throw CommandException.failed("cannot create a certificate with the CA in " + authority + " ("
                    + IoErrorMessages.describe(e) + "); select its directory with --directory");
        }
        target.printer()
                .printResult(
                        new OutputRow().with("user", user).with("file", file),
                        "created a certificate and private key for " + user + "; use them with --certificate " + file
                                + " (a running server accepts the certificate within seconds)");
    }

    @Command(name = "remove", description = "Removes a user. The user's connections are closed within seconds.")
    static void remove(@Mixin AccountOptions target, @Parameters(paramLabel = "USER") String user) {
        target.change("DELETE", resourceOf(user), null, files -> files.remove(user));
        target.printer().printResult(new OutputRow().with("user", user), "removed user " + user);
    }

    @Command(
            name = "grant",
            description = "Grants a permission to a user. Example: headrace user grant anna"
                    + " prn::/scope:plant/stream:raw READ")
    static void grant(
            @Mixin AccountOptions target,
            @Parameters(paramLabel = "USER") String user,
            @Parameters(
                            paramLabel = "RESOURCE",
                            description = "prn::/ for all scopes, prn::/scope:S, prn::/scope:S/stream:T,"
                                    + " .../reader-group:G or .../key-value-table:K. Use * as a wildcard.")
                    String resource,
            @Parameters(
                            paramLabel = "LEVEL",
                            description = "READ to read, APPEND to add events to a stream, READ_APPEND for both, or"
                                    + " READ_UPDATE for full access.")
                    Level level) {
        target.change(
                "PUT",
                resourceOf(user) + "/permissions",
                JsonObject.of("resource", resource, "level", level.name()),
                files -> files.grant(user, resource, level));
        target.printer()
                .printResult(
                        new OutputRow()
                                .with("user", user)
                                .with("resource", resource)
                                .with("level", level),
                        "granted " + level + " on " + resource + " to " + user);
    }

    @Command(name = "revoke", description = "Revokes a permission from a user.")
    static void revoke(
            @Mixin AccountOptions target,
            @Parameters(paramLabel = "USER") String user,
            @Parameters(paramLabel = "RESOURCE", description = "The resource, exactly as it was granted.")
                    String resource) {
        target.change(
                "DELETE",
                resourceOf(user) + "/permissions?resource=" + encode(resource),
                null,
                files -> files.revoke(user, resource));
        target.printer()
                .printResult(
                        new OutputRow().with("user", user).with("resource", resource),
                        "revoked permission on " + resource + " from " + user);
    }

    @Command(
            name = "revoke-tickets",
            description =
                    "Ends the tickets of one subject on all nodes of a running server, and closes its connections.")
    static void revokeTickets(
            @Mixin ServerOptions server,
            @Parameters(paramLabel = "ISSUER", description = "The issuer of the tickets: user:NAME or token:NAME.")
                    String issuer,
            @Parameters(paramLabel = "SUBJECT", description = "The subject that the issuer gave to the tickets.")
                    String subject,
            @Option(
                            names = "--block",
                            paramLabel = "TIME",
                            description = "Also refuses new tickets for the subject for this long, at most 24h.")
                    @Nullable
                    Duration block)
            throws InterruptedException {
        server.http()
                .delete("/v1/tickets?issuer=" + URLEncoder.encode(issuer, StandardCharsets.UTF_8) + "&subject="
                        + URLEncoder.encode(subject, StandardCharsets.UTF_8)
                        + (block == null ? "" : "&block=" + block.toSeconds()));
        server.printer()
                .printResult(
                        new OutputRow().with("issuer", issuer).with("subject", subject),
                        "revoked the tickets that " + issuer + " issued to " + subject);
    }

    @Command(
            name = "renew-key",
            description = "Rotates the key that signs segment store tokens. Tokens signed with the previous"
                    + " key remain valid until they expire, so clients are not affected. Do not rotate"
                    + " twice within token-ttl.")
    static void renewKey(
            @Mixin AccountOptions target,
            @Option(
                            names = "--signing-keys",
                            paramLabel = "FILE",
                            description =
                                    "Edits this file instead of contacting a server. Default: signing-keys next to"
                                            + " the accounts file.")
                    @Nullable
                    Path keys) {
        if (keys == null) {
            target.change("POST", "/v1/signing-keys", new JsonObject(), AccountEditor::rotateSigningKey);
        } else {
            try {
                AccessControl.rotate(keys.toAbsolutePath());
            } catch (IOException e) {
                throw CommandException.failed("cannot update " + keys + ": " + IoErrorMessages.describe(e));
            }
        }
        target.printer().printResult(new OutputRow().with("rotated", true), "rotated the token signing key");
    }

    @Command(
            name = "quota",
            description = "Sets or removes a quota. Example: headrace user quota sensor in=20MB/s connections=50")
    static void quota(
            @Mixin AccountOptions target,
            @Parameters(index = "0", paramLabel = "USER", description = "A user, token:NAME, or * for all others.")
                    String user,
            @Parameters(
                            index = "1..*",
                            arity = "1..*",
                            paramLabel = "LIMIT",
                            description = "in=RATE, out=RATE, connections=N or streams=N; or none to remove the quota.")
                    List<String> words) {
        String limits = words.equals(List.of("none")) ? "" : String.join(" ", words);
        target.change(
                "PUT",
                resourceOf(user) + "/quota",
                JsonObject.of("limits", limits),
                files -> files.setQuota(user, limits));
        target.printer()
                .printResult(
                        new OutputRow().with("user", user).with("quota", limits),
                        (limits.isEmpty() ? "removed" : "set") + " the quota of " + user);
    }

    @Command(name = "quotas", description = "Lists the quotas.")
    static void quotas(@Mixin AccountOptions target) {
        Map<String, ?> quotas = target.server()
                .<Map<String, ?>>map(server -> server.send("GET", ACCOUNTS, null)
                        .getJsonObject("quotas", new JsonObject())
                        .getMap())
                .orElseGet(() -> target.withFiles(AccountEditor::quotas));
        target.printer().list(toRows(quotas, "quota"), "no quotas found");
    }

    @Command(
            name = "list",
            description = "Lists users and their permissions. The first permission that matches a resource applies.")
    static void list(@Mixin AccountOptions target) {
        target.printer().list(toRows(users(target), "permissions"), "no users found");
    }

    private static List<OutputRow> toRows(Map<String, ?> byUser, String column) {
        return byUser.entrySet().stream()
                .map(entry -> new OutputRow().with("user", entry.getKey()).with(column, entry.getValue()))
                .toList();
    }
}
