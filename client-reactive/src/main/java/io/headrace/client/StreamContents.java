/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.util.List;
import java.util.Optional;

/**
 * The result of {@link EventStore#read}.
 *
 * @param events the events, in write order for each routing key
 * @param end the position after them, or empty if the stream does not exist
 */
public record StreamContents<T>(StreamName stream, List<Event<T>> events, Optional<StreamCut> end) {
    public StreamContents {
        events = List.copyOf(events);
    }
}
