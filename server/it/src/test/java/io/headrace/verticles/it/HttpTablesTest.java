/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests key-value tables over HTTP. */
@Tag("long")
final class HttpTablesTest extends GatewayTest {

    private String tables() {
        return "/v1/scopes/" + scope + "/kvtables";
    }

    private String entry(String table, String key) {
        return tables() + "/" + table + "/entries/" + key;
    }

    private void createTable(String name, int keyBytes, int secondaryKeyBytes) throws Exception {
        JsonObject body = new JsonObject()
                .put("keyValueTableName", name)
                .put("partitions", 2)
                .put("primaryKeyBytes", keyBytes)
                .put("secondaryKeyBytes", secondaryKeyBytes);
        assertStatus(201, post(tables(), body.encode()));
        assertStatus(409, post(tables(), body.encode()));
    }

    private static HttpResponse<String> send(String method, String path, BodyPublisher body, String... headers)
            throws Exception {
        HttpRequest.Builder request = request(path).method(method, body);
        if (headers.length > 0) {
            request.headers(headers);
        }
        return HTTP.send(request.build(), BodyHandlers.ofString());
    }

    private static HttpResponse<String> put(String path, String value, String... headers) throws Exception {
        return send("PUT", path, BodyPublishers.ofString(value), headers);
    }

    private static HttpResponse<String> read(String path, String... headers) throws Exception {
        return send("GET", path, BodyPublishers.noBody(), headers);
    }

    private static HttpResponse<String> delete(String path, String... headers) throws Exception {
        return send("DELETE", path, BodyPublishers.noBody(), headers);
    }

    private static String etag(HttpResponse<String> response) {
        return response.headers().firstValue("ETag").orElseThrow();
    }

    @Test
    void createsListsAndDeletesTables() throws Exception {
        createTable("stock", 5, 0);
        assertThat(get(tables() + "/stock").getInteger("primaryKeyBytes")).isEqualTo(5);
        assertThat(get(tables() + "/stock").getString("id")).matches("[-0-9a-f]{36}");
        assertThat(get(tables()).getJsonArray("keyValueTables"))
                .isEqualTo(new JsonArray().add(new JsonObject().put("keyValueTableName", "stock")));
        assertStatus(204, put(entry("stock", "apple"), "12"));
        assertStatus(204, delete(tables() + "/stock"));
        assertStatus(404, delete(tables() + "/stock"));
        assertStatus(404, read(entry("stock", "apple")));
        createTable("stock", 3, 0);
        assertStatus(404, read(entry("stock", "fig")));
        assertStatus(204, put(entry("stock", "fig"), "1"));
    }

    @Test
    void appliesConditionalUpdates() throws Exception {
        createTable("stock", 5, 0);
        String apple = entry("stock", "apple");
        HttpResponse<String> first = put(apple, "12", "If-None-Match", "*");
        assertStatus(204, first);
        assertStatus(412, put(apple, "13", "If-None-Match", "*"));
        HttpResponse<String> found = read(apple);
        assertThat(found.body()).isEqualTo("12");
        assertThat(etag(found)).isEqualTo(etag(first));
        assertStatus(304, read(apple, "If-None-Match", etag(first)));
        HttpResponse<String> second = put(apple, "11", "If-Match", etag(first));
        assertStatus(204, second);
        assertThat(etag(second)).isNotEqualTo(etag(first));
        assertStatus(412, put(apple, "10", "If-Match", etag(first)));
        assertThat(read(apple, "If-None-Match", etag(first)).body()).isEqualTo("11");
        assertStatus(412, delete(apple, "If-Match", etag(first)));
        assertStatus(204, delete(apple, "If-Match", etag(second)));
        assertStatus(404, read(apple));
        assertStatus(204, delete(apple));
        for (String wrong : List.of("12", "\"x\"", "\"1:-2\"", "W/\"0:1\"", "*")) {
            assertStatus(400, put(apple, "1", "If-Match", wrong));
        }
        assertStatus(400, put(apple, "1", "If-None-Match", etag(first)));
    }

