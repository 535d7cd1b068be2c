/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.discover.BookieServiceInfo;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.discover.ZKRegistrationClient;
import org.apache.bookkeeper.meta.MetadataClientDriver;
import org.apache.bookkeeper.meta.MetadataDrivers;
import org.apache.bookkeeper.meta.exceptions.MetadataException;
import org.apache.bookkeeper.meta.zk.ZKMetadataClientDriver;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.stats.StatsLogger;
import org.apache.bookkeeper.versioning.Versioned;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

/**
 * Extends BookKeeper's ZooKeeper metadata driver to look up bookie addresses on a cache miss. BookKeeper evicts a
 * bookie's address when the bookie switches between read-only and writable, and never reloads it
 * (apache/bookkeeper#4172).
 */
public final class AddressLookupDriver extends ZKMetadataClientDriver {
    private @Nullable RegistrationClient registrations;

    /** Registers this driver for all BookKeeper clients subsequently created in this process. */
    public static void register() {
        MetadataDrivers.registerClientDriver(SCHEME, AddressLookupDriver.class, true);
    }

    @Override
    public synchronized MetadataClientDriver initialize(
            ClientConfiguration configuration,
            ScheduledExecutorService executor,
            StatsLogger stats,
            Optional<Object> context)
            throws MetadataException {
        // AutoRecovery creates its clients itself, without a context.
        Object client = context.isPresent() ? context.get() : BookieMetadataDriver.connect(configuration);
        super.initialize(configuration, executor, stats, Optional.of(client));
        ownZKHandle = context.isEmpty();
        registrations = new RefreshingRegistrationClient(zk, ledgersRootPath, executor);
        return this;
    }

    @Override
    public synchronized RegistrationClient getRegistrationClient() {
        return Objects.requireNonNull(registrations);
    }

    private static final class RefreshingRegistrationClient extends ZKRegistrationClient {
        private final Map<BookieId, CompletableFuture<Versioned<BookieServiceInfo>>> lastKnown =
                new ConcurrentHashMap<>();
        private final Set<BookieId> lookups = ConcurrentHashMap.newKeySet();

        RefreshingRegistrationClient(ZooKeeper zooKeeper, String root, ScheduledExecutorService executor) {
            super(zooKeeper, root, executor, true);
        }

        /**
         * Returns immediately, because callers block on the result, even on ZooKeeper's event thread. The last known
         * address is used until the lookup completes; {@link BookieIdentityCheck} protects against stale addresses.
         */
        @Override
        public CompletableFuture<Versioned<BookieServiceInfo>> getBookieServiceInfo(BookieId bookie) {
            var cached = super.getBookieServiceInfo(bookie);
            if (!cached.isCompletedExceptionally()) {
                lastKnown.put(bookie, cached);
                return cached;
            }
            var fallback = lastKnown.getOrDefault(bookie, cached);
            if (lookups.add(bookie)) {
                // Listing the bookies caches their addresses.
                var unused = CompletableFuture.allOf(getWritableBookies(), getReadOnlyBookies())
                        .whenComplete((done, cause) -> {
                            if (cause == null
                                    && super.getBookieServiceInfo(bookie).isCompletedExceptionally()) {
                                lastKnown.remove(bookie);
                            }
                            lookups.remove(bookie);
                        });
            }
            return fallback;
        }
    }
}
