/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import io.headrace.platform.DaemonThreads;
import io.headrace.server.settings.Settings;
import io.headrace.tiering.compression.ZstdLibrary;
import io.netty.util.internal.PlatformDependent;
import io.vertx.core.VertxOptions;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.file.FileSystemOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the lifecycle of a running server.
 *
 * @param <A> the type that holds the server's addresses
 */
public final class Server<A> {
    /** How long a server uses the address of a host name. */
    public static final int ADDRESS_CACHE_SECONDS = 3;

    private static final Logger LOG = LoggerFactory.getLogger(Server.class);

    /** Default overall shutdown timeout, independent of the timeouts of individual components. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(9);

    /**
     * One event loop per two CPUs, which leaves the rest to the bookie, long-term storage and the kernel. Work that
     * stays on one loop avoids a thread wake-up: on two CPUs, a table read takes 0.09 ms with one loop and up to 0.15
     * ms with two.
     */
    private static final int DEFAULT_EVENT_LOOPS =
            Math.max(1, Runtime.getRuntime().availableProcessors() / 2);

    /** Creates and wires the components of a server. */
    @FunctionalInterface
    public interface Composition<A> {
        /** Starts all components, registers them for shutdown, and blocks until the server is ready. */
        A compose(StartedComponents started) throws IOException, InterruptedException;
    }

    private final StartedComponents started;
    private final A addresses;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Duration shutdownTimeout;

    private Server(StartedComponents started, A addresses, Duration shutdownTimeout) {
        this.shutdownTimeout = shutdownTimeout;
        this.started = started;
        this.addresses = addresses;
    }

    /**
     * Starts a server and blocks until it is ready.
     *
     * @throws StartException if startup fails; components that were already started are stopped
     */
    public static <A> Server<A> start(Composition<A> composition) {
        return start(composition, Duration.ZERO);
    }

    /** Like {@link #start(Composition)}, for a server whose shutdown may take longer than the default timeout. */
    public static <A> Server<A> start(Composition<A> composition, Duration extraShutdownTime) {
        StartedComponents started = new StartedComponents();
        try {
            return new Server<>(started, composition.compose(started), SHUTDOWN_TIMEOUT.plus(extraShutdownTime));
        } catch (InterruptedException e) {
            started.stop();
            Thread.currentThread().interrupt();
            throw new StartException("startup was interrupted", e);
        } catch (IOException | RuntimeException e) {
            started.stop();
            throw StartException.of(e);
        }
    }

    /**
     * Loads the compression library, which a server needs to read stored data even if compression is disabled.
     *
     * @throws StartException if the library cannot be loaded
     */
    public static void loadCompression(Path data) {
        try {
            ZstdLibrary.load(data);
        } catch (LinkageError e) {
            String cause = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
            throw new StartException(
                    "cannot load the Zstandard library (" + cause + "); run 'headrace prepare' as the owner of"
                            + " the installation, or set java.io.tmpdir to a writable directory that is not mounted noexec",
                    e);
        }
    }

    /** Returns the number of event loops for partitions and segment store connections. */
    public static int eventLoops(Settings settings) {
        return settings.get(Settings.EVENT_LOOPS).orElse(DEFAULT_EVENT_LOOPS);
    }

    public static VertxOptions vertxOptions(Settings settings) {
        // By default, Vert.x creates a cache directory for classpath files. It is not needed and would be left behind
        // after a kill.
        FileSystemOptions files =
                new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false);
        // By default, Vert.x reads the hosts file only once, and so never finds a machine at a new address.
        AddressResolverOptions resolver = new AddressResolverOptions()
                .setCacheMaxTimeToLive(ADDRESS_CACHE_SECONDS)
                .setHostsRefreshPeriod(ADDRESS_CACHE_SECONDS)
                .setHostsRefreshPeriodUnit(TimeUnit.SECONDS);
        return new VertxOptions()
                .setEventLoopPoolSize(eventLoops(settings))
                .setFileSystemOptions(files)
                .setAddressResolverOptions(resolver);
    }

    /** Returns the configured cache size in bytes, or else a quarter of the direct memory limit. */
    public static long cacheBytes(Settings settings) {
        return settings.get(Settings.CACHE_MIB)
                .map(mib -> (long) mib << 20)
                .orElseGet(() ->
                        Math.max((long) Settings.MIN_CACHE_MIB << 20, PlatformDependent.estimateMaxDirectMemory() / 4));
    }

    /** Returns the addresses that clients connect to. */
    public A addresses() {
        return addresses;
    }

    /** Blocks until {@link #stop} has completed. */
    public void awaitShutdown() throws InterruptedException {
        stopped.await();
    }

    /**
     * Stops the server and blocks until shutdown completes. Halts the process if shutdown exceeds its timeout.
     */
    public void stopOrHalt() {
        startWatchdog();
        stop();
    }

    /** Like {@link #stopOrHalt}, for one of several servers in a process that logs its shutdown itself. */
    public void stopQuietlyOrHalt() {
        startWatchdog();
        started.stop();
        stopped.countDown();
    }

    private void startWatchdog() {
        DaemonThreads.create("shutdown-watchdog", this::haltOnTimeout).start();
    }

    /** Stops the server without an overall timeout. Use when the process must outlive the server. */
    public void stop() {
        LOG.info("Shutting down");
        started.stop();
        LOG.info("Shutdown complete");
        stopped.countDown();
    }

    private void haltOnTimeout() {
        try {
            if (!stopped.await(shutdownTimeout.toMillis(), TimeUnit.MILLISECONDS)) {
                FatalErrorHandler.haltForRestart("shutdown timed out after " + shutdownTimeout.toSeconds() + " s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
