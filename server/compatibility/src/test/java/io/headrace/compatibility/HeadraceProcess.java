/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;

import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.RestartableServer;
import io.headrace.testkit.process.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs the packaged standalone server in a child process with a temporary data directory. */
final class HeadraceProcess implements Server {
    private final String name;
    private final Path data;
    private final RestartableServer server;
    private List<String> options;
    private ReadyLine ready;

    private HeadraceProcess(String name, Path logs, List<String> options) {
        this.name = name;
        this.options = options;
        this.data = ServerDirectories.createTemporary(name);
        this.server = new RestartableServer(name, data, logs);
        this.ready = server.start(options, Map.of());
    }

    /**
     * Starts the server.
     *
     * @param options command-line options other than the data directory and ports
     */
    static HeadraceProcess start(String name, Path logs, String... options) {
        return new HeadraceProcess(name, logs, List.of(options));
    }

    @Override
    public URI controller() {
        return URI.create((isSecured() ? "" : "tcp://") + ready.controller());
    }

    int storePort() {
        return server.storePort();
    }

    /** Returns the HTTP gateway URI. */
    @Override
    public URI http() {
        return URI.create(
                isSecured()
                        ? "https://127.0.0.1:" + server.httpPort()
                        : "http://" + controller().getHost() + ":" + server.httpPort());
    }

    private boolean isSecured() {
        return ready.controller().startsWith("tls://");
    }

    /** Returns the data directory. */
    Path data() {
        return data;
    }

    /** Returns the path of the certificate that clients of a secured server must trust. */
    String trustedCertificate() {
        return ready.field("trust");
    }

    /** Returns the full server log. */
    String readLog() {
        return server.readLog();
    }

    /** Returns a stream's scaling status, or the error text if the request fails. */
    String scalingStatus(String scope, String stream) {
        return get("/v1/scopes/" + scope + "/streams/" + stream + "/scaling");
    }

    /** Returns the health report, or the error text if the request fails. */
    String health() {
        return get("/health");
    }

    private String get(String path) {
        HttpRequest request =
                HttpRequest.newBuilder(http().resolve(path)).timeout(HANG_LIMIT).build();
        try {
            return HttpClient.newHttpClient()
                    .send(request, HttpResponse.BodyHandlers.ofString())
                    .body();
        } catch (IOException e) {
            return e.toString();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return e.toString();
        }
    }

    @Override
    public boolean isAlive() {
        return server.process().isAlive();
    }

    @Override
    public void kill() {
        server.process().kill();
    }

    /** Suspends the process until {@link #resume}. Connections stay open. */
    void pause() {
        server.process().signal("STOP");
    }

    void resume() {
        server.process().signal("CONT");
    }

    @Override
    public void restart() {
        ready = server.start(options, Map.of());
    }

    /** Like {@link #restart}, but with different options. */
    void restartWith(String... newOptions) {
        options = List.of(newOptions);
        restart();
    }

    @Override
    public void close() {
        server.process().kill();
        ServerDirectories.remove(data);
    }

    @Override
    public boolean isDurable() {
        return true;
    }

    @Override
    public long storedBytes() {
        return ServerDirectories.size(data);
    }

    @Override
    public String toString() {
        return "Headrace " + name + " at " + controller();
    }

    /** Builds a CLI command that targets this server. */
    ProcessBuilder command(String... args) {
        List<String> line = new ArrayList<>(List.of(args));
        line.addAll(List.of("--controller", controller().getAuthority(), "--http", http().getAuthority()));
        return ServerProcess.command(line);
    }
}
