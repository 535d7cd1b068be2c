/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.server.cli.text.CommandException;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/** Calls a server's HTTP API for operations that the client library does not support. */
public final class CliHttpClient {
    private static final int MAX_RESPONSE_BYTES = 16 << 20;
    private static final int UNAVAILABLE = 503;
    private static final long RETRY_MILLIS = 250;

    private final URI server;
    private final Identity identity;
    private final int timeoutMillis;

    public CliHttpClient(URI server, Identity identity, Duration timeout) {
        this.identity = identity;
        this.server = server;
        this.timeoutMillis = (int) Math.min(timeout.toMillis(), Integer.MAX_VALUE);
    }

    /**
     * Sends a {@code GET} request and returns the response body. Also accepts status 503, which a server returns while
     * it is not ready.
     *
     * @throws CommandException if the request fails or the response is unexpected
     */
    public JsonObject get(String path) {
        return exchange("GET", path, null).body();
    }

    /**
     * Sends an idempotent request, retrying on status 503 until the timeout expires.
     *
     * @param body the {@code POST} body, or null to send {@code GET}
     * @throws CommandException if the final status does not indicate success
     */
    public JsonObject call(String path, @Nullable JsonObject body) throws InterruptedException {
        return call(body == null ? "GET" : "POST", path, body);
    }

    /** Like {@link #call(String, JsonObject)}, with the method {@code DELETE}. */
    public JsonObject delete(String path) throws InterruptedException {
        return call("DELETE", path, null);
    }

    /**
     * Sends a request once, and returns the response body, which may be empty.
     *
     * @throws CommandException if the status does not indicate success
     */
    public JsonObject send(String method, String path, @Nullable JsonObject body) {
        Response response = exchange(method, path, body);
        if (response.status() == UNAVAILABLE) {
            throw CommandException.failed(response.body().getString("detail", "the server is unavailable"));
        }
        return response.body();
    }

    private JsonObject call(String method, String path, @Nullable JsonObject body) throws InterruptedException {
        long start = System.nanoTime();
        Response response = exchange(method, path, body);
        while (response.status() == UNAVAILABLE) {
            if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start) >= timeoutMillis) {
                throw CommandException.failed(response.body().getString("detail", "the server is unavailable"));
            }
            TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
            response = exchange(method, path, body);
        }
        return response.body();
    }

    private record Response(int status, JsonObject body) {}

    private Response exchange(String method, String path, @Nullable JsonObject body) {
        try {
            HttpURLConnection connection =
                    (HttpURLConnection) server.resolve(path).toURL().openConnection();
            if (connection instanceof HttpsURLConnection encrypted) {
                encrypted.setSSLSocketFactory(identity.sslContext().getSocketFactory());
            }
            if (!identity.user().isEmpty()) {
                connection.setRequestProperty(
                        "Authorization", identity.credentials().authorization());
            }
            connection.setRequestMethod(method);
            connection.setConnectTimeout(timeoutMillis);
            connection.setReadTimeout(timeoutMillis);
            if (body != null) {
                connection.setDoOutput(true);
                connection.setRequestProperty("Content-Type", "application/json");
                try (OutputStream out = connection.getOutputStream()) {
                    out.write(body.encode().getBytes(StandardCharsets.UTF_8));
                }
            }
            int status = connection.getResponseCode();
            JsonObject responseBody = read(status < 400 ? connection.getInputStream() : connection.getErrorStream());
            if (status / 100 != 2 && status != UNAVAILABLE) {
                throw CommandException.failed(
                        responseBody.getString("detail", server + path + " returned HTTP " + status));
            }
            return new Response(status, responseBody);
        } catch (IOException | DecodeException e) {
            String problem = e instanceof DecodeException ? "invalid JSON" : String.valueOf(e.getMessage());
            throw CommandException.failed("no valid HTTP response from " + server.getAuthority() + " (" + problem
                    + "); specify the address with --http HOST:PORT");
        }
    }

    private static JsonObject read(@Nullable InputStream body) throws IOException {
        if (body == null) {
            return new JsonObject();
        }
        try (body) {
            String text = new String(body.readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8);
            return text.isEmpty() ? new JsonObject() : new JsonObject(text);
        }
    }
}
