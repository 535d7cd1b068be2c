/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.security.AccessControl;
import io.headrace.security.AccountFile;
import io.headrace.security.GeneratedCertificates;
import io.headrace.security.Level;
import io.headrace.server.cli.session.CommonOptions;
import io.headrace.server.cli.session.Identity;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.settings.IoErrorMessages;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace user} commands. */
@Command(
        name = "user",
        description = "Manages users and permissions for a server with --security on. Changes take effect within two"
                + " seconds.",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class UserCommands {
    private UserCommands() {}

    /** Options that locate the accounts file. */
    static final class AccountsOptions extends CommonOptions {
        @Option(
                names = "--accounts",
                paramLabel = "FILE",
                description = "Accounts file (env: HEADRACE_ACCOUNTS). Default: ./data/security/accounts.")
        @Nullable
        String accounts;

        private interface Action {
            void run(AccountFile file) throws IOException;
        }

        private Path path() {
            String configured = accounts == null
                    ? console().environment().getOrDefault(Settings.ACCOUNTS.variable(), "data/security/accounts")
                    : accounts;
            return Path.of(configured).toAbsolutePath();
        }

        private void withAccounts(Action action) {
            Path path = path();
            try {
                action.run(new AccountFile(path));
            } catch (IOException e) {
                throw CommandException.failed("cannot update " + path + ": " + IoErrorMessages.describe(e));
            } catch (IllegalArgumentException e) {
                throw CommandException.failed(String.valueOf(e.getMessage()));
            }
        }
    }

    @Command(name = "add", description = "Adds a user without permissions. Prompts for the password.")
    static void add(
            @Mixin AccountsOptions file,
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
        file.withAccounts(accounts -> accounts.add(
                user,
                noPassword
                        ? AccountFile.randomPassword()
                        : Identity.readPassword(password, "Password for " + user + ": ")));
        file.printer()
                .printResult(
                        new OutputRow().with("user", user),
                        "added user " + user + "; grant permissions with: headrace user grant " + user
                                + " RESOURCE LEVEL");
    }

    @Command(name = "password", description = "Changes a user's password.")
    static void password(
            @Mixin AccountsOptions file,
            @Parameters(paramLabel = "USER") String user,
            @Option(
                            names = "--password-file",
                            defaultValue = "",
                            paramLabel = "FILE",
                            description = "File whose first line is the password.")
                    String password) {
        file.withAccounts(accounts ->
                accounts.changePassword(user, Identity.readPassword(password, "New password for " + user + ": ")));
        file.printer().printResult(new OutputRow().with("user", user), "changed password for " + user);
    }

    @Command(
            name = "certificate",
            description = "Creates a client certificate for passwordless authentication, valid for two years.")
    static void certificate(
            @Mixin AccountsOptions file,
            @Parameters(paramLabel = "USER") String user,
            @Option(
                            names = "--out",
                            paramLabel = "FILE",
                            description = "Output file for the certificate and private key. Default: ./USER.pem.")
                    @Nullable
                    Path out) {
        Path target = out == null ? Path.of(user + ".pem") : out;
        file.withAccounts(accounts -> {
            if (accounts.users().stream().noneMatch(account -> account.name().equals(user))) {
                throw new IllegalArgumentException(
                        "user " + user + " does not exist; create it with: headrace user add " + user);
            }
            if (Files.exists(target)) {
                throw new IllegalArgumentException(
                        target + " already exists; remove it, or choose another file with --out");
            }
            GeneratedCertificates.generateForUser(file.path().resolveSibling(""), user, target.toAbsolutePath());
        });
        file.printer()
                .printResult(
                        new OutputRow().with("user", user).with("file", target),
                        "created a certificate and private key for " + user + "; use them with --certificate " + target
                                + " (a running server accepts the certificate within seconds)");
    }

    @Command(name = "remove", description = "Removes a user. The user's connections are closed within seconds.")
    static void remove(@Mixin AccountsOptions file, @Parameters(paramLabel = "USER") String user) {
        file.withAccounts(accounts -> accounts.remove(user));
        file.printer().printResult(new OutputRow().with("user", user), "removed user " + user);
    }

    @Command(
            name = "grant",
            description = "Grants a permission to a user. Example: headrace user grant anna"
                    + " prn::/scope:plant/stream:raw READ")
    static void grant(
            @Mixin AccountsOptions file,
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
        file.withAccounts(accounts -> accounts.grant(user, resource, level));
        file.printer()
                .printResult(
                        new OutputRow()
                                .with("user", user)
                                .with("resource", resource)
                                .with("level", level),
                        "granted " + level + " on " + resource + " to " + user);
    }

    @Command(name = "revoke", description = "Revokes a permission from a user.")
    static void revoke(
            @Mixin AccountsOptions file,
            @Parameters(paramLabel = "USER") String user,
            @Parameters(paramLabel = "RESOURCE", description = "The resource, exactly as it was granted.")
                    String resource) {
        file.withAccounts(accounts -> accounts.revoke(user, resource));
        file.printer()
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
            @Mixin CommonOptions common,
            @Option(
                            names = "--signing-keys",
                            defaultValue = "data/security/signing-keys",
                            paramLabel = "FILE",
                            description = "Signing keys file. Default: ./data/security/signing-keys.")
                    Path keys) {
        try {
            AccessControl.rotate(keys.toAbsolutePath());
        } catch (IOException e) {
            throw CommandException.failed("cannot update " + keys + ": " + IoErrorMessages.describe(e));
        }
        common.printer().printResult(new OutputRow().with("file", keys), "rotated the token signing key");
    }

    @Command(
            name = "list",
            description = "Lists users and their permissions. The first permission that matches a resource applies.")
    static void list(@Mixin AccountsOptions file) {
        file.withAccounts(accounts -> {
            accounts.parseErrors().forEach(error -> file.console().note("headrace: " + error));
            file.printer()
                    .list(
                            accounts.users().stream()
                                    .map(user -> new OutputRow()
                                            .with("user", user.name())
                                            .with("permissions", user.grants().toString()))
                                    .toList(),
                            "no users found");
        });
    }
}
