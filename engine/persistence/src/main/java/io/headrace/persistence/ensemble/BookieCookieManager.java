/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.platform.AtomicFileWriter;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.BookieResources;
import org.apache.bookkeeper.bookie.Cookie;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.RegistrationManager;
import org.apache.bookkeeper.meta.MetadataBookieDriver;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.bookkeeper.util.BookKeeperConstants;
import org.apache.bookkeeper.versioning.Version;
import org.apache.bookkeeper.versioning.Versioned;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the cookies that identify a bookie's data: one in each directory and one in ZooKeeper. BookKeeper requires
 * an exact match, so it would otherwise reject a data directory that has been moved, or whose first startup was
 * interrupted between two cookie writes.
 */
final class BookieCookieManager {
    private static final Logger LOG = LoggerFactory.getLogger(BookieCookieManager.class);

    private final ServerConfiguration conf;
    private final BookieId bookie;
    private final Path data;

    /**
     * Creates the cookie manager for a bookie.
     *
     * @param conf provides the bookie ID and directories
     * @param data the parent data directory, which this process must have locked
     */
    BookieCookieManager(ServerConfiguration conf, Path data) {
        this.conf = conf;
        this.bookie = BookieId.parse(conf.getBookieId());
        this.data = data;
    }

    /**
     * Initializes the cluster metadata if necessary, and updates the cookies with the current directory paths.
     *
     * @throws EnsembleException if the data belongs to another cluster
     */
    void prepare(ZooKeeper zooKeeper) throws Exception {
        boolean isNewCluster = zooKeeper.exists(BookieSettings.LEDGERS_PATH, false) == null;
        try (MetadataBookieDriver driver = BookieResources.createMetadataDriver(conf, NullStatsLogger.INSTANCE);
                RegistrationManager registration = driver.createRegistrationManager()) {
            if (isNewCluster) {
                initCluster(registration);
            }
            Cookie cookie = Cookie.generateCookie(conf)
                    .setInstanceId(registration.getClusterInstanceId())
                    .build();
            Versioned<Cookie> registered = readRegistered(registration);
            if (registered != null) {
                validate(registered.getValue(), cookie);
                if (!registered.getValue().equals(cookie)) {
                    cookie.writeToRegistrationManager(registration, conf, registered.getVersion());
                }
            }
            if (prepareDirectories(cookie, registered != null) && registered == null) {
                cookie.writeToRegistrationManager(registration, conf, Version.NEW);
            }
        }
    }

    /**
     * Updates the on-disk cookies and returns whether every directory has one. For a new bookie, BookKeeper creates
     * them.
     */
    private boolean prepareDirectories(Cookie cookie, boolean registered) throws IOException {
        boolean allPresent = true;
        for (File directory : directories()) {
            if (isEmptyFile(cookieFile(directory)) && (registered || hasOnlyCookie(directory))) {
                cookie.writeToDirectory(directory);
            }
            Cookie onDisk = readFromDisk(directory);
            if (onDisk == null) {
                allPresent = false;
            } else {
                validate(onDisk, cookie);
                if (!onDisk.equals(cookie)) {
                    cookie.writeToDirectory(directory);
                }
            }
        }
        return allPresent;
    }

    /**
     * Initializes the cluster metadata. If several bookies do so concurrently, one succeeds and the others use its
     * metadata.
     */
    private static void initCluster(RegistrationManager registration) {
        try {
            registration.initNewCluster();
        } catch (Exception e) {
            LOG.debug("Cluster metadata was already initialized by another bookie", e);
        }
    }

    /**
     * Syncs the cookies to disk. BookKeeper relies on OS writeback, which can take 30 seconds, and fails to start if a
     * cookie is incomplete.
     */
    void sync() throws IOException {
        for (File directory : directories()) {
            try (FileChannel cookie = FileChannel.open(cookieFile(directory), StandardOpenOption.WRITE)) {
                cookie.force(true);
            }
            AtomicFileWriter.syncDirectory(directory.toPath());
        }
    }

    /** Returns the subdirectories of the journal and ledger directories in which the bookie stores its files. */
    private List<File> directories() {
        return List.of(
                Path.of(conf.getJournalDirNames()[0], BookKeeperConstants.CURRENT_DIR)
                        .toFile(),
                Path.of(conf.getLedgerDirNames()[0], BookKeeperConstants.CURRENT_DIR)
                        .toFile());
    }

    private static Path cookieFile(File directory) {
        return directory.toPath().resolve(BookKeeperConstants.VERSION_FILENAME);
    }

    /** Returns whether the file exists but is empty, as happens if a kill or power failure interrupts the write. */
    private static boolean isEmptyFile(Path file) throws IOException {
        return Files.exists(file) && Files.size(file) == 0;
    }

    /**
     * Returns whether the first startup wrote only the cookie. In that case there is no data yet, and the cookie can be
     * recreated safely.
     */
    private static boolean hasOnlyCookie(File directory) {
        String[] names = directory.list();
        return names != null && names.length == 1;
    }

    private static @Nullable Cookie readFromDisk(File directory) throws IOException {
        try {
            return Cookie.readFromDirectory(directory);
        } catch (FileNotFoundException e) {
            return null;
        }
    }

    private @Nullable Versioned<Cookie> readRegistered(RegistrationManager registration) throws BookieException {
        try {
            return Cookie.readFromRegistrationManager(registration, bookie);
        } catch (BookieException.CookieNotFoundException e) {
            return null;
        }
    }

    /** Rejects a cookie that differs from the expected one in anything other than directory paths. */
    private void validate(Cookie found, Cookie expected) {
        Cookie renamed = Cookie.newBuilder(found)
                .setJournalDirs(conf.getJournalDirNames()[0])
                .setLedgerDirs(Cookie.encodeDirPaths(conf.getLedgerDirNames()))
                .build();
        if (!renamed.equals(expected)) {
            throw new EnsembleException("bookie data in " + data
                    + " belongs to a different cluster than the configured ZooKeeper; specify the matching"
                    + " ZooKeeper or use a different data directory");
        }
    }
}
