/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.disk.WholeFile;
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
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cookies of a bookie, by which it knows its data again: one in each of its directories, and one in ZooKeeper. BookKeeper
 * compares them literally. So it would refuse a data directory that has been moved, or one whose first start was cut short between
 * two cookies.
 */
final class BookieCookies {
    private static final Logger LOG = LoggerFactory.getLogger(BookieCookies.class);

    private final ServerConfiguration conf;
    private final BookieId bookie;
    private final Path data;

    /**
     * Cookies of one bookie.
     *
     * @param conf has its id and directories
     * @param data the directory that has them; locked by this process
     */
    BookieCookies(ServerConfiguration conf, Path data) {
        this.conf = conf;
        this.bookie = BookieId.parse(conf.getBookieId());
        this.data = data;
    }

    /**
     * Creates the cluster's metadata if there is none, and has the cookies name the directories as they are called today.
     *
     * @throws EnsembleException if the data belongs to another cluster
     */
    void prepare(ZooKeeper zooKeeper) throws Exception {
        try (MetadataBookieDriver driver = BookieResources.createMetadataDriver(conf, NullStatsLogger.INSTANCE);
                RegistrationManager registration = driver.createRegistrationManager()) {
            if (!exists(zooKeeper, "")) {
                beginCluster(registration);
            }
            forgetFormerRun(registration, zooKeeper);
            Cookie cookie = Cookie.generateCookie(conf)
                    .setInstanceId(registration.getClusterInstanceId())
                    .build();
            Versioned<Cookie> registered = registered(registration);
            if (registered != null) {
                check(registered.getValue(), cookie);
                if (!registered.getValue().equals(cookie)) {
                    cookie.writeToRegistrationManager(registration, conf, registered.getVersion());
                }
            }
            if (prepareDirectories(cookie, registered != null) && registered == null) {
                cookie.writeToRegistrationManager(registration, conf, Version.NEW);
            }
        }
    }

    /** Returns whether all directories have a cookie. BookKeeper makes the cookies of a new bookie. */
    private boolean prepareDirectories(Cookie cookie, boolean registered) throws IOException {
        boolean everywhere = true;
        for (File directory : directories()) {
            if (isCutShort(file(directory)) && (registered || hasOnlyCookie(directory))) {
                cookie.writeToDirectory(directory);
            }
            Cookie onDisk = onDisk(directory);
            if (onDisk == null) {
                everywhere = false;
            } else {
                check(onDisk, cookie);
                if (!onDisk.equals(cookie)) {
                    cookie.writeToDirectory(directory);
                }
            }
        }
        return everywhere;
    }

    /**
     * Removes the registration of a former run. A killed process leaves it behind until its session expires, and the
     * bookie would wait for that. The lock on the data directory proves that no other process is using it.
     */
    private void forgetFormerRun(RegistrationManager registration, ZooKeeper zooKeeper) throws Exception {
        if (exists(zooKeeper, "/available/" + bookie)) {
            registration.unregisterBookie(bookie, false);
        }
        if (exists(zooKeeper, "/available/readonly/" + bookie)) {
            registration.unregisterBookie(bookie, true);
        }
    }

    private static boolean exists(ZooKeeper zooKeeper, String path) throws KeeperException, InterruptedException {
        return zooKeeper.exists(BookieSettings.LEDGERS_PATH + path, false) != null;
    }

    /**
     * Several bookies may try to create the cluster at the same time. All but one fail, and use what that one has
     * created.
     */
    private static void beginCluster(RegistrationManager registration) {
        try {
            registration.initNewCluster();
        } catch (Exception e) {
            LOG.debug("another bookie has been faster", e);
        }
    }

    /**
     * Syncs the cookies. The bookie leaves that to the system, which may take half a minute, and does not start with
     * incomplete cookies.
     */
    void sync() throws IOException {
        for (File directory : directories()) {
            try (FileChannel cookie = FileChannel.open(file(directory), StandardOpenOption.WRITE)) {
                cookie.force(true);
            }
            WholeFile.syncNames(directory.toPath());
        }
    }

    /** Where the bookie puts its files below the directories that it is given. */
    private List<File> directories() {
        return List.of(
                Path.of(conf.getJournalDirNames()[0], BookKeeperConstants.CURRENT_DIR)
                        .toFile(),
                Path.of(conf.getLedgerDirNames()[0], BookKeeperConstants.CURRENT_DIR)
                        .toFile());
    }

    private static Path file(File directory) {
        return directory.toPath().resolve(BookKeeperConstants.VERSION_FILENAME);
    }

    /** Whether a file is empty because the process was killed, or power lost, before its content was written. */
    private static boolean isCutShort(Path file) throws IOException {
        return Files.exists(file) && Files.size(file) == 0;
    }

    /** Whether the first start got no further than the cookie: then there is no data yet, and a new cookie is safe. */
    private static boolean hasOnlyCookie(File directory) {
        String[] names = directory.list();
        return names != null && names.length == 1;
    }

    private static @Nullable Cookie onDisk(File directory) throws IOException {
        try {
            return Cookie.readFromDirectory(directory);
        } catch (FileNotFoundException e) {
            return null;
        }
    }

    private @Nullable Versioned<Cookie> registered(RegistrationManager registration) throws BookieException {
        try {
            return Cookie.readFromRegistrationManager(registration, bookie);
        } catch (BookieException.CookieNotFoundException e) {
            return null;
        }
    }

    /** Refuses a cookie that differs from ours in more than the names of directories. */
    private void check(Cookie found, Cookie ours) {
        Cookie renamed = Cookie.newBuilder(found)
                .setJournalDirs(conf.getJournalDirNames()[0])
                .setLedgerDirs(Cookie.encodeDirPaths(conf.getLedgerDirNames()))
                .build();
        if (!renamed.equals(ours)) {
            throw new EnsembleException("the bookie's files in " + data + " belong to another cluster than that of its"
                    + " ZooKeeper: name the ZooKeeper that they belong to, or choose another data directory");
        }
    }
}
