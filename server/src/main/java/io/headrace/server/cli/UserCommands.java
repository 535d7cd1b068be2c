/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.security.AccessControl;
import io.headrace.security.AccountFile;
import io.headrace.security.Certificates;
import io.headrace.security.Level;
import io.headrace.server.cli.session.CommonOptions;
import io.headrace.server.cli.session.Identity;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.settings.FileProblem;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code headrace user ...}. */
@Command(
        name = "user",
        description = "Changes who may use a server with --security on, and what he may do. Counts within two seconds.",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class UserCommands {
    private UserCommands() {}

    /** Where the accounts are. */
    static final class File extends CommonOptions {
        @Option(
                names = "--accounts",
                paramLabel = "FILE",
                description = "The file of accounts (also: HEADRACE_ACCOUNTS). Default: ./data/security/accounts.")
        @Nullable
        String accounts;

        private interface Work {
            void run(AccountFile file) throws IOException;
        }

        private Path path() {
            String named = accounts == null
                    ? console().environment().getOrDefault(Settings.ACCOUNTS.variable(), "data/security/accounts")
                    : accounts;
            return Path.of(named).toAbsolutePath();
        }

        private void change(Work work) {
            Path path = path();
            try {
                work.run(new AccountFile(path));
            } catch (IOException e) {
                throw CommandException.failed(path + " cannot be changed: " + FileProblem.of(e));
            } catch (IllegalArgumentException e) {
                throw CommandException.failed(String.valueOf(e.getMessage()));
            }
        }
    }

    @Command(name = "add", description = "Adds a user, who may do nothing yet. Asks for the password.")
    static void add(
            @Mixin File file,
            @Parameters(paramLabel = "USER") String user,
            @Option(
                            names = "--password-file",
                            defaultValue = "",
                            paramLabel = "FILE",
                            description = "Has it in its first line.")
                    String password,
            @Option(
                            names = "--no-password",
                            description = "He will log in with a certificate: see headrace user certificate.")
                    boolean noPassword) {
        file.change(accounts -> accounts.add(
                user,
                noPassword ? AccountFile.randomPassword() : Identity.password(password, "Password of " + user + ": ")));
        file.printer()
                .done(
                        new OutputRow().with("user", user),
                        "added " + user + "; next: headrace user grant " + user + " RESOURCE LEVEL");
    }

    @Command(name = "password", description = "Changes the password of a user.")
    static void password(
            @Mixin File file,
            @Parameters(paramLabel = "USER") String user,
            @Option(
                            names = "--password-file",
                            defaultValue = "",
                            paramLabel = "FILE",
                            description = "Has it in its first line.")
                    String password) {
        file.change(accounts ->
                accounts.changePassword(user, Identity.password(password, "New password of " + user + ": ")));
        file.printer().done(new OutputRow().with("user", user), "changed the password of " + user);
    }

    @Command(
            name = "certificate",
            description = "Makes a certificate by which a user logs in without a password, for two years.")
    static void certificate(
            @Mixin File file,
            @Parameters(paramLabel = "USER") String user,
            @Option(
                            names = "--out",
                            paramLabel = "FILE",
                            description = "Gets the certificate and its private key. Default: ./USER.pem.")
                    @Nullable
                    Path out) {
        Path made = out == null ? Path.of(user + ".pem") : out;
        file.change(accounts -> {
            if (accounts.users().stream().noneMatch(known -> known.name().equals(user))) {
                throw new IllegalArgumentException(
                        "there is no user " + user + ": add him first, with headrace user add " + user);
            }
            if (Files.exists(made)) {
                throw new IllegalArgumentException(
                        made + " exists already: remove it, or name another file with --out");
            }
            Certificates.ofUser(file.path().resolveSibling(""), user, made.toAbsolutePath());
        });
        file.printer()
                .done(
                        new OutputRow().with("user", user).with("file", made),
                        made + " is the certificate of " + user
                                + " with its private key; he uses it with --certificate " + made
                                + ". A server that runs accepts it within seconds");
    }

    @Command(name = "remove", description = "Removes a user. What he has open ends within seconds.")
    static void remove(@Mixin File file, @Parameters(paramLabel = "USER") String user) {
        file.change(accounts -> accounts.remove(user));
        file.printer().done(new OutputRow().with("user", user), "removed " + user);
    }

    @Command(
            name = "grant",
            description =
                    "Gives a user a permission, such as: headrace user grant anna prn::/scope:plant/stream:raw READ")
    static void grant(
            @Mixin File file,
            @Parameters(paramLabel = "USER") String user,
            @Parameters(
                            paramLabel = "RESOURCE",
                            description =
                                    "prn::/ for all scopes, prn::/scope:S, prn::/scope:S/stream:T, .../reader-group:G,"
                                            + " .../key-value-table:K; * stands for anything.")
                    String resource,
            @Parameters(paramLabel = "LEVEL", description = "READ, or READ_UPDATE to change it as well.") Level level) {
        file.change(accounts -> accounts.grant(user, resource, level));
        file.printer()
                .done(
                        new OutputRow()
                                .with("user", user)
                                .with("resource", resource)
                                .with("level", level),
                        user + " has " + level + " on " + resource);
    }

    @Command(name = "revoke", description = "Takes a permission back.")
    static void revoke(
            @Mixin File file,
            @Parameters(paramLabel = "USER") String user,
            @Parameters(paramLabel = "RESOURCE", description = "As it was granted.") String resource) {
        file.change(accounts -> accounts.revoke(user, resource));
        file.printer()
                .done(
                        new OutputRow().with("user", user).with("resource", resource),
                        user + " no longer has a permission for " + resource);
    }

    @Command(
            name = "renew-key",
            description =
                    "Makes a new key for the tokens that clients take to segment stores. Those of the former key count until"
                            + " they expire, so nobody notices; do not renew it twice within token-life.")
    static void renewKey(
            @Mixin CommonOptions common,
            @Option(
                            names = "--signing-keys",
                            defaultValue = "data/security/signing-keys",
                            paramLabel = "FILE",
                            description = "The file of keys. Default: ./data/security/signing-keys.")
                    Path keys) {
        try {
            AccessControl.rotate(keys.toAbsolutePath());
        } catch (IOException e) {
            throw CommandException.failed(keys + " cannot be changed: " + FileProblem.of(e));
        }
        common.printer().done(new OutputRow().with("file", keys), "tokens are signed with a new key");
    }

    @Command(
            name = "list",
            description = "Lists users and their permissions. For a resource the first one that fits counts.")
    static void list(@Mixin File file) {
        file.change(accounts -> {
            accounts.mistakes().forEach(mistake -> file.console().note("headrace: " + mistake));
            file.printer()
                    .list(
                            accounts.users().stream()
                                    .map(user -> new OutputRow()
                                            .with("user", user.name())
                                            .with("permissions", user.grants().toString()))
                                    .toList(),
                            "there are no users");
        });
    }
}
