/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.EventPointer;
import io.headrace.client.WriteResult;
import java.util.Optional;

/** The result of a write. */
public record DurableWrite(Optional<EventPointer> pointer, boolean isDuplicate) implements WriteResult {
    public static final WriteResult UNLOCATED = new DurableWrite(Optional.empty(), false);
    public static final WriteResult DUPLICATE = new DurableWrite(Optional.empty(), true);

    public static WriteResult at(EventPointer pointer) {
        return new DurableWrite(Optional.of(pointer), false);
    }
}
