/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import io.headrace.client.EventPointer;
import io.headrace.client.WriteResult;
import io.headrace.formats.EventJson;
import io.vertx.core.json.JsonObject;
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

    public static PublishResult of(List<WriteResult> results) {
        return new PublishResult(
                results.size(), results.get(results.size() - 1).pointer().orElse(null), 0, 0);
    }

    public static PublishResult numbered(long first, List<WriteResult> results) {
        int duplicates = (int) results.stream().filter(WriteResult::isDuplicate).count();
        return new PublishResult(results.size(), null, first + results.size() - 1, duplicates);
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
