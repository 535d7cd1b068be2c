/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ClientOptions;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.mirror.MirrorEndpoints;
import io.headrace.mirror.MirrorEndpoints.Location;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.server.TestServer;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/** Accesses table segments through a mirror target, because the client has no API for them. */
final class TableSegmentFixture {
    private static final UUID MIRROR = new UUID(1, 1);

    private TableSegmentFixture() {}

    /** Returns the segment in which Pravega's Rust-based clients keep a reader group. */
    static String ofGroup(String scope, String group) {
        return scope + "/" + group + "_kvtable/0.#epoch.0";
    }

    /** Creates a segment with one entry, which no mirror owns. */
    static void create(TestServer server, String segment) {
        createDeletable(server, segment);
        call(server, target -> target.releaseTableSegment(segment));
    }

    /** Creates a segment with one entry, for {@link #delete}. */
    static void createDeletable(TestServer server, String segment) {
        TableEntry entry = new TableEntry(new TableKey(Unpooled.copyInt(1), 0), Unpooled.copyInt(2));
        Iterator<List<TableEntry>> pages = List.of(List.of(entry)).iterator();
        call(
                server,
                target -> target.createTableSegment(segment, 0)
                        .compose(created -> target.copy(
                                segment, () -> Future.succeededFuture(pages.hasNext() ? pages.next() : List.of()))));
    }

    static void delete(TestServer server, String segment) {
        call(server, target -> target.deleteTableSegment(segment).map(true));
    }

    static List<String> list(TestServer server, String scope) {
        return call(server, target -> target.contents().tableSegments(scope)).orElseThrow();
    }

    static long entries(TestServer server, String segment) {
        return call(server, target -> target.contents().tableState(segment)).entries();
    }

    private static <T> T call(TestServer server, Function<MirrorTarget, Future<T>> call) {
        try (MirrorEndpoints endpoints =
                MirrorEndpoints.open(null, new Location.Server(ClientOptions.of(server.controller())), MIRROR)) {
            return endpoints.await(() -> call.apply(endpoints.target()));
        }
    }
}
