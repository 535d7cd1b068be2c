/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.table;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RecreatedException;
import io.headrace.client.RejectedException;
import io.headrace.client.TableChange;
import io.headrace.client.TablePosition;
import io.headrace.client.TableRange;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.LoopSubscription;
import io.headrace.client.internal.table.TableLayout.KeyBounds;
import io.headrace.client.internal.table.TableLayout.Partition;
import io.headrace.client.internal.table.TableWatchState.Read;
import io.headrace.client.internal.wire.StoreConnectionPool;
import io.headrace.client.internal.wire.StoreConnectionPool.Purpose;
import io.headrace.client.spi.TablePositionMask;
import io.headrace.codecs.flow.Backoff;
import io.headrace.codecs.wire.FailureReply.ErrorMessage;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.TableReply.TableEntriesRead;
import io.headrace.codecs.wire.TableRequest.ReadTableEntries;
import io.headrace.codecs.wire.TableWatchCursor;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;

/** A subscription to a table's changes. It sends the requests of a {@link TableWatchState} and retries them. */
public final class TableWatchSubscription<K, V> extends LoopSubscription<TableChange<K, V>> {
    private final LoopResources resources;
    private final TableAccessor<K, V> access;
    private final TableRange range;
    private final TablePositionMask mask;
    private final @Nullable TablePosition from;
    private final Map<Long, String> segmentNames = new HashMap<>();
    /** Null until the table's layout is known, and after termination. */
    private @Nullable TableWatchState<K, V> state;

    private ClientLoop.@Nullable Cancellable closeHook;

    private TableWatchSubscription(
            LoopResources resources,
            TableAccessor<K, V> access,
            TableRange range,
            @Nullable TablePosition from,
            Subscriber<? super TableChange<K, V>> subscriber) {
        super(resources.loop(), subscriber);
        this.resources = resources;
        this.access = access;
        this.range = range;
        this.mask = TablePositionMask.of(range);
        this.from = from == null ? null : mask.remove(from);
    }

    /**
     * Starts a watch for {@code subscriber}.
     *
     * @param from the position to continue from, or null to start with a snapshot
     */
    public static <K, V> void subscribe(
            LoopResources resources,
            TableAccessor<K, V> access,
            TableRange range,
            @Nullable TablePosition from,
            Subscriber<? super TableChange<K, V>> subscriber) {
        new TableWatchSubscription<>(resources, access, range, from, subscriber).begin();
    }

    @Override
    protected void start() {
        closeHook = resources.loop().addCloseHook(() -> fail(ClientLoop.closedError()));
        access.layout()
                .compose(cached ->
                        hasSegmentsOfPosition(cached) ? Future.succeededFuture(cached) : access.refreshLayout())
                .map(this::newState)
                .onComplete(
                        opened -> {
                            state = opened;
                            scheduleTurn();
                        },
                        this::fail);
    }

    private boolean hasSegmentsOfPosition(TableLayout layout) {
        return from == null
                || layout.partitions().values().stream()
                        .map(Partition::id)
                        .collect(Collectors.toSet())
                        .containsAll(from.segments().keySet());
    }

    private TableWatchState<K, V> newState(TableLayout layout) {
        layout.partitions().values().forEach(partition -> segmentNames.put(partition.id(), partition.segment()));
        if (!hasSegmentsOfPosition(layout)) {
            throw new RecreatedException(access.name());
        }
        KeyBounds bounds = layout.bounds(range);
        return new TableWatchState<>(
                bounds.partitions().stream().map(Partition::id).toList(),
                bounds.from(),
                bounds.to(),
                from,
                (entry, version) -> access.change(layout, entry, version));
    }

    @Override
    protected boolean hasNext() {
        return state != null && state.hasNext();
    }

    @Override
    protected void emitNext() {
        TableChange<K, V> change = Objects.requireNonNull(state).next();
        emit(
                change instanceof TableChange.CaughtUp<K, V> caughtUp
                        ? new TableChange.CaughtUp<>(mask.apply(caughtUp.position()))
                        : change);
    }

    @Override
    protected void fetchMore() {
        if (state != null && hasDemand()) {
            state.nextReads().forEach(read -> send(read, ClientLoop.newBackoff()));
        }
    }

    private void send(Read read, Backoff backoff) {
        if (state == null || !state.isPending(read)) {
            return;
        }
        StoreConnectionPool stores = resources.stores();
        String segment = Objects.requireNonNull(segmentNames.get(read.segmentId()));
        Duration deadline = resources.options().deadline().plusMillis(TableWatchCursor.MAX_WAIT_MILLIS);
        stores.connect(segment, Purpose.TABLE_WATCH)
                .compose(connection -> connection.request(
                        id -> new ReadTableEntries(id, segment, stores.token(segment), read.maxBytes(), read.args()),
                        deadline))
                .compose(reply -> reply instanceof TableEntriesRead page
                        ? Future.succeededFuture(page)
                        : Future.failedFuture(toError(segment, reply)))
                .onComplete(page -> onPage(read, page), cause -> {
                    stores.invalidateOwner(segment);
                    onFailure(read, backoff, ClientErrors.of(cause));
                });
    }

    private void onPage(Read read, TableEntriesRead page) {
        TableWatchCursor next = TableWatchCursor.fromToken(page.continuationToken());
        if (next == null) {
            fail(unsupportedError());
        } else if (state != null) {
            state.onReply(read, page.entries(), next);
            scheduleTurn();
        }
    }

    private HeadraceException toError(String segment, Reply reply) {
        return reply instanceof ErrorMessage error && error.message().contains("continuation token")
                ? unsupportedError()
                : StoreConnectionPool.toError(segment, reply);
    }

    private RejectedException unsupportedError() {
        return new RejectedException("the server cannot watch table " + access.name() + "; use a Headrace server");
    }

    private void onFailure(Read read, Backoff backoff, HeadraceException cause) {
        if (cause.isRetryable()) {
            var unused = resources.loop().schedule(backoff.nextWithJitter(), () -> send(read, backoff));
        } else if (cause instanceof NotFoundException && !isDone()) {
            access.refreshLayout().onComplete(recreated -> fail(new RecreatedException(access.name())), this::fail);
        } else {
            fail(cause);
        }
    }

    @Override
    protected void releaseResources() {
        if (closeHook != null) {
            closeHook.cancel();
        }
        state = null;
    }
}