    @Test
    void appliesNumberedUpdateOnce() throws Exception {
        createTable("stock", 5, 0);
        String apple = entry("stock", "apple");
        String first = etag(put(apple + "?writer=w&sequence=1", "12"));
        assertStatus(204, put(apple + "?writer=other&sequence=1", "11"));
        assertThat(etag(put(apple + "?writer=w&sequence=1", "12"))).isEqualTo(first);
        assertThat(read(apple).body()).isEqualTo("11");

        assertStatus(204, delete(apple + "?writer=w&sequence=2"));
        assertStatus(204, put(apple, "10"));
        assertStatus(204, delete(apple + "?writer=w&sequence=2"));
        assertStatus(400, put(apple + "?writer=w&sequence=1", "12"));
        for (String wrong : List.of("?writer=w", "?sequence=3", "?writer=w&sequence=0")) {
            assertStatus(400, put(apple + wrong, "1"));
        }
        assertThat(read(apple).body()).isEqualTo("10");
    }

    /** Covers paths both before and after normalization by a client or proxy. */
    @Test
    void rejectsDotAndEmptyPathSegments() throws Exception {
        createTable("codes", 2, 0);
        String codes = tables() + "/codes";
        assertStatus(204, put(codes + "/entry?key=..", "dots"));
        for (String path : List.of(
                codes + "/",
                codes + "/entries/",
                codes + "/entries/..",
                codes + "/entries/%2E%2e",
                codes + "/entries/.",
                codes + "/entries/../../codes",
                codes + "//",
                tables() + "/./codes",
                "/v1/scopes/" + scope + "/",
                "//v1/scopes/" + scope)) {
            for (String method : List.of("GET", "PUT", "DELETE")) {
                HttpResponse<String> response = send(method, path, BodyPublishers.ofString("x"));
                assertStatus(400, response);
                assertThat(response.body()).contains("entry?key=..");
            }
        }
        assertThat(read(codes + "/entry?key=..").body()).isEqualTo("dots");
        assertStatus(204, delete(codes + "/entry?key=.."));
        assertStatus(404, read(codes + "/entry?key=.."));
        assertStatus(400, delete(codes + "/entry"));
        assertStatus(200, read(codes));
    }

