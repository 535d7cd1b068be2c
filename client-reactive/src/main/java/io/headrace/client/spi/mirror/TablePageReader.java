/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi.mirror;

import io.headrace.client.internal.table.TableScan;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.vertx.core.Future;
import java.util.List;

/** Reads the entries of a table segment in key order. */
@FunctionalInterface
public interface TablePageReader {
    /** Returns the page of entries starting at a key, or an empty list at the end. The empty key sorts first. */
    Future<List<TableEntry>> readFrom(byte[] key);

    /** Replaces a key, in place, with the next key of the same length. Returns false if there is none. */
    static boolean advance(byte[] key) {
        return TableScan.increment(key);
    }
}
