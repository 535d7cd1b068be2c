/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.Loop;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, recovers and deletes ledgers. Requests are handed to a background thread, because the client may look up
 * bookies before it returns; answers arrive on the loop given.
 */
final class Ledgers {
    private static final Logger LOG = LoggerFactory.getLogger(Ledgers.class);
    private static final byte[] NO_PASSWORD = {};
    private static final String APPLICATION = "application";
    private static final String PARTITION = "partition";
    private static final String PURPOSE = "purpose";
    private static final byte[] HEADRACE = utf8("headrace");

    private final BookKeeper client;
    private final LogOptions options;
    private final Executor background;

    Ledgers(BookKeeper client, LogOptions options, Executor background) {
        this.client = client;
        this.options = options;
        this.background = background;
    }

    /**
     * Writes an entry to a ledger of its own and deletes that ledger. Blocks, for some seconds if bookies do not answer.
     *
     * @throws LogException if the entry was not stored
     */
    void tryWriting() throws InterruptedException {
        try {
            LedgerHandle ledger = client.createLedger(
                    options.ensembleSize(),
                    options.writeQuorum(),
                    options.ackQuorum(),
                    DigestType.CRC32C,
                    NO_PASSWORD,
                    Map.of(APPLICATION, HEADRACE, PURPOSE, utf8("trial")));
            try {
                ledger.addEntry(HEADRACE);
                ledger.close();
            } finally {
                client.asyncDeleteLedger(
                        ledger.getId(),
                        (rc, context) -> LOG.debug("deleting trial ledger {}: {}", ledger.getId(), rc),
                        null);
            }
        } catch (BKException e) {
            throw failure("writing to the bookies", e.getCode());
        }
    }

    /** Creates a ledger for the log of a partition. Its metadata tells operators what it is for. */
    void create(String partition, Loop loop, Callback<LedgerHandle> created) {
        Map<String, byte[]> properties =
                Map.of(APPLICATION, HEADRACE, PARTITION, utf8(partition), PURPOSE, utf8("log"));
        run(
                loop,
                created,
                () -> client.asyncCreateLedger(
                        options.ensembleSize(),
                        options.writeQuorum(),
                        options.ackQuorum(),
                        DigestType.CRC32C,
                        NO_PASSWORD,
                        (rc, handle, context) ->
                                answer("creating a ledger for " + partition, rc, handle, loop, created),
                        null,
                        properties));
    }

    /** Whether a ledger belongs to the log of a partition, and not to another program that uses the same bookies. */
    static boolean isOfLog(LedgerMetadata ledger) {
        Map<String, byte[]> properties = ledger.getCustomMetadata();
        return Arrays.equals(properties.get(APPLICATION), HEADRACE)
                && Arrays.equals(properties.get(PURPOSE), utf8("log"));
    }

    /** The partition of a ledger for which {@link #isOfLog} holds. */
    static String partitionOf(LedgerMetadata ledger) {
        return new String(ledger.getCustomMetadata().getOrDefault(PARTITION, new byte[0]), StandardCharsets.UTF_8);
    }

    /**
     * Opens a ledger for reading. If it is not closed, its writer is fenced, what can be read of it is made durable, and
     * it is closed after its last entry.
     *
     * @param recovered fails with CORRUPT if there is no such ledger
     */
    void recover(long id, Loop loop, Callback<LedgerHandle> recovered) {
        run(
                loop,
                recovered,
                () -> client.asyncOpenLedger(
                        id,
                        DigestType.CRC32C,
                        NO_PASSWORD,
                        (rc, handle, context) -> answer("recovering ledger " + id, rc, handle, loop, recovered),
                        null));
    }

    /** Runs {@code action} on the loop if the metadata says that a ledger is closed; does nothing if it cannot be read. */
    void ifClosed(long id, Loop loop, Runnable action) {
        var unused = client.getLedgerManager().readLedgerMetadata(id).thenAccept(ledger -> {
            if (ledger.getValue().isClosed()) {
                loop.execute(action);
            }
        });
    }

    /** Deletes a ledger; one that is gone already counts as deleted. */
    void delete(long id, Loop loop, Callback<Done> deleted) {
        run(
                loop,
                deleted,
                () -> client.asyncDeleteLedger(
                        id,
                        (rc, context) -> answer(
                                "deleting ledger " + id,
                                rc == BKException.Code.NoSuchLedgerExistsOnMetadataServerException
                                        ? BKException.Code.OK
                                        : rc,
                                Done.DONE,
                                loop,
                                deleted),
                        null));
    }

    /** What a BookKeeper return code means to the owner of a log. */
    static LogException failure(String what, int rc) {
        LogException.Kind kind =
                switch (rc) {
                    case BKException.Code.LedgerFencedException -> LogException.Kind.FENCED;
                    case BKException.Code.NoSuchEntryException,
                            BKException.Code.NoSuchLedgerExistsException,
                            BKException.Code.NoSuchLedgerExistsOnMetadataServerException,
                            BKException.Code.DigestMatchException,
                            BKException.Code.DigestNotInitializedException -> LogException.Kind.CORRUPT;
                    default -> LogException.Kind.UNAVAILABLE;
                };
        return new LogException(kind, what + " failed: " + BKException.getMessage(rc), BKException.create(rc));
    }

    private <T> void run(Loop loop, Callback<T> callback, Runnable request) {
        try {
            background.execute(() -> {
                try {
                    request.run();
                } catch (RuntimeException | Error e) {
                    loop.execute(() -> callback.failed(new LogException(
                            LogException.Kind.UNAVAILABLE, "BookKeeper's client has failed: " + e, e)));
                }
            });
        } catch (RejectedExecutionException e) {
            loop.execute(() -> callback.failed(
                    new LogException(LogException.Kind.UNAVAILABLE, "the log store has been closed", e)));
        }
    }

    private static <T> void answer(String what, int rc, T value, Loop loop, Callback<T> callback) {
        loop.execute(() -> {
            if (rc == BKException.Code.OK) {
                callback.done(value);
            } else {
                callback.failed(failure(what, rc));
            }
        });
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
