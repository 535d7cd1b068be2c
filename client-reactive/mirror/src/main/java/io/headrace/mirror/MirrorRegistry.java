/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.client.spi.mirror.MirrorLoop;
import io.headrace.client.spi.mirror.MirrorSource;
import io.headrace.client.spi.mirror.MirrorTarget;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.name.Names;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Tracks the streams and tables that a mirror replicates. Confined to the event loop. */
final class MirrorRegistry {
    /** The memory limit for in-flight data, in bytes. */
    private static final long MAX_BYTES_IN_FLIGHT = 96L << 20;

    final MirrorLoop loop;
    final MirrorSource source;
    final MirrorTarget target;
    final MirrorListener listener;

    /** User streams, which are copied continuously. */
    final Map<StreamName, StreamFollower> followers = new TreeMap<>(Comparator.comparing(StreamName::toString));

    /** Internal streams, which are copied once per sync pass. */
    final Map<StreamName, StreamMirror> internalStreams = new TreeMap<>(Comparator.comparing(StreamName::toString));

    final Map<TableName, TableMirror> tables = new TreeMap<>(Comparator.comparing(TableName::toString));

    /** Streams and tables that existed only on the target in the previous sync pass. */
    final Set<Object> targetOnly = new HashSet<>();

    /** Streams and tables on the target that this mirror does not own. */
    final Set<Object> foreign = new HashSet<>();

    private final ByteBudget budget = new ByteBudget(MAX_BYTES_IN_FLIGHT);

    /** Whether streams sealed on the source remain open on the target. */
    private final boolean keepsOpen;

    MirrorRegistry(
            MirrorLoop loop, MirrorSource source, MirrorTarget target, MirrorListener listener, boolean keepsOpen) {
        this.keepsOpen = keepsOpen;
        this.loop = loop;
        this.source = source;
        this.target = target;
        this.listener = listener;
    }

    void add(StreamName stream) {
        if (Names.isInternalName(stream.name())) {
            internalStreams.computeIfAbsent(stream, this::createMirror);
            return;
        }
        StreamFollower existing = followers.get(stream);
        if (existing == null || existing.isDeleted()) {
            StreamFollower follower = new StreamFollower(loop, source, createMirror(stream), listener);
            followers.put(stream, follower);
            follower.poll();
        }
    }

    /**
     * Starts mirroring the streams and tables in a source scope. Those that exist only on the target are added to
     * {@code targetOnly}.
     */
    Future<Void> discover(String scope, Set<Object> targetOnly) {
        return source.streams(scope)
                .compose(names -> target.contents().streams(scope).compose(copied -> {
                    names.forEach(name -> add(new StreamName(scope, name)));
                    copied.stream()
                            .filter(name -> !names.contains(name))
                            .forEach(name -> targetOnly.add(new StreamName(scope, name)));
                    return source.tables(scope);
                }))
                .compose(names -> target.contents().tables(scope).map(copied -> {
                    names.forEach(this::add);
                    copied.stream().filter(table -> !names.contains(table)).forEach(targetOnly::add);
                    return null;
                }));
    }

    private StreamMirror createMirror(StreamName stream) {
        return new StreamMirror(stream, source, target, budget, listener, keepsOpen);
    }

    void add(TableName table) {
        tables.computeIfAbsent(table, name -> new TableMirror(name, source, target));
    }

    void remove(StreamName stream) {
        internalStreams.remove(stream);
        followers.remove(stream);
    }

    /** Returns all stream mirrors, internal streams first. */
    List<StreamMirror> streams() {
        List<StreamMirror> all = new ArrayList<>(internalStreams.values());
        followers.values().forEach(follower -> all.add(follower.mirror()));
        return all;
    }
}
