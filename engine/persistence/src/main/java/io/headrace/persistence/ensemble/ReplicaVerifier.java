/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.BookieRecord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieProtocol;
import org.apache.bookkeeper.proto.checksum.DigestManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the ledgers that a bookie held at startup, and repairs missing or corrupt entries from the other replicas.
 *
 * <p>The metadata does not record the end of an open ledger, so the end is taken to be the first entry that is also
 * missing from the other replicas. Verification waits for an unresponsive replica, unless that replica has been
 * declared lost or this bookie recorded the end during a clean shutdown. In all cases, the bookie must have the last
 * entry listed in its {@link BookieRecord}.
 *
 * <p>A single background thread calls {@link #verifyAll}; the results may be read from any thread.
 */
final class ReplicaVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaVerifier.class);

    /** Keeps the bookie's record well below ZooKeeper's size limit. */
    private static final int MAX_REPORTED = 10_000;

    enum Result {
        VERIFIED,
        INCOMPLETE,
        UNCONFIRMED
    }

    private enum CopyStatus {
        STORED,
        ABSENT,
        UNKNOWN
    }

    private record ReadResponse(int code, ByteBuf entry) {}

    private final BookieId self;
    private final GuardedLedgerStorage storage;
    private final BookKeeperMetadata metadata;
    private final Optional<BookieRecord> previous;
    private final Map<Long, Result> failed = new ConcurrentHashMap<>();

    /** The entry ID at which the previous attempt stopped, keyed by ledger ID. */
    private final Map<Long, Long> positions = new HashMap<>();

    /** Bookies that are considered reachable in the current pass. */
    private Set<String> reachable = new HashSet<>();

    private Set<String> expected = Set.of();

    ReplicaVerifier(
            BookieId self, GuardedLedgerStorage storage, BookKeeperMetadata metadata, Optional<BookieRecord> previous) {
        this.self = self;
        this.storage = storage;
        this.metadata = metadata;
        this.previous = previous;
    }

    /** Returns the ledgers whose last verification attempt failed with the given result. */
    Set<Long> ledgers(Result result) {
        return failed.keySet().stream()
                .filter(id -> failed.get(id) == result)
                .limit(MAX_REPORTED)
                .collect(Collectors.toSet());
    }

    /** Makes one verification attempt for each of the given ledgers that is still unverified. */
    void verifyAll(Collection<Long> ledgers) throws Exception {
        List<Long> remaining =
                ledgers.stream().filter(storage.unverified()::contains).toList();
        if (remaining.isEmpty()) {
            return;
        }
        reachable = metadata.runningBookies();
        expected = metadata.expectedBookies();
        int newlyUnconfirmed = 0;
        for (long id : remaining) {
            Optional<LedgerMetadata> ledger = metadata.ledger(id);
            Result result = ledger.isEmpty() ? Result.VERIFIED : new Attempt(ledger.get()).run();
            if (result == Result.VERIFIED) {
                failed.remove(id);
                positions.remove(id);
                storage.unverified().remove(id);
            } else if (failed.put(id, result) != result) {
                if (result == Result.INCOMPLETE) {
                    LOG.warn(
                            "Entry {} of ledger {} is missing or corrupt, and no running bookie has a copy",
                            positions.get(id),
                            id);
                } else {
                    newlyUnconfirmed++;
                }
            }
        }
        if (newlyUnconfirmed > 0) {
            LOG.info("Waiting for other bookies to confirm the last entries of {} open ledgers", newlyUnconfirmed);
        }
    }

    private final class Attempt {
        private final LedgerMetadata ledger;
        private final long id;
        private final DigestManager digests;
        private long copied;

        Attempt(LedgerMetadata ledger) throws GeneralSecurityException {
            this.ledger = ledger;
            this.id = ledger.getLedgerId();
            this.digests = DigestManager.instantiate(
                    id,
                    ledger.getPassword(),
                    BookKeeper.DigestType.toProtoDigestType(
                            BookKeeper.DigestType.fromApiDigestType(ledger.getDigestType())),
                    ByteBufAllocator.DEFAULT,
                    false);
        }

        Result run() throws Exception {
            Result result = scan();
            if (copied > 0) {
                storage.sync();
                LOG.info("Copied {} missing or corrupt entries of ledger {} from other bookies", copied, id);
            }
            return result;
        }

        private Result scan() throws Exception {
            var tail = ledger.getAllEnsembles().lastEntry();
            long knownEnd = ledger.isClosed() ? ledger.getLastEntryId() + 1 : tail.getKey();
            boolean hasOpenTail = !ledger.isClosed() && tail.getValue().contains(self);
            for (long entry = positions.getOrDefault(id, 0L); hasOpenTail || entry < knownEnd; entry++) {
                List<BookieId> others = writeSet(entry);
                if (!others.remove(self)) {
                    continue;
                }
                CopyStatus copy = isIntact(entry) ? CopyStatus.STORED : copy(entry, others);
                if (copy != CopyStatus.STORED) {
                    positions.put(id, entry);
                    return entry < knownEnd ? Result.INCOMPLETE : checkEnd(entry, copy);
                }
                if (hasOpenTail) {
                    storage.lastEntries().merge(id, entry, Math::max);
                }
            }
            return Result.VERIFIED;
        }

        private Result checkEnd(long end, CopyStatus others) throws Exception {
            long recorded = previous.map(record -> record.lastEntries().get(id)).orElse(-1L);
            // An intact entry past the end follows one that was never received, so it was not acknowledged to the
            // writer.
            if (recorded >= end && !isIntact(recorded)) {
                return Result.INCOMPLETE;
            }
            boolean isRecorded =
                    recorded < end && previous.map(BookieRecord::isFinal).orElse(false);
            return others == CopyStatus.ABSENT || isRecorded ? Result.VERIFIED : Result.UNCONFIRMED;
        }

        private List<BookieId> writeSet(long entry) {
            List<BookieId> ensemble = ledger.getEnsembleAt(entry);
            List<BookieId> bookies = new ArrayList<>();
            for (int i = 0; i < ledger.getWriteQuorumSize(); i++) {
                bookies.add(ensemble.get((int) ((entry + i) % ensemble.size())));
            }
            return bookies;
        }

        private boolean isIntact(long entry) throws Exception {
            ByteBuf stored;
            try {
                stored = storage.runMaintenance(() -> storage.getEntry(id, entry));
            } catch (IOException | BookieException | RuntimeException e) {
                LOG.debug("Failed to read entry {} of ledger {}", entry, id, e);
                return false;
            }
            try {
                return matchesDigest(entry, stored);
            } finally {
                stored.release();
            }
        }

        private boolean matchesDigest(long entry, ByteBuf bytes) {
            try {
                digests.verifyDigestAndReturnData(entry, bytes.slice());
                return true;
            } catch (BKException.BKDigestMatchException e) {
                return false;
            }
        }

        private CopyStatus copy(long entry, List<BookieId> others) throws Exception {
            int unknown = 0;
            for (BookieId other : others) {
                ReadResponse reply = read(other, entry);
                switch (reply.code()) {
                    case BKException.Code.OK -> {
                        // Treat a digest mismatch as an absent entry: a crash can tear an unacknowledged entry.
                        ByteBuf bytes = reply.entry();
                        if (matchesDigest(entry, bytes)) {
                            storage.repair(id, bytes);
                            copied++;
                            return CopyStatus.STORED;
                        }
                    }
                    case BKException.Code.NoSuchEntryException,
                            BKException.Code.NoSuchLedgerExistsException,
                            BKException.Code.DataUnknownException -> {}
                    default -> unknown += expected.contains(other.toString()) ? 1 : 0;
                }
            }
            // An acknowledged entry is on at least ackQuorum - 1 other bookies.
            return unknown < Math.max(1, ledger.getAckQuorumSize() - 1) ? CopyStatus.ABSENT : CopyStatus.UNKNOWN;
        }

        private ReadResponse read(BookieId other, long entry) throws InterruptedException, ExecutionException {
            if (!reachable.contains(other.toString())) {
                return new ReadResponse(BKException.Code.BookieHandleNotAvailableException, Unpooled.EMPTY_BUFFER);
            }
            CompletableFuture<ReadResponse> response = new CompletableFuture<>();
            metadata.client()
                    .getClientCtx()
                    .getBookieClient()
                    .readEntry(
                            other,
                            id,
                            entry,
                            (rc, ledgerId, entryId, bytes, context) -> response.complete(new ReadResponse(
                                    rc,
                                    rc == BKException.Code.OK ? Unpooled.copiedBuffer(bytes) : Unpooled.EMPTY_BUFFER)),
                            null,
                            BookieProtocol.FLAG_NONE);
            ReadResponse reply = response.get();
            if (reply.code() == BKException.Code.TimeoutException
                    || reply.code() == BKException.Code.BookieHandleNotAvailableException) {
                reachable.remove(other.toString());
            }
            return reply;
        }
    }
}
