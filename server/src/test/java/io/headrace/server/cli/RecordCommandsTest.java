/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the commands for streams that store keys, timestamps and headers. */
final class RecordCommandsTest extends CommandTest {
    static final String RECORDS = """
            {"text":"no key","timestamp":1}
            {"tombstone":true,"keyBase64":"/gA=","timestamp":2}
            {"text":"","key":"","timestamp":3,"headers":[{"name":"a","text":"1"},{"name":"a"}]}
            """;

    private String recordStream(String name) {
        ok("scope create --if-absent " + scope);
        ok("stream create --format records " + scope + "/" + name);
        return scope + "/" + name;
    }

    static void assertRecords(Outcome read) {
        List<JsonObject> events = read.jsonLines();
        events.forEach(event -> List.of("pointer", "position").forEach(event::remove));
        assertThat(events).isEqualTo(RECORDS.lines().map(JsonObject::new).toList());
    }

    @Test
    void copiesRecordsThroughJson() {
        String from = recordStream("from");
        String to = recordStream("to");
        ok(RECORDS, "write", from, "--envelope");
        ok(ok("read --format json " + from).out(), "write", to, "--envelope");

        assertRecords(ok("read --format json " + to));
        assertThat(ok("read " + to).out()).isEqualTo("no key\n\n\n");
    }

    @Test
    void storesKeysAndHeaders() {
        String stream = recordStream("a");
        ok("k:v\n", "write", stream, "--key-separator", ":", "--header", "a=1=2", "--header", "b=", "--transaction");

        JsonObject event =
                ok("tail --from earliest --limit 1 --format json " + stream).json();
        assertThat(event.getString("key")).isEqualTo("k");
        assertThat(event.getJsonArray("headers"))
                .isEqualTo(new JsonArray("[{\"name\":\"a\",\"text\":\"1=2\"},{\"name\":\"b\",\"text\":\"\"}]"));
        assertThat(failsWithUsageError("write --header a " + stream)).contains("NAME=VALUE");
    }

    @Test
    void stopsAtRecordThatValuesStreamCannotStore() {
        String stream = createStream("a", 1);
        Outcome outcome =
                run("{\"text\":\"first\"}\n" + RECORDS + "{\"text\":\"last\"}\n", "write", stream, "--envelope");

        assertThat(errorMessage(outcome, 1)).contains("its format is values", "1 event already written");
        assertThat(ok("read " + stream).out()).isEqualTo("first\n");
    }

    @Test
    void keepsFormatOnUpdate() {
        String stream = recordStream("a");
        ok("stream update --retention 7d " + stream);

        assertThat(fails("stream update --format values " + stream)).contains("cannot be changed");
        assertThat(ok("stream describe --measure 0s -o json " + stream).json().getString("format"))
                .isEqualTo("records");
    }
}
