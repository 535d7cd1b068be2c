/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A web server with a different origin than the server under test. Serves pages and scripts from this package's
 * resources, provides their configuration at {@code /config}, and collects their results at {@code /result}.
 */
final class PageServer implements AutoCloseable {
    private final HttpServer server;
    private final CompletableFuture<JsonObject> result = new CompletableFuture<>();
    private final Map<String, byte[]> files = new ConcurrentHashMap<>();
    private volatile JsonObject config = new JsonObject();
    private volatile Runnable disconnect = () -> {};
    private volatile Supplier<String> tokens = () -> "";

    PageServer() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::handle);
        server.start();
    }

    String origin() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** @param onDisconnectRequest called when a page requests that its connections be dropped */
    void configure(JsonObject pageConfig, Runnable onDisconnectRequest) {
        config = pageConfig;
        disconnect = onDisconnectRequest;
    }

    /** Sets the source of the tokens that pages fetch from {@code /token}. */
    void issueTokens(Supplier<String> source) {
        tokens = source;
    }

    /** Serves a file that is not a resource, and returns its URL. */
    String serve(Path file) throws IOException {
        files.put("/" + file.getFileName(), Files.readAllBytes(file));
        return origin() + "/" + file.getFileName();
    }

    /** Returns the result reported by the page. */
    CompletableFuture<JsonObject> result() {
        return result;
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String path = exchange.getRequestURI().getPath();
            switch (path) {
                case "/config" ->
                    send(exchange, "application/json", config.encode().getBytes(StandardCharsets.UTF_8));
                case "/token" -> send(exchange, "text/plain", tokens.get().getBytes(StandardCharsets.UTF_8));
                case "/cut" -> {
                    disconnect.run();
                    send(exchange, "text/plain", new byte[0]);
                }
                case "/result" -> {
                    byte[] body = exchange.getRequestBody().readAllBytes();
                    result.complete(new JsonObject(new String(body, StandardCharsets.UTF_8)));
                    send(exchange, "text/plain", new byte[0]);
                }
                default ->
                    send(
                            exchange,
                            path.endsWith(".html") ? "text/html" : "text/javascript",
                            files.containsKey(path) ? files.get(path) : resource(path));
            }
        }
    }

    private static byte @Nullable [] resource(String path) throws IOException {
        try (InputStream in = PageServer.class.getResourceAsStream(path.substring(1))) {
            return in == null ? null : in.readAllBytes();
        }
    }

    private static void send(HttpExchange exchange, String type, byte @Nullable [] body) throws IOException {
        if (body == null) {
            exchange.sendResponseHeaders(404, -1);
            return;
        }
        exchange.getResponseHeaders().set("Content-Type", type + "; charset=utf-8");
        exchange.sendResponseHeaders(200, body.length == 0 ? -1 : body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
