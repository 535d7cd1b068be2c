/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ConflictException;
import io.headrace.client.KeyValueTable;
import io.headrace.client.Serializers;
import io.headrace.client.StreamIdentity;
import io.headrace.client.TableChange;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableEntry;
import io.headrace.client.TableKey;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TableRange;
import io.headrace.client.TableVersion;
import io.headrace.server.cli.session.CommandSession;
import io.headrace.server.cli.session.CommandSubject;
import io.headrace.server.cli.session.ErrorAdvisor;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputPrinter;
import io.headrace.server.cli.text.OutputRow;
import io.reactivex.rxjava3.core.Single;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace kvt} commands. */
@Command(
        name = "kvt",
        description = "Manages key-value tables and their entries.",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class TableCommands {
    private static final String KEY_HELP = "Key as text. Write a raw byte as \\x80 and a backslash as \\\\.";

    /** The entries that {@code scan} and {@code watch} print. */
    static final class Selection {
        @Option(
                names = "--prefix",
                paramLabel = "TEXT",
                description = "Prints only keys with this prefix. See headrace kvt get --help for the key syntax.")
        @Nullable
        String prefix;

        @Option(names = "--from", paramLabel = "KEY", description = "First key, inclusive.")
        String from = "";

        @Option(names = "--to", paramLabel = "KEY", description = "Last key, including all keys that start with it.")
        String to = "";

        @Option(
                names = "--limit",
                converter = ArgumentConverters.Count.class,
                paramLabel = "N",
                description = "Maximum number of items to print.")
        long limit = Long.MAX_VALUE;

        TableRange range() {
            if (prefix == null) {
                return TableRange.between(TableKeyFormat.unescape(from), TableKeyFormat.unescape(to));
            }
            if (!from.isEmpty() || !to.isEmpty()) {
                throw CommandException.badUsage("--prefix cannot be combined with --from or --to");
            }
            return TableRange.prefix(TableKeyFormat.unescape(prefix));
        }
    }

    private TableCommands() {}

    @Command(name = "create", description = "Creates a table.")
    static void create(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/TABLE") TableName table,
            @Option(
                            names = "--partitions",
                            defaultValue = "1",
                            paramLabel = "N",
                            description = "Number of table partitions. Default: 1.")
                    int partitions,
            @Option(
                            names = "--key-bytes",
                            defaultValue = "64",
                            paramLabel = "N",
                            description = "Primary key length in bytes. Shorter keys are padded with zero bytes."
                                    + " Default: 64.")
                    int keyBytes,
            @Option(
                            names = "--secondary-bytes",
                            defaultValue = "0",
                            paramLabel = "N",
                            description = "Secondary key length in bytes. Default: 0 (no secondary key).")
                    int secondaryBytes)
            throws InterruptedException {
        TableConfiguration settings = TableConfiguration.of(partitions, keyBytes, secondaryBytes);
        connection.run(CommandSubject.table(table), session -> {
            if (!session.administration().createTable(table, settings).blockingGet()) {
                throw CommandException.failed("table " + table + " already exists");
            }
            session.printer()
                    .printResult(new OutputRow().with("table", table).with("created", true), "created table " + table);
        });
    }

    @Command(name = "list", description = "Lists the tables in a scope.")
    static void list(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE") String scope)
            throws InterruptedException {
        connection.run(
                CommandSubject.scope(scope),
                session -> session.printer()
                        .list(
                                session.administration()
                                        .tables(scope)
                                        .map(table -> new OutputRow().with("table", table))
                                        .blockingIterable(),
                                "no tables in scope " + scope + "; create one with: headrace kvt create " + scope
                                        + "/NAME"));
    }

    @Command(
            name = "segments",
            description = {
                "Lists the table segments in a scope that belong to no table.",
                "Pravega's Python, Go, Node.js and Rust clients keep their reader groups in such segments."
            })
    static void segments(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE") String scope)
            throws InterruptedException {
        connection.run(
                CommandSubject.scope(scope),
                session -> session.printer()
                        .list(
                                session.administration()
                                        .tableSegments(scope)
                                        .map(segment -> new OutputRow().with("segment", segment))
                                        .blockingIterable(),
                                "no table segments outside tables in scope " + scope));
    }

    @Command(name = "describe", description = "Shows a table's ID and settings.")
    static void describe(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE/TABLE") TableName table)
            throws InterruptedException {
        connection.run(CommandSubject.table(table), session -> {
            TableConfiguration settings =
                    session.administration().configuration(table).blockingGet();
            StreamIdentity identity = session.administration().identity(table).blockingGet();
            session.printer()
                    .show(new OutputRow()
                            .with("table", table)
                            .with("id", identity.id().map(UUID::toString).orElse(null))
                            .with("partitions", settings.partitions())
                            .with("keyBytes", settings.primaryKeyBytes())
                            .with("secondaryBytes", settings.secondaryKeyBytes()));
        });
    }

    @Command(name = "delete", description = "Deletes a table and all its entries.")
    static void delete(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE/TABLE") TableName table)
            throws InterruptedException {
        CommandSubject subject = CommandSubject.table(table);
        connection.run(subject, session -> {
            if (!session.administration().deleteTable(table).blockingGet()) {
                throw ErrorAdvisor.missingResource("table", session.client(), subject);
            }
            session.printer()
                    .printResult(new OutputRow().with("table", table).with("deleted", true), "deleted table " + table);
        });
    }

    @Command(name = "get", description = "Prints the value of a key.")
    static void get(
            @Mixin ServerOptions connection,
            @Parameters(index = "0", paramLabel = "SCOPE/TABLE") TableName table,
            @Parameters(index = "1", paramLabel = "KEY", description = KEY_HELP) String key,
            @Option(names = "--secondary", paramLabel = "KEY", description = "Secondary key.") @Nullable
                    String secondary)
            throws InterruptedException {
        connection.run(CommandSubject.table(table), session -> {
            TableKeyFormat keys = keys(session, table);
            TableEntry<TableKey, byte[]> entry =
                    open(session, table).get(keys.parse(key, secondary)).blockingGet();
            if (entry == null) {
                throw CommandException.failed(
                        "key " + key + " does not exist in table " + table + "; see headrace kvt scan " + table);
            }
            session.printer().printResult(row(keys, entry), entry.value());
        });
    }

    @Command(name = "put", description = "Sets the value of a key.")
    static void put(
            @Mixin ServerOptions connection,
            @Parameters(index = "0", paramLabel = "SCOPE/TABLE") TableName table,
            @Parameters(index = "1", paramLabel = "KEY", description = KEY_HELP) String key,
            @Parameters(index = "2", paramLabel = "VALUE") String value,
            @Option(names = "--secondary", paramLabel = "KEY", description = "Secondary key.") @Nullable
                    String secondary,
            @Option(names = "--if-absent", description = "Writes only if the key does not exist.") boolean ifAbsent,
            @Option(
                            names = "--if-version",
                            paramLabel = "VERSION",
                            description = "Writes only if the entry has this version.")
                    @Nullable
                    TableVersion ifVersion)
            throws InterruptedException {
        if (ifAbsent && ifVersion != null) {
            throw CommandException.badUsage("--if-absent and --if-version are mutually exclusive");
        }
        connection.run(CommandSubject.table(table), session -> {
            TableKeyFormat keys = keys(session, table);
            KeyValueTable<TableKey, byte[]> open = open(session, table);
            TableKey tableKey = keys.parse(key, secondary);
            byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
            Single<TableVersion> put = ifVersion != null
                    ? open.putIfVersion(tableKey, bytes, ifVersion)
                    : ifAbsent ? open.putIfAbsent(tableKey, bytes) : open.put(tableKey, bytes);
            try {
                TableVersion version = put.blockingGet();
                session.printer()
                        .printResult(
                                keys.put(new OutputRow(), tableKey).with("version", version), "version " + version);
            } catch (ConflictException e) {
                throw conflictError(e, table, key);
            }
        });
    }

    @Command(name = "remove", description = "Removes a key.")
    static void remove(
            @Mixin ServerOptions connection,
            @Parameters(index = "0", paramLabel = "SCOPE/TABLE") TableName table,
            @Parameters(index = "1", paramLabel = "KEY", description = KEY_HELP) String key,
            @Option(names = "--secondary", paramLabel = "KEY", description = "Secondary key.") @Nullable
                    String secondary,
            @Option(
                            names = "--if-version",
                            paramLabel = "VERSION",
                            description = "Removes the entry only if it has this version.")
                    @Nullable
                    TableVersion ifVersion)
            throws InterruptedException {
        connection.run(CommandSubject.table(table), session -> {
            TableKeyFormat keys = keys(session, table);
            TableKey tableKey = keys.parse(key, secondary);
            KeyValueTable<TableKey, byte[]> open = open(session, table);
            try {
                (ifVersion == null ? open.remove(tableKey) : open.removeIfVersion(tableKey, ifVersion)).blockingAwait();
            } catch (ConflictException e) {
                throw conflictError(e, table, key);
            }
            session.printer().printResult(keys.put(new OutputRow(), tableKey).with("removed", true), "removed " + key);
        });
    }

    @Command(name = "scan", description = "Lists the entries of a table in key order.")
    static void scan(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/TABLE") TableName table,
            @Mixin Selection selection)
            throws InterruptedException {
        connection.run(CommandSubject.table(table), session -> {
            TableKeyFormat keys = keys(session, table);
            session.printer()
                    .list(
                            open(session, table)
                                    .entries(selection.range())
                                    .take(selection.limit)
                                    .map(entry -> row(keys, entry))
                                    .blockingIterable(),
                            "no matching entries in table " + table);
        });
    }

    @Command(name = "watch", description = "Prints the entries of a table and then their changes, until Ctrl-C.")
    static void watch(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/TABLE") TableName table,
            @Mixin Selection selection)
            throws InterruptedException {
        connection.run(CommandSubject.table(table), session -> {
            TableKeyFormat keys = keys(session, table);
            ReadCommands.forEach(
                    open(session, table)
                            .watch(selection.range())
                            .filter(change -> !(change instanceof TableChange.CaughtUp))
                            .take(selection.limit),
                    change -> print(session.printer(), keys, change));
        });
    }

    private static void print(OutputPrinter printer, TableKeyFormat keys, TableChange<TableKey, byte[]> change) {
        if (change instanceof TableChange.Put<TableKey, byte[]> put) {
            TableEntry<TableKey, byte[]> entry = put.entry();
            printer.printResult(
                    row(keys, entry).with("type", "put"),
                    "put " + keys.toText(entry.key()) + " " + TableKeyFormat.escapeAll(ByteBuffer.wrap(entry.value())));
        } else if (change instanceof TableChange.Removed<TableKey, byte[]> removed) {
            printer.printResult(
                    keys.put(new OutputRow(), removed.key()).with("type", "removed"),
                    "removed " + keys.toText(removed.key()));
        } else if (change instanceof TableChange.SnapshotStart) {
            printer.printResult(new OutputRow().with("type", "snapshotStart"), "start of snapshot");
        } else {
            printer.printResult(new OutputRow().with("type", "snapshotEnd"), "end of snapshot");
        }
    }

    private static OutputRow row(TableKeyFormat keys, TableEntry<TableKey, byte[]> entry) {
        return keys.put(new OutputRow(), entry.key())
                .with("value", entry.value(), new String(entry.value(), StandardCharsets.UTF_8))
                .with("version", entry.version());
    }

    private static TableKeyFormat keys(CommandSession session, TableName table) {
        return new TableKeyFormat(session.administration().configuration(table).blockingGet());
    }

    private static KeyValueTable<TableKey, byte[]> open(CommandSession session, TableName table) {
        return session.client().table(table, TableKeySerializer.bytes(), Serializers.bytes());
    }

    private static CommandException conflictError(ConflictException cause, TableName table, String key) {
        return CommandException.failed(cause.getMessage()
                + "; nothing was changed; check the entry with: headrace kvt get -o json " + table + " " + key);
    }
}
