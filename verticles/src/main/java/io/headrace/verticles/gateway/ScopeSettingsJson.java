/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.engine.streams.api.CombinedStream;
import io.headrace.engine.streams.api.ScopeConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.formats.JsonBody;
import io.vertx.core.json.JsonObject;
import java.util.Set;

/** Converts scope settings to and from JSON. A response is also a valid request. */
final class ScopeSettingsJson {
    private static final String CREATE_ON_APPEND = "createOnAppend";
    private static final String DELETE_EMPTY = "deleteEmptyAfterMillis";
    private static final String MAX_STREAMS = "maxStreams";
    private static final String COMBINED = "combinedStream";
    private static final String NAME = "name";
    private static final String SEGMENTS = "segments";
    private static final String STREAMS = "streams";

    private ScopeSettingsJson() {}

    static JsonObject of(StreamReply.ScopeDescription scope) {
        ScopeConfiguration settings = scope.configuration();
        JsonObject json = JsonObject.of(
                STREAMS,
                scope.streams(),
                MAX_STREAMS,
                settings.maxStreams(),
                DELETE_EMPTY,
                settings.deleteEmptyMillis());
        CombinedStream combined = scope.combined();
        if (combined != null) {
            json.put(COMBINED, JsonObject.of(NAME, combined.name(), SEGMENTS, combined.segments()));
        }
        StreamConfiguration streams = settings.createOnAppend();
        return streams == null ? json : json.put(CREATE_ON_APPEND, StreamJson.asRequest(streams));
    }

    /** Unlike Pravega's request to create a stream, these settings default to records. */
    private static StreamConfiguration readStreams(JsonBody body) {
        StreamConfiguration streams = StreamJson.read(body.allowOnly(StreamJson.FIELDS));
        return body.has(StreamJson.FORMAT) ? streams : streams.withRecords(true);
    }

    /** @throws ProblemException with status 400 if a field is invalid */
    static StreamCommand toCommand(String scope, JsonBody body) {
        ScopeConfiguration settings = read(body);
        JsonBody combined = body.object(COMBINED);
        return StreamCommand.configureScope(scope, settings, combined == null ? null : readCombined(combined));
    }

    private static CombinedStream readCombined(JsonBody body) {
        return new CombinedStream(
                body.allowOnly(Set.of(NAME, SEGMENTS)).text(NAME),
                body.has(SEGMENTS) ? (int) body.number(SEGMENTS, 1, CombinedStream.MAX_SEGMENTS) : 1);
    }

    private static ScopeConfiguration read(JsonBody body) {
        JsonBody streams = body.allowOnly(Set.of(CREATE_ON_APPEND, DELETE_EMPTY, MAX_STREAMS, STREAMS, COMBINED))
                .object(CREATE_ON_APPEND);
        return new ScopeConfiguration(
                streams == null ? null : readStreams(streams),
                body.number(DELETE_EMPTY, 0, Long.MAX_VALUE),
                body.number(MAX_STREAMS, 0, Long.MAX_VALUE));
    }
}
