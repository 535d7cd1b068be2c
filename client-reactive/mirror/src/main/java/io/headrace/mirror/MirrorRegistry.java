/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.Names;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.remote.MirrorLoop;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Tracks the streams and tables that a mirror replicates. Confined to the event loop. */
final class MirrorRegistry {
    /** The memory limit for in-flight stream data, and separately for table entries, in bytes. */
    private static final long MAX_BYTES_IN_FLIGHT = 96L << 20;

    private static final Comparator<StreamName> BY_NAME =
            Comparator.comparing(StreamName::scope).thenComparing(StreamName::name);

    final MirrorLoop loop;
    final MirrorSource source;
    final MirrorTarget target;
    final MirrorListener listener;
    final ContinuityGuard continuity;

    /** User streams, which are copied continuously. */
    final Map<StreamName, StreamFollower> followers = new TreeMap<>(BY_NAME);

    /** Internal streams, which are copied once per sync pass. */
    final Map<StreamName, StreamMirror> internalStreams = new TreeMap<>(BY_NAME);

    /** The table mirror of each scope. */
    final List<TableMirror> tables = new ArrayList<>();

    /** Streams that the source did not list in the previous sync pass. */
    final Set<StreamName> targetOnly = new HashSet<>();

    /** Streams on the target that this mirror does not own. */
    final Set<StreamName> foreign = new HashSet<>();

    private final Map<String, ScopeConfiguration> copiedSettings = new HashMap<>();
    private final CopyBudget budget = new CopyBudget(MAX_BYTES_IN_FLIGHT);
    private final PollLimiter polls = new PollLimiter();

    /** The number of listings that have started. */
    private long listings;

    MirrorRegistry(
            MirrorLoop loop,
            MirrorSource source,
            MirrorTarget target,
            MirrorSelection selection,
            MirrorListener listener) {
        this.loop = loop;
        this.source = source;
        this.target = target;
        this.listener = listener;
        this.continuity = new ContinuityGuard(source, target, budget);
        CopyBudget tableBudget = new CopyBudget(MAX_BYTES_IN_FLIGHT);
        for (String scope : selection.scopes()) {
            List<String> named = selection.tableSegments().stream()
                    .filter(segment -> segment.startsWith(scope + '/'))
                    .toList();
            tables.add(new TableMirror(scope, named, source, target, listener, tableBudget, continuity));
        }
    }

    private void add(StreamName stream) {
        foreign.remove(stream);
        if (Names.isInternalName(stream.name())) {
            internalStreams.put(stream, createMirror(stream));
        } else {
            StreamFollower follower = new StreamFollower(loop, source, polls, createMirror(stream));
            followers.put(stream, follower);
            follower.start();
        }
    }

    /**
     * Lists a source scope page by page, and returns the streams that are not being mirrored yet. Copied or tracked streams that
     * the source lacks are added to {@code unlisted}.
     */
    Future<Set<StreamName>> listNew(String scope, Set<StreamName> unlisted) {
        long listing = ++listings;
        Set<StreamName> added = new LinkedHashSet<>();
        return BoundedFanOut.forEachStream(source, scope, stream -> {
                    StreamMirror mirror = find(stream);
                    if (mirror != null) {
                        mirror.lastListing = listing;
                    }
                    StreamFollower follower = followers.get(stream);
                    if (mirror == null || (follower != null && follower.isDeleted())) {
                        added.add(stream);
                    }
                    return Future.succeededFuture();
                })
                .compose(listed -> BoundedFanOut.forEachStream(target.contents(), scope, copy -> {
                    if (find(copy) == null && !added.contains(copy)) {
                        unlisted.add(copy);
                    }
                    return Future.succeededFuture();
                }))
                .map(listed -> {
                    streams()
                            .filter(mirror -> mirror.lastListing < listing
                                    && mirror.stream().scope().equals(scope))
                            .forEach(mirror -> unlisted.add(mirror.stream()));
                    return added;
                });
    }

    private @Nullable StreamMirror find(StreamName stream) {
        StreamFollower follower = followers.get(stream);
        return follower == null ? internalStreams.get(stream) : follower.mirror();
    }

    /** Starts mirroring new streams. The scope's settings are copied first, so that the target knows a combined stream among them. */
    Future<Void> follow(String scope, Set<StreamName> streams) {
        return copySettings(scope).map(done -> {
            streams.forEach(this::add);
            return null;
        });
    }

    boolean isCombinedStream(StreamName stream) {
        return copiedSettings
                .getOrDefault(stream.scope(), ScopeConfiguration.defaults())
                .combinedStream()
                .filter(combined -> combined.name().equals(stream.name()))
                .isPresent();
    }

    private Future<Void> copySettings(String scope) {
        return source.settings(scope)
                .compose(settings -> settings.equals(copiedSettings.get(scope))
                        ? Future.succeededFuture()
                        : target.configureScope(scope, settings)
                                .onSuccess(done -> copiedSettings.put(scope, settings)));
    }

    private StreamMirror createMirror(StreamName stream) {
        return new StreamMirror(stream, source, target, budget, listener, continuity, () -> restartMarkStream(stream));
    }

    /** A server deletes a stream together with its mark stream, even if that is already the copy of a newer one. */
    private void restartMarkStream(StreamName stream) {
        String marks = Names.markStream(stream.name());
        internalStreams.replaceAll((name, mirror) -> {
            if (!name.scope().equals(stream.scope()) || !name.name().equals(marks)) {
                return mirror;
            }
            StreamMirror restarted = createMirror(name);
            restarted.lastListing = mirror.lastListing;
            return restarted;
        });
    }

    void remove(StreamName stream) {
        internalStreams.remove(stream);
        StreamFollower follower = followers.remove(stream);
        if (follower != null) {
            follower.stop();
        }
    }

    /**
     * Fails if the source has lost data of any stream, because the target may then hold the only copy of anything else.
     *
     * @param deleted streams to ignore, because a stream can appear to diverge while it is being deleted
     */
    Future<Void> requireNotDiverged(Set<StreamName> deleted) {
        List<String> differences = streams()
                .filter(mirror -> mirror.divergence() != null && !deleted.contains(mirror.stream()))
                .map(mirror -> mirror.stream() + ": " + mirror.divergence())
                .toList();
        return differences.isEmpty()
                ? Future.succeededFuture()
                : Future.failedFuture(new ConflictException(String.join("; ", differences)));
    }

    /** Returns all stream mirrors, internal streams first. */
    Stream<StreamMirror> streams() {
        return Stream.concat(
                internalStreams.values().stream(), followers.values().stream().map(StreamFollower::mirror));
    }
}
