/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.util.Map;
import java.util.TreeMap;
import org.apache.bookkeeper.client.LedgerHandle;
import org.jspecify.annotations.Nullable;

/** The readable ledgers of a log, indexed by first frame number. Confined to the owner's event loop. */
final class LedgerChain {
    private final TreeMap<Long, LedgerHandle> byFirstFrame = new TreeMap<>();

    /**
     * A range of frames in one ledger.
     *
     * @param end the exclusive end frame number, or {@link Long#MAX_VALUE} for the newest ledger
     */
    record LedgerRange(LedgerHandle handle, long firstFrame, long end) {}

    void add(long firstFrame, LedgerHandle handle) {
        byFirstFrame.put(firstFrame, handle);
    }

    /** Replaces a ledger's read handle, unless the ledger has been removed. */
    void replace(long firstFrame, LedgerHandle handle) {
        byFirstFrame.replace(firstFrame, handle);
    }

    long firstFrame() {
        return byFirstFrame.firstKey();
    }

    /** Returns the ledger that contains {@code frame}, or null if the frame precedes the chain. */
    @Nullable
    LedgerRange find(long frame) {
        Map.Entry<Long, LedgerHandle> entry = byFirstFrame.floorEntry(frame);
        if (entry == null) {
            return null;
        }
        Long next = byFirstFrame.higherKey(frame);
        return new LedgerRange(entry.getValue(), entry.getKey(), next == null ? Long.MAX_VALUE : next);
    }

    /** Removes the ledgers that contain only frames below {@code frame}. The newest ledger is always retained. */
    void removeBelow(long frame) {
        while (byFirstFrame.size() > 1) {
            long first = byFirstFrame.firstKey();
            Long second = byFirstFrame.higherKey(first);
            if (second == null || second > frame) {
                break;
            }
            byFirstFrame.remove(first);
        }
    }
}
