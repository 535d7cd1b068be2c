/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.mirror.archive.ArchiveSource;
import io.headrace.mirror.archive.ArchiveTarget;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.remote.MirrorLoop;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.vertx.core.Future;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Holds a mirror's source, target and event loop. Its methods block and must not be called on the event loop. */
public final class MirrorEndpoints implements AutoCloseable {
    private static final long CLOSE_TIMEOUT_SECONDS = 10;

    /** The location of a source or target. */
    public sealed interface Location {
        /** A running server or cluster. */
        record Server(ClientOptions options) implements Location {}

        /**
         * An archive in long-term storage.
         *
         * @param address the storage URI; see {@link ChunkStorages}
         */
        record Archive(URI address) implements Location {}
    }

    private final MirrorLoop loop = MirrorLoop.start();
    private final List<ChunkStorage> storages = new ArrayList<>();
    private final @Nullable MirrorSource source;
    private final MirrorTarget target;

    private MirrorEndpoints(@Nullable Location from, Location to, UUID mirrorId) {
        try {
            this.source = from == null ? null : openSource(from);
            this.target = to instanceof Location.Server server
                    ? loop.target(server.options(), mirrorId)
                    : await(() -> ArchiveTarget.open(openStorage((Location.Archive) to), loop::execute, mirrorId));
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /**
     * Opens both endpoints. Servers are not contacted until the first request.
     *
     * @param from the source, or null to open only the target
     * @param mirrorId the ID that identifies this mirror to the target
     * @throws HeadraceException if an archive cannot be opened
     */
    public static MirrorEndpoints open(@Nullable Location from, Location to, UUID mirrorId) {
        return new MirrorEndpoints(from, to, mirrorId);
    }

    /** Derives a deterministic mirror ID from the source address. */
    public static UUID mirrorIdFor(String address) {
        return UUID.nameUUIDFromBytes(("headrace mirror of " + address).getBytes(StandardCharsets.UTF_8));
    }

    private MirrorSource openSource(Location from) {
        if (from instanceof Location.Server server) {
            return loop.source(server.options());
        }
        Location.Archive archive = (Location.Archive) from;
        if ("file".equalsIgnoreCase(archive.address().getScheme())) {
            // Opening the storage would create the directory.
            Path directory = ChunkStorages.directory(archive.address());
            if (Files.notExists(directory)) {
                throw new NotFoundException("archive not found: directory " + directory + " does not exist");
            }
        }
        return await(() -> ArchiveSource.open(openStorage(archive), loop::execute));
    }

    private ChunkStorage openStorage(Location.Archive archive) {
        ChunkStorage storage = ChunkStorages.open(archive.address());
        storages.add(storage);
        return storage;
    }

    public MirrorLoop loop() {
        return loop;
    }

    public MirrorSource source() {
        return Objects.requireNonNull(source, "the source was not opened");
    }

    public MirrorTarget target() {
        return target;
    }

    /**
     * Runs an operation on the event loop and blocks until its result is available.
     *
     * @throws HeadraceException if the operation fails
     */
    public <T> T await(Supplier<Future<T>> operation) {
        return loop.single(operation).blockingGet();
    }

    /** Runs a task on the event loop and blocks until it completes. */
    public void awaitDone(Supplier<Future<Void>> task) {
        loop.completable(task).blockingAwait();
    }

    @Override
    public void close() {
        storages.forEach(ChunkStorage::close);
        try {
            loop.close().toCompletionStage().toCompletableFuture().get(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) {
            // The event loop threads terminate when the process exits.
        }
    }
}
