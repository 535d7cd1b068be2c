/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.formats.ReadPositionFormat;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The state of a stream or reader group on the event bus. The bus can lose messages, and a subject can have several
 * publishers, so each notification is a whole state with a version that all publishers agree on.
 *
 * @param version separate from the state, because every commit changes a group's version
 */
public record StateNotification(String address, JsonObject state, long version) {
    /** Returns the notifications of a group's assignments and of its last checkpoint. */
    public static List<StateNotification> ofGroup(StreamName name, ReaderGroupDescription group) {
        JsonObject readers = new JsonObject();
        group.assignments().forEach((reader, segments) -> readers.put(reader, new JsonArray(List.copyOf(segments))));
        return List.of(
                new StateNotification(
                        BridgeVerticle.OWNERSHIP_ADDRESS,
                        groupState("assignments", name, group).put("readers", readers),
                        group.revision()),
                new StateNotification(
                        "headrace.checkpoints",
                        groupState("checkpoint", name, group).put("cuts", cutsToJson(group.lastCheckpoint())),
                        group.revision()));
    }

    private static JsonObject groupState(String op, StreamName name, ReaderGroupDescription group) {
        return JsonObject.of(
                "op", op, "group", name.toString(), "id", group.id().toString());
    }

    static JsonObject cutsToJson(Map<String, StreamCut> cuts) {
        JsonObject json = new JsonObject();
        // A group's state has no histories, and a checkpoint must have the same text in its reply and in its
        // notification.
        cuts.forEach(
                (stream, cut) -> json.put(stream, ReadPositionFormat.format(cut.withHistory(OptionalLong.empty()))));
        return json;
    }

    JsonObject toJson() {
        return state.copy().put("version", version);
    }

    /** Sends this notification to all consumers of its address. */
    public void publish(EventBus eventBus) {
        eventBus.publish(address, toJson());
    }
}
