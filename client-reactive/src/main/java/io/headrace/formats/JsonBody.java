/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Provides validated access to a JSON request object. Errors name the invalid field. */
public final class JsonBody {
    private final JsonObject json;
    private final String path;

    private JsonBody(JsonObject json, String path) {
        this.json = json;
        this.path = path;
    }

    public static JsonBody parse(@Nullable String text) {
        try {
            return new JsonBody(new JsonObject(text == null || text.isBlank() ? "{}" : text), "");
        } catch (DecodeException e) {
            throw ProblemException.badRequest("body is not a JSON object: " + firstLine(e));
        }
    }

    /** Wraps fields that have already been parsed. */
    public static JsonBody of(JsonObject json) {
        return new JsonBody(json, "");
    }

    /** Rejects unknown fields, which are probably typos. */
    public JsonBody allowOnly(Set<String> known) {
        for (String name : json.fieldNames()) {
            if (!known.contains(name)) {
                throw ProblemException.badField(
                        path + name,
                        "is not a known field; expected one of " + String.join(", ", new TreeSet<>(known)));
            }
        }
        return this;
    }

    public String text(String name) {
        // The conversions of getValue cost several slow interface checks, and parsed text needs none.
        if (json.getMap().get(name) instanceof String parsed) {
            return parsed;
        }
        if (json.getValue(name) instanceof String text) {
            return text;
        }
        throw ProblemException.badField(path + name, "must be a string");
    }

    public String textOr(String name, String defaultValue) {
        return has(name) ? text(name) : defaultValue;
    }

    public boolean has(String name) {
        return json.containsKey(name);
    }

    /** Returns an integer field within the given inclusive range. A missing field is treated as 0. */
    public long number(String name, long min, long max) {
        Object value = json.getValue(name, 0);
        boolean isInteger = value instanceof Integer || value instanceof Long;
        if (!isInteger || ((Number) value).longValue() < min || ((Number) value).longValue() > max) {
            throw ProblemException.badField(
                    path + name, "must be an integer between " + min + " and " + max + ", got " + json.getValue(name));
        }
        return ((Number) value).longValue();
    }

    /** Returns a boolean field, or false if it is absent. */
    public boolean flag(String name) {
        if (json.getMap().getOrDefault(name, false) instanceof Boolean flag) {
            return flag;
        }
        throw ProblemException.badField(path + name, "must be true or false");
    }

    public SortedSet<String> texts(String name) {
        Object value = json.getValue(name);
        SortedSet<String> texts = new TreeSet<>();
        if (value == null) {
            return texts;
        }
        if (!(value instanceof JsonArray array)) {
            throw ProblemException.badField(path + name, "must be an array of strings");
        }
        for (Object element : array) {
            if (!(element instanceof String text)) {
                throw ProblemException.badField(path + name, "must be an array of strings, but contains " + element);
            }
            texts.add(text);
        }
        return texts;
    }

    /** Returns a nested object, or null if it is absent. */
    public @Nullable JsonBody object(String name) {
        Object value = json.getValue(name);
        if (value == null) {
            return null;
        }
        if (!(value instanceof JsonObject object)) {
            throw ProblemException.badField(path + name, "must be an object");
        }
        return new JsonBody(object, path + name + ".");
    }

    /** Returns the elements of an array of objects, or an empty list if it is absent. */
    public List<JsonBody> objects(String name) {
        if (!(json.getValue(name, new JsonArray()) instanceof JsonArray array)) {
            throw badField(name, "must be an array of objects");
        }
        List<JsonBody> objects = new ArrayList<>();
        for (Object element : array) {
            if (!(element instanceof JsonObject object)) {
                throw badField(name, "must be an array of objects");
            }
            objects.add(new JsonBody(object, path + name + "[" + objects.size() + "]."));
        }
        return objects;
    }

    /** Creates the error for an invalid field of this object. */
    public ProblemException badField(String name, String problem) {
        return ProblemException.badField(path + name, problem);
    }

    /** Returns the enum constant named by a string field. */
    public <E extends Enum<E>> E enumValue(String name, Class<E> type) {
        String text = text(name);
        for (E constant : type.getEnumConstants()) {
            if (constant.name().equals(text)) {
                return constant;
            }
        }
        throw ProblemException.badField(
                path + name, "must be one of " + Arrays.toString(type.getEnumConstants()) + ", got \"" + text + "\"");
    }

    private static String firstLine(DecodeException e) {
        return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    }
}
