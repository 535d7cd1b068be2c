/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.table;

import io.headrace.bridge.flow.FeedBuffer;
import io.headrace.client.TableChange;
import io.headrace.client.TableKey;
import io.headrace.client.TableVersion;
import io.headrace.formats.EventJson;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** A put or removal with its JSON encoding, which is computed at most once however many watches need it. */
final class FeedChange implements FeedBuffer.Entry {
    /** The approximate size of the objects that represent one change. */
    private static final int OVERHEAD_BYTES = 320;

    final byte[] primary;
    final TableVersion version;
    private final long memoryBytes;
    private final long receivedMillis;

    private final TableKey key;
    private final byte @Nullable [] value;
    private byte @Nullable [] encoded;

    /** @param change a put or a removal */
    FeedChange(TableChange<TableKey, byte[]> change, long receivedMillis) {
        if (change instanceof TableChange.Put<TableKey, byte[]> put) {
            key = put.entry().key();
            value = put.entry().value();
            version = put.entry().version();
        } else {
            var removed = (TableChange.Removed<TableKey, byte[]>) change;
            key = removed.key();
            value = null;
            version = removed.version();
        }
        this.primary = TableKeyJson.toArray(key.primary());
        this.memoryBytes =
                bytesOf(change) + 3L * (primary.length + key.secondary().remaining());
        this.receivedMillis = receivedMillis;
    }

    @Override
    public long receivedMillis() {
        return receivedMillis;
    }

    @Override
    public long memoryBytes() {
        return memoryBytes;
    }

    /** Estimates the memory for a change and its encoding, without the key. */
    static long bytesOf(TableChange<TableKey, byte[]> change) {
        return OVERHEAD_BYTES
                + (change instanceof TableChange.Put<TableKey, byte[]> put
                        ? 2L * put.entry().value().length
                        : 0);
    }

    /** Returns the encoded change. The caller must not modify it. */
    byte[] encoded() {
        if (encoded == null) {
            JsonObject json = TableKeyJson.toJson(key, true);
            encoded = (value == null ? json.put("removed", true) : EventJson.put(json, value))
                    .put("version", version.toString())
                    .encode()
                    .getBytes(StandardCharsets.UTF_8);
        }
        return encoded;
    }
}
