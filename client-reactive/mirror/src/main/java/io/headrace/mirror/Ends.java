/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceException;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.loop.Loop;
import io.headrace.client.internal.loop.Loops;
import io.headrace.mirror.archive.ArchiveSource;
import io.headrace.mirror.archive.ArchiveTarget;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.claim.GuardedStorage;
import io.vertx.core.Future;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Holds a mirror's source, target and event loop. Its methods block and must not be called on the event loop. */
public final class Ends implements AutoCloseable {
    private static final long CLOSE_SECONDS = 10;

    /** The location of a source or target. */
    public sealed interface Place {
        /** A running server or cluster. */
        record Server(ClientOptions options) implements Place {}

        /**
         * An archive in long-term storage.
         *
         * @param address the storage URI; see {@link ChunkStorages}
         */
        record Archive(URI address) implements Place {}
    }

    private final Loops loops = Loops.start(1);
    private final List<ChunkStorage> storages = new ArrayList<>();
    private final Source source;
    private final Target target;

    private Ends(Place from, Place to, UUID mirror) {
        try {
            this.source = from instanceof Place.Server server
                    ? new ServerSource(resources(server))
                    : await(() -> ArchiveSource.open(
                            GuardedStorage.readOnly(storage((Place.Archive) from)), loop()::execute));
            this.target = to instanceof Place.Server server
                    ? new ServerTarget(resources(server), mirror)
                    : await(() -> ArchiveTarget.open(storage((Place.Archive) to), loop()::execute, mirror));
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /**
     * Opens both endpoints. Servers are not contacted until the first request.
     *
     * @param mirror the ID that identifies this mirror to the target
     * @throws HeadraceException if an archive cannot be opened
     */
    public static Ends open(Place from, Place to, UUID mirror) {
        return new Ends(from, to, mirror);
    }

    /** Derives a deterministic mirror ID from the source address. */
    public static UUID mirrorOf(String address) {
        return UUID.nameUUIDFromBytes(("headrace mirror of " + address).getBytes(StandardCharsets.UTF_8));
    }

    private Resources resources(Place.Server server) {
        return Resources.onEach(loops, server.options()).get(0);
    }

    private ChunkStorage storage(Place.Archive archive) {
        ChunkStorage storage = ChunkStorages.open(archive.address());
        storages.add(storage);
        return storage;
    }

    public Loop loop() {
        return loops.all().get(0);
    }

    public Source source() {
        return source;
    }

    public Target target() {
        return target;
    }

    /**
     * Runs an operation on the event loop and blocks until its result is available.
     *
     * @throws HeadraceException if the operation fails
     */
    public <T> T await(Supplier<Future<T>> question) {
        return loop().single(question).blockingGet();
    }

    /** Runs a task on the event loop and blocks until it completes. */
    public void awaitDone(Supplier<Future<Void>> task) {
        loop().completable(task).blockingAwait();
    }

    @Override
    public void close() {
        storages.forEach(ChunkStorage::close);
        try {
            loops.end().toCompletionStage().toCompletableFuture().get(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) {
            // The event loop threads terminate when the process exits.
        }
    }
}
