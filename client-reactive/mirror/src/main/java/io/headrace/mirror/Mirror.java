/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.client.internal.Errors;
import io.headrace.client.internal.loop.Loop;
import io.headrace.codecs.name.Names;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Replicates a set of scopes from a source until stopped. Confined to the event loop. */
public final class Mirror {
    private static final Duration MIN_PAUSE = Duration.ofMillis(250);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(2);

    /** The interval between lag reports. */
    private static final Duration REPORTS = Duration.ofSeconds(5);

    /**
     * Reports that the target has caught up with the source as of the start of a sync pass.
     *
     * @param changed the streams and tables that changed since the previous pass
     * @param quietFor how long the source has been unchanged
     * @param isFinal whether the pass started after {@link #sealSource} completed
     */
    public record Progress(Set<String> changed, Duration quietFor, boolean isFinal) {}

    private final Following following;
    private final List<String> scopes;
    private final Consumer<Progress> progress;
    private final Round.Repeated repeated = new Round.Repeated();
    private Map<StreamName, Mirrored> before = Map.of();
    private long quietSinceNanos = System.nanoTime();
    private boolean isStopped;

    /** The time at which the source was sealed, or 0 if it is not sealed. */
    private long sealedNanos;

    /**
     * Creates a mirror without starting it.
     *
     * @param keepsOpen whether streams sealed on the source remain open on the target
     * @param progress notified after each sync pass
     */
    public Mirror(
            Loop loop,
            Source source,
            Target target,
            Collection<String> scopes,
            MirrorListener listener,
            boolean keepsOpen,
            Consumer<Progress> progress) {
        this.following = new Following(loop, source, target, listener, keepsOpen);
        this.scopes = List.copyOf(scopes);
        this.progress = progress;
    }

    /**
     * Starts mirroring. Fails with {@link NotFoundException} if a scope does not exist on the source, or with
     * {@link ConflictException} if the target has a stream with the same name that this mirror does not own. No data is
     * copied in either case.
     */
    public Future<Void> start() {
        List<StreamName> streams = new ArrayList<>();
        return InParts.each(scopes, scope -> following.source.streams(scope).map(names -> {
                    names.forEach(name -> streams.add(new StreamName(scope, name)));
                    return null;
                }))
                .compose(listed -> InParts.each(
                        streams.stream()
                                .filter(stream -> !Names.isInternalName(stream.name()))
                                .toList(),
                        stream -> following.target.epoch(stream).mapEmpty()))
                .compose(free -> InParts.each(scopes, following.target::createScope))
                .compose(created -> InParts.each(scopes, scope -> following.list(scope, following.surplus)))
                .onSuccess(listed -> {
                    round();
                    report();
                });
    }

    private void report() {
        if (!isStopped) {
            // Failures are ignored because the next report supersedes this one.
            following
                    .target
                    .noteLags(following.followers.values().stream()
                            .filter(follower -> !follower.isGone())
                            .map(Follower::lag)
                            .toList())
                    .onComplete(done -> {
                        var unused = following.loop.after(REPORTS, this::report);
                    });
        }
    }

    /** Stops mirroring. In-flight operations may still take effect. */
    public void stop() {
        isStopped = true;
        following.followers.values().forEach(Follower::stop);
    }

    private void round() {
        if (isStopped) {
            return;
        }
        long began = System.nanoTime();
        new Round(following, repeated)
                .run(scopes)
                .onComplete(
                        changedTables -> {
                            ended(began, changedTables);
                            var unused = following.loop.after(pauseAfter(began), this::round);
                        },
                        cause -> failed(began, Errors.of(cause)));
    }

    private static Duration pauseAfter(long beganNanos) {
        Duration took = Duration.ofNanos(System.nanoTime() - beganNanos);
        Duration pause = took.compareTo(MIN_PAUSE) < 0 ? MIN_PAUSE : took;
        return pause.compareTo(MAX_PAUSE) < 0 ? pause : MAX_PAUSE;
    }

    private void failed(long beganNanos, HeadraceException cause) {
        if (isStopped) {
            return;
        }
        String what = String.join(", ", scopes);
        boolean passes = Follower.passes(cause);
        if (passes) {
            following.listener.trouble(what, String.valueOf(cause.getMessage()));
        } else {
            following.listener.stuck(what, String.valueOf(cause.getMessage()));
        }
        var unused = following.loop.after(passes ? pauseAfter(beganNanos) : Follower.TROUBLE, this::round);
    }

    private void ended(long beganNanos, Set<String> changed) {
        if (isStopped) {
            return;
        }
        Map<StreamName, Mirrored> now = new HashMap<>();
        for (StreamMirror mirror : following.streams()) {
            Mirrored known = mirror.known();
            if (known != null) {
                now.put(mirror.stream(), known);
                if (!known.equals(before.get(mirror.stream()))) {
                    changed.add(mirror.stream().toString());
                }
            }
        }
        before = now;
        if (!changed.isEmpty()) {
            quietSinceNanos = System.nanoTime();
        }
        progress.accept(new Progress(
                changed,
                Duration.ofNanos(Math.max(0, beganNanos - quietSinceNanos)),
                sealedNanos != 0 && beganNanos - sealedNanos > 0));
    }

    /** Seals the source streams. Data written before the seal is still copied. */
    public Future<Void> sealSource() {
        return InParts.each(following.followers.keySet(), following.source::seal)
                .onSuccess(done -> sealedNanos = System.nanoTime());
    }

    /**
     * Opens the target for writes in its current state, without contacting the source. Must be called on the event
     * loop.
     *
     * @return the released streams
     */
    public static Future<List<StreamName>> releaseAsIs(Target target, Collection<String> scopes) {
        List<StreamName> own = new ArrayList<>();
        List<TableName> tables = new ArrayList<>();
        return InParts.each(scopes, scope -> target.contents()
                        .streams(scope)
                        .compose(names -> InParts.each(names, name -> add(target, new StreamName(scope, name), own)))
                        .compose(done -> target.contents().tables(scope))
                        .map(names -> {
                            tables.addAll(names);
                            return null;
                        }))
                .compose(done -> InParts.each(tables, target::release))
                .compose(done -> InParts.each(own, target::release))
                .map(own);
    }

    /** Adds a stream to the list if this mirror owns it. */
    private static Future<Void> add(Target target, StreamName stream, List<StreamName> own) {
        return target.epoch(stream)
                .<Void>map(epoch -> {
                    own.add(stream);
                    return null;
                })
                .recover(cause ->
                        cause instanceof ConflictException ? Future.succeededFuture() : Future.failedFuture(cause));
    }

    /**
     * Stops mirroring and opens the target for writes. Fails with {@link ConflictException}, releasing nothing, if the
     * last bytes of any segment differ between source and target.
     */
    public Future<Void> release() {
        stop();
        return InParts.each(following.streams(), StreamMirror::compareEnds)
                .compose(same -> InParts.each(following.internals.keySet(), stream -> following.target.release(stream)))
                .compose(done -> InParts.each(following.tables.keySet(), table -> following.target.release(table)))
                .compose(
                        done -> InParts.each(following.followers.keySet(), stream -> following.target.release(stream)));
    }
}
