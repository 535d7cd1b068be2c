/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.table.TableSelection;
import io.headrace.client.StreamRecord;
import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.KeyFilter;
import io.headrace.security.Authorizer;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Translates the keys that requests state to the form that the {@link Authorizer} decides on. */
public final class RequestKeys {
    private RequestKeys() {}

    /** Returns the keys that a filter passes, or all if there is none. */
    public static KeySelection of(@Nullable KeyFilter filter) {
        if (filter == null) {
            return KeySelection.ALL;
        }
        return filter.isPrefix() ? KeySelection.prefix(filter.bytes()) : KeySelection.key(filter.bytes());
    }

    /** Returns the key of a record. Appending one without a key requires access to the whole stream. */
    public static KeySelection of(StreamRecord<?> record) {
        return record.keyBytes().map(KeySelection::key).orElse(KeySelection.ALL);
    }

    /** Returns the selected primary key, or the prefix that all keys of a range have. */
    public static KeySelection of(TableSelection selection) {
        byte[] key = selection.key();
        return key == null
                ? KeySelection.prefix(ByteBuffer.wrap(selection.commonPrefix()))
                : KeySelection.key(ByteBuffer.wrap(key));
    }
}