    @Test
    void supportsKeysWithSpecialCharacters() throws Exception {
        createTable("any", 2, 1);
        List<String> keys = List.of(
                "..", "./", "//", "/.", "a/", "%2", "+ ", " +", "a+", "?a", "#a", "&=", ";;", "\\\"", "\0\0", "\r\n",
                "é", "~a");
        for (String key : keys) {
            assertStatus(204, put(tables() + "/any/entry?secondary=%2F&key=" + encoded(key), "value of " + key));
            if (!key.equals("..")) {
                assertThat(read(entry("any", encoded(key)) + "?secondary=%2F").body())
                        .isEqualTo("value of " + key);
            }
        }
        List<String> listed = new ArrayList<>();
        for (Object entry : get(tables() + "/any/entries").getJsonArray("entries")) {
            String key = ((JsonObject) entry).getString("key");
            assertThat(((JsonObject) entry).getString("text")).isEqualTo("value of " + key);
            listed.add(key);
        }
        assertThat(listed).containsExactlyInAnyOrderElementsOf(keys);
        for (String key : keys) {
            assertStatus(204, delete(tables() + "/any/entry?secondary=%2F&key=" + encoded(key)));
        }
        assertThat(get(tables() + "/any/entries").getJsonArray("entries")).isEmpty();
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /** Binary keys such as numbers and UUIDs use the same encoding in requests as in listings. */
    @Test
    void encodesBinaryKeysAsBase64() throws Exception {
        createTable("longs", 8, 2);
        List<String> keys = List.of("AAAAAAAAAIA=", "//////////8=", "+++++++++/8=");
        for (String key : keys) {
            String path = tables() + "/longs/entry?secondaryBase64=%2F%2F8=&keyBase64=" + key;
            assertStatus(204, put(path, key));
            assertThat(read(path.replace("=", "%3D").replaceAll("Base64%3D", "Base64="))
                            .body())
                    .isEqualTo(key);
            assertThat(read(path.replace('+', '-').replaceAll("(?<=y.*)/", "_")).body())
                    .isEqualTo(key);
        }
        String entries = tables() + "/longs/entries";
        List<JsonObject> listed = get(entries).getJsonArray("entries").stream()
                .map(JsonObject.class::cast)
                .toList();
        assertThat(listed).extracting(entry -> entry.getString("keyBase64")).containsExactlyInAnyOrderElementsOf(keys);
        assertThat(listed)
                .extracting(entry -> entry.getString("secondaryBase64"))
                .containsOnly("//8=");
        assertThat(get(entries + "?prefixBase64=-_8").getJsonArray("entries")).isEmpty();
        assertThat(get(entries + "?prefixBase64=--8").getJsonArray("entries")).hasSize(1);
        assertThat(get(entries + "?fromBase64=-w").getJsonArray("entries")).hasSize(2);
        assertStatus(400, read(entries + "?prefixBase64=%00"));
        assertStatus(400, read(tables() + "/longs/entry?key=a&keyBase64=YQ"));
        for (String key : keys) {
            assertStatus(204, delete(tables() + "/longs/entry?secondaryBase64=__8&keyBase64=" + key));
        }
        assertThat(get(entries).getJsonArray("entries")).isEmpty();
    }

    @Test
    void padsShortKeys() throws Exception {
        createTable("stock", 5, 2);
        assertStatus(204, put(entry("stock", "fig") + "?secondary=s", "1"));
        assertStatus(204, put(entry("stock", "figs"), "2"));
        assertThat(read(entry("stock", "fig%00%00") + "?secondary=s%00").body()).isEqualTo("1");
        List<String> keys = new ArrayList<>();
        collectKeys(get(tables() + "/stock/entries?key=fig"), keys);
        collectKeys(get(tables() + "/stock/entries?key=fig&padding=strip"), keys);
        assertThat(keys).containsExactly("fig\0\0s\0", "figs");
        assertStatus(204, delete(entry("stock", "figs")));
        assertThat(new JsonObject(read(entry("stock", "figs")).body()).getString("missing"))
                .isEqualTo("key");
    }

    @Test
    void keepsPageWithinPrefixDespiteEarlierToken() throws Exception {
        createTable("stock", 1, 0);
        for (String key : List.of("a", "b", "c")) {
            assertStatus(204, put(entry("stock", key), "1"));
        }
        String after = get(tables() + "/stock/entries?limit=1").getString("next");
        assertThat(get(tables() + "/stock/entries?prefix=c&after=" + after).getJsonArray("entries"))
                .hasSize(1);
    }

    @Test
    void paginatesEntries() throws Exception {
        createTable("stock", 3, 2);
        List<String> all = new ArrayList<>();
        for (int i : IntStream.range(0, 60).toArray()) {
            String key = "k%02d".formatted(i / 4);
            String secondary = "s" + i % 4;
            assertStatus(204, put(entry("stock", key) + "?secondary=" + secondary, "value " + i));
            all.add(key + secondary);
        }
        List<String> read = new ArrayList<>();
        String after = "";
        do {
            JsonObject page = get(tables() + "/stock/entries?limit=7&after=" + after);
            collectKeys(page, read);
            after = page.getString("next", "");
        } while (!after.isEmpty());
        assertThat(read).isEqualTo(all);
        List<String> subset = new ArrayList<>();
        collectKeys(get(tables() + "/stock/entries?from=k03&to=k05"), subset);
        assertThat(subset).isEqualTo(all.subList(12, 24));
        subset.clear();
        collectKeys(get(tables() + "/stock/entries?prefix=k1"), subset);
        assertThat(subset).isEqualTo(all.subList(40, 60));
        assertStatus(400, read(tables() + "/stock/entries?limit=0"));
        assertStatus(400, read(tables() + "/stock/entries?after=nothing"));
        assertStatus(400, read(tables() + "/stock/entries?from=toolongakey"));
    }

    @Test
    void limitsReadAheadForSmallPage() throws Exception {
        createTable("stock", 2, 0);
        for (int i = 10; i < 90; i++) {
            assertStatus(204, put(entry("stock", Integer.toString(i)), "x".repeat(30_000)));
        }
        long before = bytesRead();
        assertThat(get(tables() + "/stock/entries?limit=1").getJsonArray("entries"))
                .hasSize(1);
        assertThat(bytesRead() - before).isLessThan(80 * 30_000 / 2);
    }

    private static void collectKeys(JsonObject page, List<String> to) {
        page.getJsonArray("entries").stream()
                .map(JsonObject.class::cast)
                .forEach(entry -> to.add(entry.getString("key") + entry.getString("secondary")));
    }

    @Test
    void rejectsInvalidRequestsWithProblemDetails() throws Exception {
        createTable("stock", 5, 0);
        for (HttpResponse<String> wrong : List.of(
                put(entry("stock", "toolong"), "1"),
                put(entry("stock", "apple") + "?secondary=x", "1"),
                post(tables(), "{\"keyValueTableName\": \"x\", \"partitions\": 0, \"primaryKeyBytes\": 1}"),
                post(tables(), "{\"keyValueTableName\": \"a b\", \"partitions\": 1, \"primaryKeyBytes\": 1}"),
                post(tables(), "{\"name\": \"x\"}"))) {
            assertStatus(400, wrong);
            assertProblem(wrong);
        }
        assertStatus(404, put(entry("none", "apple"), "1"));
        assertStatus(413, put(entry("stock", "apple"), "x".repeat((1 << 20) + 1)));
        HttpResponse<String> method = send("PATCH", entry("stock", "apple"), BodyPublishers.ofString("x"));
        assertStatus(405, method);
        assertProblem(method);
        HttpResponse<String> type = post("/v1/scopes", BodyPublishers.ofString("<scope/>"), "Content-Type", "text/xml");
        assertStatus(415, type);
        assertProblem(type);
        HttpResponse<String> path = read("/v1/nothing");
        assertStatus(404, path);
        assertProblem(path);
        assertThat(get("/v1/openapi.json").getString("openapi")).isEqualTo("3.1.0");
        assertThat(get("/v1/asyncapi.json").getString("asyncapi")).isEqualTo("3.0.0");
    }

    private static void assertProblem(HttpResponse<String> response) {
        assertThat(response.headers().firstValue("Content-Type")).contains("application/problem+json");
        assertThat(new JsonObject(response.body()).getInteger("status")).isEqualTo(response.statusCode());
    }

    @Test
    void pagesThroughTableWithManyPartitions() throws Exception {
        assertStatus(
                201,
                post(
                        tables(),
                        JsonObject.of("keyValueTableName", "wide", "partitions", 12, "primaryKeyBytes", 2)
                                .encode()));
        List<String> written = new ArrayList<>();
        for (int key = 10; key < 35; key++) {
            assertStatus(204, put(entry("wide", "" + key), "v" + key));
            written.add("v" + key);
        }

        List<String> listed = new ArrayList<>();
        for (String after = ""; after != null; ) {
            JsonObject page = get(tables() + "/wide/entries?limit=10&after=" + after);
            page.getJsonArray("entries").forEach(entry -> listed.add(((JsonObject) entry).getString("text")));
            after = page.getString("next");
        }
        assertThat(listed).isEqualTo(written);
    }
}
