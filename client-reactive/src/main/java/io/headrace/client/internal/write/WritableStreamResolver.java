/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import com.google.protobuf.InvalidProtocolBufferException;
import io.headrace.client.Credentials;
import io.headrace.client.NotFoundException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.AdminCalls;
import io.headrace.client.internal.control.LineageCalls;
import io.headrace.client.internal.control.StreamConfigConverter;
import io.headrace.client.internal.control.StreamMetadataCalls;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.spi.LocalController;
import io.headrace.codecs.control.OpenedStream;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** Looks up a stream for a writer, and creates it if it is missing and its scope allows that. Confined to the event loop. */
public final class WritableStreamResolver {
    /** A new stream is empty, so it can be deleted again before it is used. */
    private static final int MAX_CREATIONS = 3;

    private static final Duration LOCAL_TIMEOUT = Duration.ofSeconds(1);

    /**
     * The current segments of a stream, of which there is at least one, its format and its lineage.
     *
     * @param isUpgraded whether all nodes run version 0.5.0 or later
     */
    public record Layout(
            List<StreamSegment> segments, StreamFormat format, LineageCalls.Current lineage, boolean isUpgraded) {
        static Layout of(List<StreamSegment> segments, StreamConfig config, boolean isUpgraded) {
            return new Layout(
                    segments, StreamConfigConverter.formatOf(config), LineageCalls.Current.of(config), isUpgraded);
        }
    }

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
        return open(false);
    }

    /** Like {@link #lookUp}, but creates a missing stream. */
    public Future<Layout> lookUpOrCreate() {
        return open(options.creator().isEmpty()).recover(cause -> createAndRun(cause, this::lookUp));
    }

    private Future<Layout> open(boolean create) {
        LocalController local = resources.options().localController().orElse(null);
        return local == null
                ? openRemotely(create)
                : openLocally(local)
                        .compose(
                                this::toLayout,
                                cause -> cause instanceof NotFoundException
                                        ? Future.failedFuture(cause)
                                        : openRemotely(create));
    }

    /** Has no retries. A slow or failed attempt is left to the RPC client, which applies the deadline. */
    private Future<OpenedStream> openLocally(LocalController local) {
        ClientLoop loop = resources.loop();
        Promise<OpenedStream> opened = Promise.promise();
        ClientLoop.Cancellable timer = loop.schedule(LOCAL_TIMEOUT, () -> opened.tryFail("no response"));
        ClientLoop.Cancellable closeHook = loop.addCloseHook(() -> opened.tryFail(ClientLoop.closedError()));
        local.openStream(
                        stream,
                        resources
                                .options()
                                .credentials()
                                .map(Credentials::authorization)
                                .orElse(null))
                .onComplete(response -> loop.execute(() -> {
                    try {
                        if (response.succeeded()) {
                            opened.tryComplete(OpenedStream.parseFrom(response.result()));
                        } else {
                            opened.tryFail(response.cause());
                        }
                    } catch (InvalidProtocolBufferException e) {
                        opened.tryFail(e);
                    }
                }));
        return opened.future().andThen(done -> {
            timer.cancel();
            closeHook.cancel();
        });
    }

    private Future<Layout> openRemotely(boolean create) {
        return resources
                .streams()
                .open(stream, create)
                .compose(opened -> opened.isPresent() ? toLayout(opened.get()) : lookUpSeparately());
    }

    private Future<Layout> toLayout(OpenedStream opened) {
        List<StreamSegment> segments = StreamMetadataCalls.segments(opened.getSegmentsList());
        if (segments.isEmpty()) {
            return Future.failedFuture(sealedError());
        }
        resources
                .stores()
                .remember(
                        SegmentName.of(
                                stream.scope(), stream.name(), segments.get(0).id()),
                        opened);
        return Future.succeededFuture(Layout.of(segments, opened.getConfiguration(), opened.getUpgraded()));
    }

    /** Serves Pravega, and versions before 0.5.0. */
    private Future<Layout> lookUpSeparately() {
        Future<StreamConfig> config = resources.streams().config(stream);
        return resources
                .streams()
                .currentSegments(stream)
                .compose(segments -> segments.isEmpty()
                        ? Future.failedFuture(sealedError())
                        : config.map(found -> Layout.of(segments, found, false)));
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
