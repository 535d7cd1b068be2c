/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.KeyRange;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.Optional;

/** The I/O of a {@link ReplayTracker}. Confined to the event loop. */
interface ReplaySource {
    /** Reads the original event of one of the group's dead letters. The result is empty if there is no such letter. */
    Future<Optional<Event<ByteBuffer>>> read(EventPointer letter);

    /** Looks up the key range of a segment. */
    Future<KeyRange> rangeOf(String segment);
}
