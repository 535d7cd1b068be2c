/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.vertx.core.Future;
import java.util.List;

/** The entries of a table's segment, in the order of their keys. */
@FunctionalInterface
public interface Entries {
    /** The next ones from a key on; none at the end. The empty key is before all others. */
    Future<List<TableEntry>> from(byte[] key);
}
