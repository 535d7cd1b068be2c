/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;

/**
 * Extracts the routing key from a string or number field of a JSON event. The name {@code a.b} selects the field with
 * that exact name if present, and otherwise field {@code b} of object {@code a}.
 */
public final class JsonKeyExtractor {
    private final String name;

    /**
     * Creates an extractor.
     *
     * @param name the field name or a dotted path
     */
    public JsonKeyExtractor(String name) {
        this.name = name;
    }

    /**
     * Returns the routing key of an event.
     *
     * @throws IllegalArgumentException if the event has no key; the message is meant to follow a subject such as "line
     *     5"
     */
    public String extract(byte[] event) {
        JsonObject json;
        try {
            // Decoded only to find the key. The event is stored unchanged, even if it is not valid UTF-8.
            json = new JsonObject(new String(event, StandardCharsets.UTF_8));
        } catch (DecodeException | ClassCastException e) {
            throw new IllegalArgumentException("is not a JSON object", e);
        }
        return find(json, name);
    }

    private String find(JsonObject json, String path) {
        int dot = path.indexOf('.');
        if (json.containsKey(path)) {
            return toKey(json.getValue(path));
        }
        if (dot >= 0 && json.getValue(path.substring(0, dot)) instanceof JsonObject inner) {
            return find(inner, path.substring(dot + 1));
        }
        throw new IllegalArgumentException("has no field " + name);
    }

    private String toKey(Object value) {
        if (value instanceof String || value instanceof Number) {
            return value.toString();
        }
        String found = value instanceof JsonObject ? "an object" : value instanceof JsonArray ? "an array" : "" + value;
        throw new IllegalArgumentException("has " + found + " in field " + name + ", expected a string or a number");
    }
}
