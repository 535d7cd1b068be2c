/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.client.internal.loop.Loop;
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

/** Everything that a mirror follows. On the loop. */
final class Following {
    /** Memory for what is under way, in bytes. */
    private static final long BUDGET = 96L << 20;

    final Loop loop;
    final Source source;
    final Target target;
    final MirrorListener listener;

    /** Streams of users, which are copied all the time. */
    final Map<StreamName, Follower> followers = new TreeMap<>(Comparator.comparing(StreamName::toString));

    /** The system's own streams, which are copied in rounds. */
    final Map<StreamName, StreamMirror> internals = new TreeMap<>(Comparator.comparing(StreamName::toString));

    final Map<TableName, TableMirror> tables = new TreeMap<>(Comparator.comparing(TableName::toString));

    /** What the target had and the source had not in the last round: streams, and tables. */
    final Set<Object> surplus = new HashSet<>();

    /** Streams and tables of the target that have nothing to do with this mirror. */
    final Set<Object> foreign = new HashSet<>();

    private final ByteBudget budget = new ByteBudget(BUDGET);

    /** Whether streams that the source seals stay open at the target. */
    private final boolean keepsOpen;

    Following(Loop loop, Source source, Target target, MirrorListener listener, boolean keepsOpen) {
        this.keepsOpen = keepsOpen;
        this.loop = loop;
        this.source = source;
        this.target = target;
        this.listener = listener;
    }

    void add(StreamName stream) {
        if (Names.isInternalName(stream.name())) {
            internals.computeIfAbsent(stream, this::mirrorOf);
            return;
        }
        Follower known = followers.get(stream);
        if (known == null || known.isGone()) {
            Follower next = new Follower(loop, source, mirrorOf(stream), listener);
            followers.put(stream, next);
            next.next();
        }
    }

    /** Follows what the source has in a scope, and tells what only the target has. */
    Future<Void> list(String scope, Set<Object> surplus) {
        return source.streams(scope)
                .compose(names -> target.contents().streams(scope).compose(copied -> {
                    names.forEach(name -> add(new StreamName(scope, name)));
                    copied.stream()
                            .filter(name -> !names.contains(name))
                            .forEach(name -> surplus.add(new StreamName(scope, name)));
                    return source.tables(scope);
                }))
                .compose(names -> target.contents().tables(scope).map(copied -> {
                    names.forEach(this::add);
                    copied.stream().filter(table -> !names.contains(table)).forEach(surplus::add);
                    return null;
                }));
    }

    private StreamMirror mirrorOf(StreamName stream) {
        return new StreamMirror(stream, source, target, budget, listener, keepsOpen);
    }

    void add(TableName table) {
        tables.computeIfAbsent(table, name -> new TableMirror(name, source, target));
    }

    void remove(StreamName stream) {
        internals.remove(stream);
        followers.remove(stream);
    }

    /** Those of the system first. */
    List<StreamMirror> streams() {
        List<StreamMirror> all = new ArrayList<>(internals.values());
        followers.values().forEach(follower -> all.add(follower.mirror()));
        return all;
    }
}
