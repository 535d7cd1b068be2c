/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.NotFoundException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.AdminCalls;
import io.headrace.codecs.name.Names;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Supplier;

/** Looks up a stream for a writer, and creates it if it is missing and its scope allows that. Confined to the event loop. */
public final class WritableStreamResolver {
    /** A new stream is empty, so it can be deleted again before it is used. */
    private static final int MAX_CREATIONS = 3;

    /** The current segments of a stream, of which there is at least one, and its format. */
    public record Layout(List<StreamSegment> segments, StreamFormat format) {}

    private final LoopResources resources;
    private final StreamName stream;
    private final WriterOptions options;

    public WritableStreamResolver(LoopResources resources, StreamName stream, WriterOptions options) {
        this.resources = resources;
        this.stream = stream;
        this.options = options;
    }

    /** Fetches the layout of an existing stream. Fails with {@link NotFoundException} or {@link SealedException}. */
    public Future<Layout> lookUp() {
        Future<StreamFormat> format = resources.streams().format(stream);
        return resources
                .streams()
                .currentSegments(stream)
                .compose(segments -> segments.isEmpty()
                        ? Future.failedFuture(sealedError())
                        : format.map(found -> new Layout(segments, found)));
    }

    SealedException sealedError() {
        return new SealedException("stream " + stream + " is sealed");
    }

    /** Runs an operation, and repeats it after creating the stream if the operation finds it missing. */
    public <T> Future<T> withCreation(Supplier<Future<T>> operation) {
        return operation.get().recover(cause -> createAndRun(cause, operation));
    }

    /** Creates the stream and runs an operation. Fails with {@code cause} if creation is not enabled or would not help. */
    <T> Future<T> createAndRun(Throwable cause, Supplier<Future<T>> operation) {
        return createAndRun(cause, operation, MAX_CREATIONS);
    }

    private <T> Future<T> createAndRun(Throwable cause, Supplier<Future<T>> operation, int creations) {
        if (creations == 0 || !mayBeDeleted(cause) || !Names.isUserName(stream.name())) {
            return Future.failedFuture(cause);
        }
        return create().compose(
                        created -> operation.get().recover(next -> createAndRun(next, operation, creations - 1)),
                        refusal -> Future.failedFuture(refusal instanceof NotFoundException ? cause : refusal));
    }

    /** Returns whether a failure may be due to the deletion of an empty stream, which seals it first. */
    public static boolean mayBeDeleted(Throwable cause) {
        return cause instanceof NotFoundException || cause instanceof SealedException;
    }

    private Future<Void> create() {
        StreamCreator creator = options.creator().orElse(null);
        if (creator == null) {
            return new AdminCalls(resources.controller()).createOnAppend(stream);
        }
        Single<Boolean> creation =
                Completable.defer(() -> creator.create(stream)).toSingleDefault(true);
        return resources
                .loop()
                .retry(options.deadline(), remaining -> resources.loop().toFuture(creation))
                .mapEmpty();
    }
}
