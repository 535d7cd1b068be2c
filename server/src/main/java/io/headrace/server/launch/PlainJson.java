/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.vertx.core.json.jackson.JacksonCodec;
import io.vertx.core.spi.JsonFactory;
import io.vertx.core.spi.json.JsonCodec;

/**
 * Provides a Vert.x JSON codec without Jackson Databind, which Vert.x would otherwise load on every start if present.
 * Vert.x discovers this class through {@code META-INF/services}.
 */
public final class PlainJson implements JsonFactory {
    @Override
    public JsonCodec codec() {
        return new JacksonCodec();
    }
}
