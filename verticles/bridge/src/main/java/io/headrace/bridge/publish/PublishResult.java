/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import io.headrace.client.EventPointer;
import io.headrace.formats.EventJson;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of publishing consecutive events, with the same fields over HTTP and WebSocket.
 *
 * @param events the number of events, including duplicates
 * @param pointer the pointer of the last event, or null if there is none or the events are numbered
 * @param sequence the sequence number of the last event, or 0 if it has none
 */
public record PublishResult(int events, @Nullable EventPointer pointer, long sequence, int duplicates) {
    public static final PublishResult EMPTY = new PublishResult(0, null, 0, 0);

    public static PublishResult of(List<EventPointer> pointers) {
        return new PublishResult(pointers.size(), pointers.get(pointers.size() - 1), 0, 0);
    }

    public static PublishResult numbered(long first, List<Boolean> areNew) {
        return new PublishResult(areNew.size(), null, first + areNew.size() - 1, Collections.frequency(areNew, false));
    }

    public PublishResult followedBy(PublishResult next) {
        return new PublishResult(events + next.events, next.pointer, next.sequence, duplicates + next.duplicates);
    }

    public JsonObject addTo(JsonObject response) {
        response.put("events", events);
        if (sequence > 0) {
            response.put("sequence", sequence).put("duplicates", duplicates);
        }
        return pointer == null ? response : EventJson.putPointer(response, pointer);
    }
}
