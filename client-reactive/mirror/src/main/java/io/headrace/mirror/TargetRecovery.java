/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.Names;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** Operations with which an operator resolves a copy that cannot be completed. Confined to the event loop. */
public final class TargetRecovery {
    private final MirrorTarget target;
    private final List<StreamName> ownedStreams = new ArrayList<>();
    private final Set<String> warnings = new TreeSet<>();

    private TargetRecovery(MirrorTarget target) {
        this.target = target;
    }

    /**
     * Opens the target for writes in its current state. Fails with {@link ConflictException} if this mirror owns nothing
     * in the scopes.
     *
     * @return warnings about what is or may be incomplete
     */
    public static Future<List<String>> releaseAsIs(MirrorTarget target, Collection<String> scopes) {
        return new TargetRecovery(target).release(scopes);
    }

    private Future<List<String>> release(Collection<String> scopes) {
        List<String> tables = new ArrayList<>();
        return BoundedFanOut.forEach(scopes, this::inspectScope)
                .compose(done ->
                        BoundedFanOut.forEach(scopes, scope -> releaseScope(target, scope, true, warnings::add)))
                .compose(done -> BoundedFanOut.forEach(scopes, scope -> TableMirror.release(target, scope, tables)))
                .compose(done -> BoundedFanOut.forEach(ownedStreams, stream -> target.release(stream, true)))
                .map(done -> {
                    if (ownedStreams.isEmpty() && tables.isEmpty()) {
                        throw new ConflictException("the target has no streams or tables from this mirror in "
                                + String.join(", ", scopes) + "; they may already have been released");
                    }
                    List<String> all = new ArrayList<>(warnings);
                    all.add("the copy was not compared with the source: streams may lack their last events, reader"
                            + " groups may be behind, and anything that was never copied is missing");
                    return all;
                });
    }

    /** Applies the settings that the target has stored for a scope, or warns that it cannot. */
    static Future<Void> releaseScope(MirrorTarget target, String scope, boolean isRecovery, Consumer<String> warnings) {
        return target.releaseScope(scope, isRecovery).map(isApplied -> {
            if (!isApplied) {
                warnings.accept(
                        "the combined stream of scope " + scope
                                + " was not copied, so its settings are not applied; its streams are released as ordinary streams");
            }
            return null;
        });
    }

    private Future<Void> inspectScope(String scope) {
        MirrorSource copy = target.contents();
        return BoundedFanOut.forEachStream(copy, scope, this::inspectStream)
                .recover(cause -> Future.failedFuture(
                        cause instanceof NotFoundException
                                ? new NotFoundException("scope " + scope + " does not exist on the target")
                                : cause))
                .compose(done -> copy.tables(scope))
                .compose(tables -> BoundedFanOut.forEach(
                        tables,
                        table -> copy.segments(table).compose(segments -> inspectTable("table " + table, segments))))
                .compose(done -> TableMirror.segmentsOnTarget(target, scope))
                .compose(segments -> BoundedFanOut.forEach(
                        segments, segment -> inspectTable("table segment " + segment, List.of(segment))));
    }

    private Future<Void> inspectStream(StreamName stream) {
        return target.epoch(stream)
                .compose(
                        epoch -> {
                            ownedStreams.add(stream);
                            return Names.isReaderGroupStream(stream.name())
                                    ? inspectGroup(stream.scope(), Names.groupOf(stream.name()))
                                    : Future.succeededFuture();
                        },
                        cause -> cause instanceof ConflictException
                                ? Future.succeededFuture()
                                : Future.failedFuture(cause));
    }

    private Future<Void> inspectGroup(String scope, String group) {
        return target.contents().group(scope, group).transform(found -> {
            if (found.cause() instanceof NotFoundException) {
                warnings.add("reader group " + scope + '/' + group + " is missing");
            }
            return Future.succeededFuture();
        });
    }

    private Future<Void> inspectTable(String label, List<String> segments) {
        AtomicLong entries = new AtomicLong();
        return target.ownsTableSegment(segments.get(0))
                .compose(isOwned -> isOwned
                        ? BoundedFanOut.forEach(
                                        segments,
                                        segment -> target.contents()
                                                .tableState(segment)
                                                .map(state -> entries.addAndGet(state.entries()))
                                                .mapEmpty())
                                .map(done -> warnings.add(
                                        label + (entries.get() == 0 ? " is empty" : " may be incomplete or outdated")))
                                .mapEmpty()
                        : Future.succeededFuture());
    }
}
