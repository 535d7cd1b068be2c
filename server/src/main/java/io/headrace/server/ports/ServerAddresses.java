/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import io.vertx.core.json.JsonObject;

/**
 * The client-facing addresses of a running server.
 *
 * @param controller {@code host:port}, prefixed with {@code tls://} if TLS is required
 * @param store {@code host:port}
 * @param http {@code host:port}
 * @param securityFields additional fields that clients need to authenticate
 */
public record ServerAddresses(String controller, String store, String http, JsonObject securityFields) {
    public ServerAddresses(String controller, String store, String http) {
        this(controller, store, http, new JsonObject());
    }

    /** Returns the JSON payload of the {@code READY} line. */
    public String toJson() {
        return new JsonObject()
                .put("controller", controller)
                .put("store", store)
                .put("http", http)
                .mergeIn(securityFields)
                .encode();
    }
}
