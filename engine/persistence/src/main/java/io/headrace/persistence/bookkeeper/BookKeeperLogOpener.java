/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Loop;
import io.headrace.persistence.bookkeeper.LogDescriptor.LedgerRef;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.apache.bookkeeper.client.LedgerHandle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acquires ownership of a log. The steps run on the new owner's event loop:
 *
 * <ol>
 *   <li>Increment the epoch by compare-and-set. The previous owner can then no longer update the descriptor, so the
 *       chain is fixed.
 *   <li>Recover each ledger in the chain, oldest first. This fences the previous owner and determines each ledger's
 *       last entry.
 *   <li>Verify that the chain has no gaps, and determine the next frame number.
 *   <li>Create a new ledger and add it to the descriptor before first use, replacing any empty ledgers.
 * </ol>
 *
 * <p>The log can still be opened after a crash at any step. At worst, an empty, unreferenced ledger is leaked.
 */
final class BookKeeperLogOpener {
    private static final Logger LOG = LoggerFactory.getLogger(BookKeeperLogOpener.class);
    private static final int MAX_CONFLICTS = 5;

    private final LogContext context;
    private final Loop loop;
    private final BooleanSupplier stillNeeded;
    private final Callback<PartitionLog> opened;

    /** Ledgers below the truncation point that the opened log must still delete. */
    private final List<LedgerRef> undeleted = new ArrayList<>();

    private final List<LedgerRef> retained = new ArrayList<>();
    private final List<LedgerRef> empty = new ArrayList<>();
    private final LedgerChain chain = new LedgerChain();

    private int conflicts;
    private long nextFrame = -1;

    BookKeeperLogOpener(LogContext context, BooleanSupplier stillNeeded, Callback<PartitionLog> opened) {
        this.context = context;
        this.loop = context.loop();
        this.stillNeeded = stillNeeded;
        this.opened = opened;
    }

    void start() {
        context.nodes()
                .read(
                        context.partition(),
                        Callback.of(stored -> loop.execute(() -> incrementEpoch(stored)), this::failOnLoop));
    }

    private void incrementEpoch(LogDescriptorStore.VersionedDescriptor stored) {
        if (!stillNeeded.getAsBoolean()) {
            fail(new LogException(
                    LogException.Kind.UNAVAILABLE, "opening log " + context.partition() + " was cancelled"));
            return;
        }
        LogDescriptor raised =
                stored.descriptor().withEpoch(stored.descriptor().epoch() + 1).withAttempt(UUID.randomUUID());
        context.nodes()
                .write(
                        context.partition(),
                        stored.version(),
                        raised,
                        Callback.of(
                                outcome -> loop.execute(() -> onEpochWritten(raised.epoch(), outcome)),
                                this::failOnLoop));
    }

    private void onEpochWritten(long epoch, LogDescriptorStore.WriteResult outcome) {
        if (!outcome.applied()) {
            // Updates by the previous owner do not count as contention: it may be deleting many ledgers in sequence.
            conflicts += outcome.stored().descriptor().epoch() < epoch ? 0 : 1;
            if (conflicts >= MAX_CONFLICTS) {
                fail(new LogException(
                        LogException.Kind.UNAVAILABLE,
                        "log " + context.partition() + " is being opened concurrently by other nodes"));
            } else {
                incrementEpoch(outcome.stored());
            }
            return;
        }
        recover(new OwnedDescriptor(context.nodes(), context.partition(), loop, outcome.stored()), 0);
    }

    /** Processes the ledgers in the chain, starting at {@code index}. */
    private void recover(OwnedDescriptor owned, int index) {
        LogDescriptor descriptor = owned.current();
        if (index == descriptor.ledgers().size()) {
            createLedger(owned);
            return;
        }
        LedgerRef ledger = descriptor.ledgers().get(index);
        if (descriptor.isTruncated(index)) {
            undeleted.add(ledger);
            loop.execute(() -> recover(owned, index + 1));
            return;
        }
        context.ledgers()
                .recover(
                        ledger.id(),
                        loop,
                        Callback.of(handle -> onLedgerRecovered(owned, index, ledger, handle), this::fail));
    }

    private void onLedgerRecovered(OwnedDescriptor owned, int index, LedgerRef ledger, LedgerHandle handle) {
        if (nextFrame < 0) {
            if (ledger.firstFrame() > owned.current().truncation()) {
                fail(gapException(owned.current().truncation(), ledger));
                return;
            }
            nextFrame = ledger.firstFrame();
        }
        long frames = handle.getLastAddConfirmed() + 1;
        if (frames == 0) {
            // Ledgers are added to the descriptor before use, so an empty ledger does not prove that its predecessor is
            // complete.
            empty.add(ledger);
        } else if (ledger.firstFrame() != nextFrame) {
            fail(gapException(nextFrame, ledger));
            return;
        } else {
            retained.add(ledger);
            chain.add(ledger.firstFrame(), handle);
            nextFrame += frames;
        }
        recover(owned, index + 1);
    }

    /**
     * Creates the exception for a gap in the chain. A ledger is written only after all frames in its predecessor are
     * acknowledged, so the missing frames had been durable.
     */
    private LogException gapException(long expected, LedgerRef ledger) {
        return new LogException(
                LogException.Kind.CORRUPT,
                "log " + context.partition() + " has a gap at frame " + expected + ": ledger " + ledger.id()
                        + " starts at frame " + ledger.firstFrame());
    }

    private void createLedger(OwnedDescriptor owned) {
        if (nextFrame < 0) {
            nextFrame = owned.current().truncation();
        }
        context.ledgers()
                .create(context.partition(), loop, Callback.of(handle -> addToDescriptor(owned, handle), this::fail));
    }

    private void addToDescriptor(OwnedDescriptor owned, LedgerHandle newLedger) {
        List<LedgerRef> ledgers = new ArrayList<>(undeleted);
        ledgers.addAll(retained);
        ledgers.add(new LedgerRef(newLedger.getId(), nextFrame));
        owned.update(
                descriptor -> descriptor.withLedgers(ledgers), Callback.of(done -> finish(owned, newLedger), cause -> {
                    // If the outcome is unknown, the descriptor may reference the ledger, so it must not be deleted.
                    newLedger.asyncClose((rc, handle, ctx) -> {}, null);
                    fail(cause);
                }));
    }

    private void finish(OwnedDescriptor owned, LedgerHandle newLedger) {
        empty.forEach(ledger -> context.ledgers().deleteAfterLease(ledger.id()));
        chain.add(nextFrame, newLedger);
        LOG.debug(
                "Opened log {} at epoch {}: frames {} to {} in {} ledgers",
                context.partition(),
                owned.current().epoch(),
                Math.max(chain.firstFrame(), owned.current().truncation()),
                nextFrame - 1,
                retained.size());
        opened.done(context.register(new BookKeeperPartitionLog(context, owned, chain, newLedger, nextFrame)));
    }

    private void failOnLoop(Throwable cause) {
        loop.execute(() -> fail(cause));
    }

    private void fail(Throwable cause) {
        opened.failed(cause);
    }
}
