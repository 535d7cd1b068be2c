/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.BookieRecord;
import io.headrace.persistence.disk.WholeFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a ZooKeeper that is older than the bookie's disk. The bookie would delete all newer ledgers as garbage, or mix their
 * entries with those of new ledgers that reuse the ids.
 *
 * <p>After each update of its {@link BookieRecord}, the bookie stores the record's version on disk. ZooKeeper must never
 * have a lower version, and must have allocated the id of every ledger on the disk. Blocks; thread-safe.
 */
final class MetadataRollbackCheck {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataRollbackCheck.class);

    private final BookKeeperMetadata metadata;
    private final String path;
    private final Path directory;
    private final Path file;
    private volatile int version;

    MetadataRollbackCheck(BookKeeperMetadata metadata, String bookie, Path directory) throws IOException {
        this.metadata = metadata;
        this.path = BookieRecord.ROOT + "/" + bookie;
        this.directory = directory;
        this.file = directory.resolve("metadata-version");
        // The file holds the version and its complement. A corrupt file proves nothing and is ignored.
        ByteBuffer stored = ByteBuffer.wrap(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
        this.version = stored.remaining() == Long.BYTES && stored.getInt(0) == ~stored.getInt(Integer.BYTES)
                ? stored.getInt(0)
                : -1;
    }

    /**
     * Compares ZooKeeper with the disk.
     *
     * @param ledgers ids of the ledgers on the disk
     * @throws EnsembleException if ZooKeeper is older
     */
    void verify(Iterable<Long> ledgers) throws KeeperException, InterruptedException {
        int expected = version;
        long highest = -1;
        for (long ledger : ledgers) {
            highest = Math.max(highest, ledger);
        }
        metadata.sync();
        Stat stat = metadata.zooKeeper().exists(path, false);
        if ((stat == null ? -1 : stat.getVersion()) < expected) {
            throw rolledBack("it lacks version " + expected + " of " + path);
        }
        // BookKeeper allocates larger ids in another way.
        if (highest < Integer.MAX_VALUE && highest >= metadata.nextLedgerId()) {
            throw rolledBack("it has not created ledger " + highest);
        }
    }

    /** Writes the bookie's record, and remembers its version. */
    void write(BookieRecord record) throws IOException, KeeperException, InterruptedException {
        verify(List.of());
        int written = metadata.put(path, record.encode());
        version = written;
        try {
            WholeFile.write(
                    file,
                    ByteBuffer.allocate(Long.BYTES)
                            .putInt(written)
                            .putInt(~written)
                            .array());
        } catch (IOException e) {
            // A bookie with a full disk must continue to serve reads.
            LOG.debug("Cannot write {}", file, e);
        }
    }

    private EnsembleException rolledBack(String evidence) {
        return new EnsembleException(
                "ZooKeeper was wiped or restored from an older copy than the bookie's data in " + directory
                        + " (" + evidence
                        + "); no ledger has been deleted: start ZooKeeper with its current data, or rebuild the"
                        + " cluster from long-term storage with empty bookies (docs/operations/disaster-recovery.md)");
    }
}
