/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.protocol.SocketFormat;
import io.headrace.bridge.protocol.SocketOp;
import io.headrace.client.HeadraceClient;
import io.headrace.codecs.name.Slots;
import io.headrace.security.AccessService;
import io.headrace.verticles.gateway.AdminApi;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.DataOptions;
import io.headrace.verticles.gateway.StaticFiles;
import io.headrace.verticles.gateway.data.DataApi;
import io.headrace.verticles.gateway.socket.SocketMessageTest;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.junit5.VertxExtension;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Verifies that the API specifications match the implementation and that their examples are valid. */
@ExtendWith(VertxExtension.class)
final class ApiSpecRoutesTest {
    private static final Set<String> METHODS = Set.of("get", "put", "post", "delete");

    private final JsonObject openApi = new JsonObject(StaticFiles.readText("openapi.json"));
    private final JsonObject asyncApi = new JsonObject(StaticFiles.readText("asyncapi.json"));

    @Test
    void describesExactlyTheRegisteredRoutes(Vertx vertx) throws Exception {
        try (HeadraceClient client = HeadraceClient.connect(URI.create("tcp://127.0.0.1:1"))) {
            Router router = Router.router(vertx);
            ApiRouter api = new ApiRouter(router, vertx, AccessService.OPEN);
            DataApi.mount(api, vertx, client, DataOptions.DEFAULT);
            AdminApi.mount(api, vertx, PartitionRouter.ofScopes(new int[Slots.COUNT]));
            Set<String> served = new TreeSet<>();
            for (Route route : router.getRoutes().stream()
                    .filter(route -> route.getPath() != null)
                    .toList()) {
                String path =
                        Pattern.compile(":([a-z]+)").matcher(route.getPath()).replaceAll("{$1}");
                for (HttpMethod method : Objects.requireNonNullElse(route.methods(), Set.<HttpMethod>of())) {
                    served.add(method.name() + " " + path);
                }
            }
            Set<String> described = new TreeSet<>();
            JsonObject paths = openApi.getJsonObject("paths");
            for (String path : paths.fieldNames()) {
                paths.getJsonObject(path).fieldNames().stream()
                        .filter(METHODS::contains)
                        .forEach(method -> described.add(method.toUpperCase(Locale.ROOT) + " " + path));
                assertThat(parameters(paths.getJsonObject(path)))
                        .as(path)
                        .isEqualTo(Pattern.compile("\\{([a-z]+)}")
                                .matcher(path)
                                .results()
                                .map(found -> found.group(1))
                                .collect(Collectors.toSet()));
            }
            assertThat(described).isEqualTo(served);
        }
    }

    private static Set<String> parameters(JsonObject path) {
        return path.getJsonArray("parameters", new JsonArray()).stream()
                .map(JsonObject.class::cast)
                .filter(parameter -> parameter.getString("in").equals("path"))
                .map(parameter -> parameter.getString("name"))
                .collect(Collectors.toSet());
    }

    @Test
    void hasValidHttpExamples() {
        List<JsonObject> contents = new ArrayList<>();
        collect(openApi, contents);
        assertThat(contents).hasSizeGreaterThan(20);
        for (JsonObject content : contents) {
            validate(openApi, content.getJsonObject("schema"), content.getValue("example"), content.encode());
        }
    }

    /** Collects all objects that have both a schema and an example. */
    private static void collect(Object json, List<JsonObject> found) {
        if (json instanceof JsonObject object) {
            if (object.containsKey("schema") && object.containsKey("example")) {
                found.add(object);
            }
            object.forEach(entry -> collect(entry.getValue(), found));
        } else if (json instanceof JsonArray array) {
            array.forEach(element -> collect(element, found));
        }
    }

    @Test
    void describesEveryMessageWithValidExample() {
        JsonObject messages = asyncApi.getJsonObject("components").getJsonObject("messages");
        Set<String> responses = new TreeSet<>();
        Set<String> ops = new TreeSet<>();
        for (String key : messages.fieldNames()) {
            JsonObject message = messages.getJsonObject(key);
            JsonObject example =
                    message.getJsonArray("examples").getJsonObject(0).getJsonObject("payload");
            JsonObject schema = message.getJsonObject("payload");
            validate(asyncApi, schema, example, key);
            SocketOp op = SocketOp.forName(key);
            if (op == null) {
                responses.add(message.getString("name"));
                assertThat(SocketFormat.BINARY.encode(example)).isNotNull();
            } else {
                ops.add(key);
                assertThat(schema.getJsonObject("properties").fieldNames())
                        .as(key)
                        .isEqualTo(op.fields());
                PeerMessage read = PeerMessage.parse(example.encode());
                assertThat(read.op()).isEqualTo(op);
                SocketMessageTest.readAllFields(read);
            }
        }
        assertThat(responses).isEqualTo(SocketOp.responseCodes().keySet());
        assertThat(ops).hasSize(SocketOp.values().length);
    }

    /** Validates a value against the subset of JSON Schema that the specifications use. */
    private static void validate(JsonObject document, JsonObject schema, Object value, String location) {
        String reference = schema.getString("$ref");
        if (reference != null) {
            JsonObject named = document;
            for (String step : reference.substring("#/".length()).split("/", -1)) {
                named = named.getJsonObject(step);
            }
            validate(document, named, value, location);
            return;
        }
        if (schema.containsKey("const")) {
            assertThat(value).as(location).isEqualTo(schema.getValue("const"));
        }
        if (schema.containsKey("enum")) {
            assertThat(schema.getJsonArray("enum")).as(location).contains(value);
        }
        switch (schema.getString("type", "")) {
            case "object" -> validateObject(document, schema, value, location);
            case "array" -> {
                assertThat(value).as(location).isInstanceOf(JsonArray.class);
                ((JsonArray) value).forEach(item -> validate(document, schema.getJsonObject("items"), item, location));
            }
            case "string" -> assertThat(value).as(location).isInstanceOf(String.class);
            case "boolean" -> assertThat(value).as(location).isInstanceOf(Boolean.class);
            case "number" -> assertThat(value).as(location).isInstanceOf(Number.class);
            case "integer" -> {
                assertThat(value).as(location).isInstanceOfAny(Integer.class, Long.class);
                assertThat(((Number) value).longValue())
                        .as(location)
                        .isBetween(
                                schema.getLong("minimum", Long.MIN_VALUE), schema.getLong("maximum", Long.MAX_VALUE));
            }
            default ->
                assertThat(schema.containsKey("const")).as(location + schema).isTrue();
        }
    }

    private static void validateObject(JsonObject document, JsonObject schema, Object value, String location) {
        assertThat(value).as(location).isInstanceOf(JsonObject.class);
        JsonObject object = (JsonObject) value;
        JsonObject properties = schema.getJsonObject("properties", new JsonObject());
        schema.getJsonArray("required", new JsonArray())
                .forEach(name -> assertThat(object.containsKey((String) name))
                        .as(location + name)
                        .isTrue());
        for (String name : object.fieldNames()) {
            if (properties.containsKey(name)) {
                validate(document, properties.getJsonObject(name), object.getValue(name), location + "." + name);
            } else if (schema.getValue("additionalProperties") instanceof JsonObject values) {
                validate(document, values, object.getValue(name), location + "." + name);
            } else {
                assertThat(schema.getBoolean("additionalProperties", true))
                        .as(location + "." + name)
                        .isTrue();
            }
        }
    }
}
