/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.mirror.endpoint.MirrorSource;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the table segments of the Pravega schema registry on a source that cannot list them. An operator could not name
 * them, because each schema group has a table with a random name.
 */
final class SchemaRegistryTables {
    static final String SCOPE = "_schemaregistry";

    private static final String GROUPS = SCOPE + "/groups/0";
    private static final String SCHEMAS = SCOPE + "/schemas/0";

    /** A group's entry starts with {@code u16 version | u8 revision count | u8 revision | i32 length | utf table ID}. */
    private static final int ID_OFFSET = 8;

    private SchemaRegistryTables() {}

    /** Returns the qualified names. The registry creates its tables on first use, so some may not exist. */
    static Future<List<String>> find(MirrorSource source) {
        List<String> names = new ArrayList<>(List.of(GROUPS, SCHEMAS));
        return source.tableState(GROUPS)
                .compose(state -> source.entries(GROUPS, state).forEachPage(page -> {
                    page.forEach(group -> names.add(SCOPE + "/" + tableId(group.value()) + ".#.metadata/0"));
                    return Future.succeededFuture();
                }))
                .recover(cause ->
                        cause instanceof NotFoundException ? Future.succeededFuture() : Future.failedFuture(cause))
                .map(names);
    }

    private static String tableId(ByteBuf value) {
        ByteBuf entry = value.slice();
        int start = ID_OFFSET + Short.BYTES;
        if (entry.readableBytes() < start
                || entry.getShort(0) != 0
                || entry.readableBytes() < start + entry.getUnsignedShort(ID_OFFSET)) {
            throw new RejectedException("table segment " + GROUPS
                    + " has an entry in an unknown format; expected that of schema registry 0.6");
        }
        return entry.toString(start, entry.getUnsignedShort(ID_OFFSET), StandardCharsets.UTF_8);
    }
}
