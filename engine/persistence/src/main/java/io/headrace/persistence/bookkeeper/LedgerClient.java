/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.Loop;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, recovers and deletes ledgers. Requests are submitted from a background thread, because the client may block
 * on a bookie lookup. Callbacks run on the given event loop.
 */
final class LedgerClient {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerClient.class);
    private static final byte[] NO_PASSWORD = {};
    private static final String APPLICATION = "application";
    private static final String PARTITION = "partition";
    private static final String PURPOSE = "purpose";
    private static final byte[] HEADRACE = utf8("headrace");

    private final BookKeeper client;
    private final LogOptions options;
    private final Executor background;

    LedgerClient(BookKeeper client, LogOptions options, Executor background) {
        this.client = client;
        this.options = options;
        this.background = background;
    }

    /**
     * Writes an entry to a temporary ledger and deletes the ledger. May block for several seconds if bookies are
     * unresponsive.
     *
     * @throws LogException if the write fails
     */
    void verifyWritable() throws InterruptedException {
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
                        (rc, context) ->
                                LOG.debug("Deletion of probe ledger {} completed with code {}", ledger.getId(), rc),
                        null);
            }
        } catch (BKException e) {
            throw toLogException("writing to the bookies", e.getCode());
        }
    }

    /** Creates a ledger for a partition log, with custom metadata that identifies its purpose to operators. */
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
                                completeOnLoop("creating a ledger for " + partition, rc, handle, loop, created),
                        null,
                        properties));
    }

    /** Returns whether a ledger belongs to a partition log rather than to another application sharing the bookies. */
    static boolean isLogLedger(LedgerMetadata ledger) {
        Map<String, byte[]> properties = ledger.getCustomMetadata();
        return Arrays.equals(properties.get(APPLICATION), HEADRACE)
                && Arrays.equals(properties.get(PURPOSE), utf8("log"));
    }

    /** Returns the partition that a ledger belongs to. The ledger must satisfy {@link #isLogLedger}. */
    static String partitionOf(LedgerMetadata ledger) {
        return new String(ledger.getCustomMetadata().getOrDefault(PARTITION, new byte[0]), StandardCharsets.UTF_8);
    }

    /**
     * Opens a ledger for reading. If the ledger is not closed, this fences its writer, makes all readable entries
     * durable and closes it at its last entry.
     *
     * @param recovered fails with CORRUPT if the ledger does not exist
     */
    void recover(long id, Loop loop, Callback<LedgerHandle> recovered) {
        run(
                loop,
                recovered,
                () -> client.asyncOpenLedger(
                        id,
                        DigestType.CRC32C,
                        NO_PASSWORD,
                        (rc, handle, context) -> completeOnLoop("recovering ledger " + id, rc, handle, loop, recovered),
                        null));
    }

    /**
     * Watches a ledger until it is deleted. The watch is not cancelled earlier, because after a session expiry BookKeeper
     * logs an error for every cancellation.
     *
     * @return a thread-safe view of the number of entries with which the ledger was closed; -1 while it is open
     */
    LongSupplier watchForClose(long id) {
        AtomicLong entries = new AtomicLong(-1);
        client.getLedgerManager().registerLedgerMetadataListener(id, (ledgerId, ledger) -> {
            if (ledger != null && ledger.getValue().isClosed()) {
                entries.set(ledger.getValue().getLastEntryId() + 1);
            }
        });
        return entries::get;
    }

    /** Deletes a ledger. Also succeeds if the ledger does not exist. */
    void delete(long id, Loop loop, Callback<Done> deleted) {
        run(
                loop,
                deleted,
                () -> client.asyncDeleteLedger(
                        id,
                        (rc, context) -> completeOnLoop(
                                "deleting ledger " + id,
                                rc == BKException.Code.NoSuchLedgerExistsOnMetadataServerException
                                        ? BKException.Code.OK
                                        : rc,
                                Done.DONE,
                                loop,
                                deleted),
                        null));
    }

    /** Deletes an empty ledger once its writer's {@link OwnershipLease} has expired, even if the log is closed by then. */
    void deleteAfterLease(long id) {
        Runnable deletion = () -> client.asyncDeleteLedger(
                id,
                (rc, context) -> {
                    if (rc != BKException.Code.OK) {
                        LOG.warn(
                                "Failed to delete empty ledger {}, leaving it in place: {}",
                                id,
                                BKException.getMessage(rc));
                    }
                },
                null);
        CompletableFuture.delayedExecutor(options.sessionMillis(), TimeUnit.MILLISECONDS, background)
                .execute(deletion);
    }

    /** Converts a BookKeeper return code to a {@link LogException}. */
    static LogException toLogException(String operation, int rc) {
        LogException.Kind kind = switch (rc) {
            case BKException.Code.LedgerFencedException -> LogException.Kind.FENCED;
            case BKException.Code.NoSuchEntryException,
                    BKException.Code.NoSuchLedgerExistsException,
                    BKException.Code.NoSuchLedgerExistsOnMetadataServerException,
                    BKException.Code.DigestMatchException,
                    BKException.Code.DigestNotInitializedException -> LogException.Kind.CORRUPT;
            default -> LogException.Kind.UNAVAILABLE;
        };
        return new LogException(kind, operation + " failed: " + BKException.getMessage(rc), BKException.create(rc));
    }

    private <T> void run(Loop loop, Callback<T> callback, Runnable request) {
        try {
            background.execute(() -> {
                try {
                    request.run();
                } catch (RuntimeException | Error e) {
                    loop.execute(() -> callback.failed(
                            new LogException(LogException.Kind.UNAVAILABLE, "BookKeeper client failed: " + e, e)));
                }
            });
        } catch (RejectedExecutionException e) {
            loop.execute(
                    () -> callback.failed(new LogException(LogException.Kind.UNAVAILABLE, "log store is closed", e)));
        }
    }

    private static <T> void completeOnLoop(String operation, int rc, T value, Loop loop, Callback<T> callback) {
        loop.execute(() -> {
            if (rc == BKException.Code.OK) {
                callback.done(value);
            } else {
                callback.failed(toLogException(operation, rc));
            }
        });
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
