/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.BookieRackMapping;
import io.headrace.persistence.bookkeeper.BookieSpaceMonitor;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.patch.BookKeeperInternals;
import io.headrace.persistence.bookkeeper.patch.BookieConnectionHooks;
import io.headrace.persistence.disk.DiskProbe;
import io.headrace.persistence.disk.LockIdentity;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.platform.AtomicFileWriter;
import io.headrace.platform.ResidentBufferPool;
import io.headrace.platform.TcpKeepAlive;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollSocketChannelConfig;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.ExitCode;
import org.apache.bookkeeper.common.component.LifecycleComponentStack;
import org.apache.bookkeeper.common.util.nativelib.NativeUtils;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.proto.BookieServer;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;
import org.apache.bookkeeper.stats.NullStatsProvider;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a bookie in this process. Starting and closing block. */
public final class BookieMember implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BookieMember.class);
    private static final String LOCK_FILE = "lock";
    private static final String NAME_FILE = "bookie-name";
    private static final String CORRUPTION_HINT =
            "If the files are corrupt and other bookies have replicas, start the bookie with an empty" + " directory";

    /** Shutdown actions for the started components, in reverse start order. */
    private final Deque<Runnable> shutdownActions = new ArrayDeque<>();

    /** Suppresses failure callbacks, because BookKeeper may report a normal shutdown as a failure. */
    private volatile boolean isClosing;

    private volatile @Nullable Supplier<BookieReport> reporter;

    private BookieMember() {}

    /**
     * Starts a bookie and blocks until it is serving requests. The bookie name is stored in its directory, so it can be
     * restarted at a different address. A {@link BookieLease} excludes copies of the directory.
     *
     * @param onFailure called on any thread if the bookie stops unexpectedly, for example after a write failure. The
     *     process should then exit; acknowledged data is recovered on restart
     * @throws EnsembleException if startup fails, with a single-line message that includes the remedy
     */
    public static BookieMember start(BookieOptions options, Consumer<String> onFailure) throws InterruptedException {
        return start(options, PlatformDependent.maxDirectMemory(), onFailure);
    }

    /**
     * Like {@link #start(BookieOptions, Consumer)}, for a bookie that shares its process.
     *
     * @param directBytes the direct memory from which the bookie derives its cache sizes and thread counts
     */
    public static BookieMember start(BookieOptions options, long directBytes, Consumer<String> onFailure)
            throws InterruptedException {
        validate(options);
        FileChannel lock = lock(options.directory());
        BookieMember member = new BookieMember();
        member.shutdownActions.push(() -> release(lock));
        try {
            PortAvailabilityCheck.check("the bookie", options.host(), options.port());
            checkFreeSpace(options.directory());
            member.startServer(options, directBytes, failure -> {
                if (!member.isClosing) {
                    onFailure.accept(failure);
                }
            });
            return member;
        } catch (EnsembleException | InterruptedException e) {
            member.close();
            throw e;
        } catch (Exception e) {
            member.close();
            throw new EnsembleException(
                    "failed to start the bookie in " + options.directory() + " (" + e.getMessage()
                            + "); no data was modified. " + CORRUPTION_HINT,
                    e);
        }
    }

    private static void validate(BookieOptions options) {
        if (options.directory().toAbsolutePath().toString().contains(",")) {
            throw new EnsembleException("data directory " + options.directory()
                    + " contains a comma, which BookKeeper treats as a separator; use a different directory");
        }
        InetAddress host = options.host();
        InetAddress resolved;
        try {
            resolved = InetAddress.getByName(options.advertised());
        } catch (UnknownHostException e) {
            throw new EnsembleException(
                    "advertised host " + options.advertised()
                            + " cannot be resolved on this machine; check the host name",
                    e);
        }
        if (!host.isAnyLocalAddress() && !resolved.equals(host)) {
            throw new EnsembleException("advertised host " + options.advertised() + " resolves to "
                    + resolved.getHostAddress() + ", but the bookie listens on " + host.getHostAddress()
                    + "; use the same address for both, or listen on all addresses");
        }
    }

    /** Locks a directory for this process, creating it if necessary. */
    private static FileChannel lock(Path directory) {
        try {
            Files.createDirectories(directory);
            FileChannel channel =
                    FileChannel.open(directory.resolve(LOCK_FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (!tryLock(channel)) {
                channel.close();
                throw new EnsembleException("data directory " + directory
                        + " is in use by another process; stop that process or use a different directory");
            }
            return channel;
        } catch (IOException e) {
            throw new EnsembleException(
                    "data directory " + directory + " is not writable (" + e
                            + "); grant this user write permission or use a different directory",
                    e);
        }
    }

    private static boolean tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false; // already locked by this process
        }
    }

    /**
     * Fails if there is not enough free space to replay the journal. A bookie switches to read-only early enough to
     * leave this much, so it can still be restarted.
     */
    private static void checkFreeSpace(Path directory) throws IOException {
        FileStore disk = Files.getFileStore(directory);
        long free = disk.getUsableSpace();
        long needed = BookieSpaceMonitor.reserveBytes(disk.getTotalSpace()) / 2;
        if (free < needed) {
            throw new EnsembleException(
                    "disk containing " + directory + " is full (" + (free >> 20) + " MiB free, at least "
                            + (needed >> 20) + " MiB required); free up space or use a different data directory");
        }
    }

    private void startServer(BookieOptions options, long directBytes, Consumer<String> onFailure) throws Exception {
        BookieResources resources = new BookieResources(
                Runtime.getRuntime().availableProcessors(),
                directBytes,
                Files.getFileStore(options.directory()).getTotalSpace());
        ServerConfiguration conf = BookieSettings.of(options, resources);
        conf.setBookieId("bookie-" + readOrCreateName(options.directory()));
        BookieCookieManager cookies = new BookieCookieManager(conf, options.directory());
        BookieLease lease = new BookieLease(
                options, conf.getBookieId(), LockIdentity.of(options.directory().resolve(LOCK_FILE)), onFailure);
        shutdownActions.push(lease::close);
        boolean hasPredecessor = lease.acquire();
        cookies.prepare(lease.zooKeeper());
        BookKeeperMetadata metadata =
                BookKeeperMetadata.connect(LogOptions.of(options.zooKeeper()).withCertificate(options.certificate()));
        shutdownActions.push(metadata::close);
        MetadataRollbackCheck rollback =
                new MetadataRollbackCheck(metadata, lease, conf.getBookieId(), options.directory());
        rollback.verify(List.of());
        BookieRackMapping.publishZone(metadata, conf.getBookieId(), options.zone());
        relocateNativeLibraries(options.directory());
        ResidentBufferPool buffers = ResidentBufferPool.of(resources.requestBufferBytes());
        EmbeddedServer server = build(conf, options);
        LifecycleComponentStack components = server.getLifecycleComponentStack();
        components.setExceptionHandler(
                (thread, cause) -> onFailure.accept("bookie stopped due to an error (see the log above): " + cause));
        shutdownActions.push(components::close);
        cookies.sync();
        BookieServer bookie = server.getBookieService().getServer();
        var storage = (GuardedLedgerStorage) bookie.getBookie().getLedgerStorage();
        DiskProbe disk = DiskProbe.start(options.directory());
        shutdownActions.push(disk::close);
        BookieConnectionHooks.install(bookie, requests -> {
            requests.channel().config().setAllocator(buffers.allocator());
            initializeConnection(requests, lease, disk, storage);
        });
        if (hasPredecessor) {
            storage.restoreMasterKeys(bookie.getBookieId(), metadata.ledgers());
            BookKeeperInternals.replayJournal(bookie);
            // The integrity checks must cover every ledger for which the predecessor has acknowledged an entry.
            lease.awaitPredecessor();
        }
        BookieIntegrityChecker integrity = new BookieIntegrityChecker(bookie, metadata, rollback, onFailure);
        reporter = () -> report(conf.getBookieId(), options.zone(), bookie.getBookie(), lease, disk, integrity);
        shutdownActions.push(() -> integrity.stop(() -> {
            boolean wasRunning = bookie.isRunning();
            components.close();
            return wasRunning && bookie.getExitCode() == ExitCode.OK;
        }));
        components.start();
        if (!bookie.isRunning()) {
            throw new EnsembleException("bookie failed to recover its data in " + options.directory()
                    + " (see the log above); no data was modified. " + CORRUPTION_HINT);
        }
        integrity.start();
        shutdownActions.push(new AutoRecoverySupervisor(options, conf.getBookieId(), metadata)::close);
    }

    /** BookKeeper would extract its libraries to the temp directory, where each killed process leaks a copy. */
    private static void relocateNativeLibraries(Path directory) throws IOException {
        RocksCheckpointStore.loadLibrary(directory);
        Path extracted = directory.resolve("native");
        RocksCheckpointStore.deleteDirectory(extracted);
        System.setProperty(
                NativeUtils.TEMP_WORKDIR_PROPERTY_NAME,
                Files.createDirectories(extracted).toString());
    }

    private static void initializeConnection(
            ChannelHandlerContext requests, BookieLease lease, DiskProbe disk, GuardedLedgerStorage storage) {
        requests.pipeline()
                .addBefore(requests.name(), null, new ResponseGate(lease))
                .addBefore(requests.name(), null, new ProbeResponseDelayer(disk))
                .addBefore(requests.name(), null, new AcknowledgementRecorder(storage.lastEntries()));
        ChannelConfig socket = requests.channel().config();
        socket.setOption(ChannelOption.SO_KEEPALIVE, true);
        if (socket instanceof EpollSocketChannelConfig epoll) {
            epoll.setTcpKeepIdle(TcpKeepAlive.IDLE_SECONDS)
                    .setTcpKeepIntvl(TcpKeepAlive.INTERVAL_SECONDS)
                    .setTcpKeepCnt(TcpKeepAlive.PROBES);
        } else {
            TcpKeepAlive.OPTIONS.forEach((option, value) -> socket.setOption(NioChannelOption.of(option), value));
        }
    }

    /** Returns the current state. Thread-safe and non-blocking. */
    public BookieReport report() {
        return Objects.requireNonNull(reporter).get();
    }

    private static BookieReport report(
            String id,
            Optional<String> zone,
            Bookie bookie,
            BookieLease lease,
            DiskProbe disk,
            BookieIntegrityChecker integrity) {
        var storage = (GuardedLedgerStorage) bookie.getLedgerStorage();
        int unverified = storage.unverified().size();
        List<String> problems = new ArrayList<>();
        disk.failure().ifPresent(problems::add);
        if (!lease.isValid()) {
            problems.add("the bookie cannot renew its lease in ZooKeeper");
        }
        if (bookie.isReadOnly()) {
            problems.add("the bookie is read-only");
        }
        if (unverified > 0) {
            problems.add("ledgers not verified yet: " + unverified);
        }
        return new BookieReport(
                id,
                zone,
                problems,
                disk.latencyMillis(),
                unverified,
                integrity.isVerifying(),
                storage.addedEntries(),
                storage.addedBytes());
    }

    private static EmbeddedServer build(ServerConfiguration conf, BookieOptions options) throws Exception {
        try {
            return EmbeddedServer.builder(new BookieConfiguration(conf))
                    .statsProvider(new NullStatsProvider())
                    .build();
        } catch (BookieException.InvalidCookieException e) {
            throw new EnsembleException(
                    "bookie data in " + options.directory()
                            + " is incomplete; restore the entire directory from a single backup. " + CORRUPTION_HINT,
                    e);
        }
    }

    private static String readOrCreateName(Path directory) throws IOException {
        Path file = directory.resolve(NAME_FILE);
        try {
            return Files.readString(file, StandardCharsets.UTF_8).strip();
        } catch (NoSuchFileException e) {
            String generated = UUID.randomUUID().toString().substring(0, 8);
            AtomicFileWriter.write(file, (generated + "\n").getBytes(StandardCharsets.UTF_8));
            return generated;
        }
    }

    @Override
    public void close() {
        isClosing = true;
        while (!shutdownActions.isEmpty()) {
            shutdownActions.pop().run();
        }
    }

    private static void release(FileChannel lock) {
        try {
            lock.close();
        } catch (IOException e) {
            LOG.debug("Failed to close the lock file", e);
        }
    }
}
