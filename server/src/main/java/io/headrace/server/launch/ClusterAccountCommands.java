/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.security.AccountEditor;
import io.headrace.security.FileSecurityStore;
import io.headrace.security.SecretFiles;
import io.headrace.security.SecurityDocuments;
import io.headrace.security.SecurityStore;
import io.headrace.server.cli.session.BaseCommand;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.security.ClusterSecurityStore;
import io.headrace.server.security.ServerSecurity;
import io.headrace.server.settings.IoErrorMessages;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Parameters;

/** Implements {@code headrace cluster accounts}, whose commands need the cluster certificate instead of a login. */
@Command(
        name = "accounts",
        description = "Exports or imports a cluster's accounts, signing keys and quotas, or resets its administrator.",
        subcommands = {
            ClusterAccountCommands.Export.class,
            ClusterAccountCommands.Import.class,
            ClusterAccountCommands.ResetAdmin.class
        })
final class ClusterAccountCommands extends BaseCommand {

    abstract static class StoreCommand extends ClusterCommands.AdminCommand {
        abstract void run(ClusterSecurityStore store) throws IOException;

        @Override
        final int run(ClusterCommands.Target cluster) {
            if (cluster.logs().certificate().isEmpty()) {
                throw CommandException.badUsage("only a secured cluster has accounts; specify --cluster-certificate");
            }
            try (ClusterSecurityStore store =
                    new ClusterSecurityStore(cluster.logs().zooKeeper())) {
                run(store);
                return ExitCode.OK;
            } catch (FileSystemException e) {
                throw CommandException.failed("cannot access " + e.getFile() + ": " + IoErrorMessages.describe(e));
            } catch (IOException | IllegalArgumentException e) {
                throw CommandException.failed(String.valueOf(e.getMessage()));
            }
        }
    }

    @Command(name = "export", description = "Writes the files accounts, signing-keys and quotas. Keep them secret.")
    static final class Export extends StoreCommand {
        @Parameters(paramLabel = "DIR", description = "Output directory, created if missing.")
        private Path directory;

        @Override
        void run(ClusterSecurityStore store) throws IOException {
            SecurityDocuments documents = store.load();
            FileSecurityStore files = filesIn(Files.createDirectories(directory));
            for (SecurityStore.Document document : SecurityStore.Document.values()) {
                files.update(document, previous -> documents.get(document));
            }
            console().out().println("exported the accounts, signing keys and quotas to " + directory);
        }
    }

    @Command(
            name = "import",
            description = "Replaces all accounts and quotas with the files in a directory, and the signing keys if it"
                    + " has that file. Lists the changes, which apply within two seconds.")
    static final class Import extends StoreCommand {
        @Parameters(paramLabel = "DIR", description = "Directory with the files, as written by export.")
        private Path directory;

        @Override
        void run(ClusterSecurityStore store) throws IOException {
            FileSecurityStore files = filesIn(directory);
            SecurityDocuments documents = SecurityDocuments.read(files);
            new AccountEditor(files).parseErrors().forEach(error -> console().note("headrace: " + error));
            if (!documents.hasUsers()) {
                throw new IOException(files.accounts() + " contains no valid account; nothing was changed");
            }
            store.replace(documents, console().out()::println);
            console().out().println("imported the files in " + directory);
        }
    }

    @Command(
            name = "reset-admin",
            description =
                    "Gives the user admin a new random password and all permissions, and recreates it if necessary.")
    static final class ResetAdmin extends StoreCommand {
        @Parameters(paramLabel = "FILE", description = "Output file for the password.")
        private Path file;

        @Override
        void run(ClusterSecurityStore store) throws IOException {
            // Fail before replacing a password file that is still valid.
            var unused = store.load();
            String password = AccountEditor.randomPassword();
            SecretFiles.replace(file.toAbsolutePath(), (password + "\n").getBytes(StandardCharsets.UTF_8));
            new AccountEditor(store).resetAdministrator(ServerSecurity.ADMIN, password);
            console().out().println("reset the user " + ServerSecurity.ADMIN + "; its password is in " + file);
        }
    }

    private static FileSecurityStore filesIn(Path directory) {
        return FileSecurityStore.beside(directory.resolve(SecurityStore.Document.ACCOUNTS.fileName()));
    }
}
