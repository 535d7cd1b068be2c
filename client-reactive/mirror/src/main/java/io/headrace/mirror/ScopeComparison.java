/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.codecs.name.Names;
import io.headrace.mirror.endpoint.AsyncRepeater;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.NamePageReader;
import io.headrace.mirror.remote.MirrorLoop;
import io.vertx.core.Future;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the data whether a source scope continues its copy; see {@link ContinuityGuard}. Empty copies prove
 * nothing, because applications recreate their streams and tables. Changes nothing. Confined to the event loop.
 */
final class ScopeComparison {
    private record TableDigest(long entries, long checksum) {}

    private final String scope;
    private final boolean isRecreated;
    private final MirrorSource source;
    private final MirrorTarget target;
    private final CopyBudget budget;
    private final Function<StreamName, StreamMirror> mirrors;
    private boolean hasMatch;
    private @Nullable String firstLoss;

    /** @param isRecreated whether the source must have all of the target's data, instead of any */
    ScopeComparison(
            String scope,
            boolean isRecreated,
            MirrorSource source,
            MirrorTarget target,
            CopyBudget budget,
            Function<StreamName, StreamMirror> mirrors) {
        this.scope = scope;
        this.isRecreated = isRecreated;
        this.source = source;
        this.target = target;
        this.budget = budget;
        this.mirrors = mirrors;
    }

    /** Fails with {@link ConflictException} if the source does not continue the copy. */
    Future<Void> run() {
        MirrorSource copy = target.contents();
        return copy.hasScope(scope)
                .compose(exists -> exists ? compareWith(copy) : Future.<Void>succeededFuture())
                .compose(done -> firstLoss == null || (hasMatch && !isRecreated)
                        ? Future.succeededFuture()
                        : Future.failedFuture(refusal()));
    }

    /** Goes from the strongest evidence to the weakest: standalone segments can survive the deletion of a scope. */
    private Future<Void> compareWith(MirrorSource copy) {
        NamePageReader streams = copy.streams(scope);
        return AsyncRepeater.until(() -> streams.next()
                        .compose(names -> compareUntilDecided(names, this::compareStream)
                                .map(done -> names.isEmpty() || isDecided())))
                .compose(done -> copy.tables(scope))
                .compose(tables -> compareEach(tables, this::compareTable))
                .compose(done -> isDecided()
                        ? Future.succeededFuture(List.<String>of())
                        : TableMirror.segmentsOnTarget(target, scope))
                .compose(segments -> compareEach(
                        segments,
                        segment ->
                                compareEntries(segment, List.of(segment), Future.succeededFuture(List.of(segment)))));
    }

    private boolean isDecided() {
        return isRecreated ? firstLoss != null : hasMatch;
    }

    private <T> Future<Void> compareEach(List<T> items, Function<T, Future<Void>> compare) {
        return firstLoss != null ? Future.succeededFuture() : compareUntilDecided(items, compare);
    }

    private <T> Future<Void> compareUntilDecided(List<T> items, Function<T, Future<Void>> compare) {
        Iterator<T> remaining = items.iterator();
        return AsyncRepeater.until(() -> isDecided() || !remaining.hasNext()
                ? Future.succeededFuture(true)
                : compare.apply(remaining.next()).map(false));
    }

    private Future<Void> compareStream(String name) {
        boolean isInternal = Names.isInternalName(name);
        if (isInternal && !isRecreated) {
            return Future.succeededFuture();
        }
        StreamName stream = new StreamName(scope, name);
        return mirrors.apply(stream)
                .verifyCopy()
                .<Void>map(hasData -> {
                    hasMatch |= hasData && !isInternal;
                    return null;
                })
                .recover(cause -> onFailure(stream.toString(), cause));
    }

    private Future<Void> compareTable(TableName table) {
        return target.contents()
                .segments(table)
                .compose(copies -> compareEntries(table.toString(), copies, source.segments(table)));
    }

    private Future<Void> compareEntries(String table, List<String> copies, Future<List<String>> originals) {
        return target.ownsTableSegment(copies.get(0))
                .compose(isOwned -> isOwned ? wasWritten(target.contents(), copies) : Future.succeededFuture(false))
                .compose(hasData -> hasData
                        ? originals.compose(names -> continues(names, copies)).<Void>map(isMatch -> {
                            if (!isMatch) {
                                addLoss(table + " has other entries on the source");
                            } else if (!isRecreated) {
                                hasMatch = true;
                            }
                            return null;
                        })
                        : Future.<Void>succeededFuture())
                .recover(cause -> onFailure(table, cause));
    }

    /** A table has no history, so in a recreated scope it may differ only if a stream shows that the scope was restored. */
    private Future<Boolean> continues(List<String> originals, List<String> copies) {
        return isRecreated
                ? digest(source, originals)
                        .compose(original -> digest(target.contents(), copies)
                                .map(copy -> hasMatch ? original.entries() >= copy.entries() : original.equals(copy)))
                : wasWritten(source, originals);
    }

    private static Future<Boolean> wasWritten(MirrorSource side, List<String> segments) {
        AtomicLong size = new AtomicLong();
        return BoundedFanOut.forEach(
                        segments,
                        segment -> side.tableState(segment)
                                .map(state -> size.addAndGet(state.length() + state.entries()))
                                .mapEmpty())
                .map(done -> size.get() > 0);
    }

    private Future<TableDigest> digest(MirrorSource side, List<String> segments) {
        AtomicLong entries = new AtomicLong();
        AtomicLong checksum = new AtomicLong();
        return BoundedFanOut.forEach(
                        segments,
                        segment -> budget.run(
                                TableMirror.BYTES_PER_COPY,
                                () -> side.tableState(segment)
                                        .compose(state -> TableMirror.withChecksum(
                                                        side.entries(segment, state), checksum)
                                                .forEachPage(page -> {
                                                    entries.addAndGet(page.size());
                                                    return Future.succeededFuture();
                                                }))))
                .map(done -> new TableDigest(entries.get(), checksum.get()));
    }

    /** Leaves other failures, such as a corrupt file, to the sync pass, unless everything must be verified. */
    private Future<Void> onFailure(String resource, Throwable cause) {
        if (cause instanceof NotFoundException) {
            addLoss(resource + " was deleted or recreated");
        } else if (cause.getCause() instanceof SourceDivergedException) {
            addLoss(resource + ": " + cause.getMessage());
        } else if (MirrorLoop.toError(cause).isRetryable() || (isRecreated && !(cause instanceof ConflictException))) {
            return Future.failedFuture(cause);
        }
        return Future.succeededFuture();
    }

    private void addLoss(String loss) {
        if (firstLoss == null) {
            firstLoss = loss;
        }
    }

    private ConflictException refusal() {
        return new ConflictException("the source does not continue the copy of scope " + scope + ": "
                + (isRecreated ? "the scope was recreated" : "the copied data is gone from the source") + " ("
                + firstLoss
                + "); the target may hold the only copy and was left intact. To recover the data, restore the archive"
                + " or run \"headrace mirror release --source-lost\" for a server; to copy the new data, use a new"
                + " archive or target");
    }
}
