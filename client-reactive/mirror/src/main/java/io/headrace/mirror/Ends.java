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

/** A source and a target with the event loop on which both are used. Its own methods are called by other threads, and wait. */
public final class Ends implements AutoCloseable {
    private static final long CLOSE_SECONDS = 10;

    /** One of the ends. */
    public sealed interface Place {
        /** A running server or cluster. */
        record Server(ClientOptions options) implements Place {}

        /**
         * An archive.
         *
         * @param address see {@link ChunkStorages}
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
     * Opens both ends. Servers are not asked before the first question.
     *
     * @param mirror by which the target knows its mirror again
     * @throws HeadraceException if an archive cannot be used
     */
    public static Ends open(Place from, Place to, UUID mirror) {
        return new Ends(from, to, mirror);
    }

    /** The id of the mirror that copies from an address: always the same. */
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
     * Asks something on the loop, and waits for the answer.
     *
     * @throws HeadraceException if that fails
     */
    public <T> T await(Supplier<Future<T>> question) {
        return loop().single(question).blockingGet();
    }

    /** The same for something that has no answer but that it is done. */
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
            // Its threads end with the program.
        }
    }
}
