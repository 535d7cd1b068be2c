/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One output record: an ordered set of named values, each with a JSON form and a human-readable form. */
public final class OutputRow {

    /**
     * A single value.
     *
     * @param json the JSON value, or null if unknown; bytes are written as text, or under {@code base64} if not valid
     *     UTF-8
     * @param text the human-readable value, or null to omit it
     * @param rows a nested table shown instead of the text, or null
     */
    record Cell(
            @Nullable Object json,
            @Nullable String text,
            @Nullable List<OutputRow> rows) {}

    private final Map<String, Cell> cells = new LinkedHashMap<>();

    /** Adds a value that is the same in both formats. Tables show null as {@code -}. */
    public OutputRow with(String name, @Nullable Object value) {
        return with(name, value, value == null ? "-" : value.toString());
    }

    /** Adds a value that tables show as {@code text}. */
    public OutputRow with(String name, @Nullable Object value, String text) {
        cells.put(name, new Cell(value, text, null));
        return this;
    }

    /** Adds a value to the JSON output only, for information that would be redundant in a table. */
    public OutputRow withJsonOnly(String name, @Nullable Object value) {
        cells.put(name, new Cell(value, null, null));
        return this;
    }

    /** Adds a nested table. */
    public OutputRow with(String name, List<OutputRow> rows) {
        cells.put(name, new Cell(rows, null, rows));
        return this;
    }

    /** Adds a size in bytes, which may be null if unknown. */
    public OutputRow withBytes(String name, @Nullable Long bytes) {
        return with(name, bytes, bytes == null ? "-" : Units.bytes(bytes));
    }

    Map<String, Cell> cells() {
        return cells;
    }

    public JsonObject toJson() {
        JsonObject json = new JsonObject();
        cells.forEach((name, cell) -> {
            if (cell.json() instanceof byte[] bytes) {
                EventOutput.put(json, name, bytes);
            } else {
                json.put(name, json(cell.json()));
            }
        });
        return json;
    }

    private static @Nullable Object json(@Nullable Object value) {
        if (value instanceof List<?> list) {
            JsonArray array = new JsonArray();
            list.forEach(item -> array.add(json(item)));
            return array;
        }
        if (value instanceof OutputRow row) {
            return row.toJson();
        }
        if (value == null || value instanceof Number || value instanceof Boolean) {
            return value;
        }
        return value.toString();
    }
}
