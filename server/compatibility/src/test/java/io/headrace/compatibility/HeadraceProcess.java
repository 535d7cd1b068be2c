/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.headrace.testkit.net.TestPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the packaged standalone server in a child process with a temporary data directory. */
final class HeadraceProcess implements Server {
    private static final Pattern READY = Pattern.compile(
            "READY .*\"controller\":\"([^\"]*):(\\d+)\".*\"store\":\"[^\"]*:(\\d+)\".*\"http\":\"[^\"]*:(\\d+)\".*");

    private static final Pattern TRUST = Pattern.compile("\"trust\":\"([^\"]*)\"");

    private final String name;
    private final Path launcher;
    private final Path data;
    private final Path log;
    private List<String> options;
    private ChildProcess process;
    private Matcher ports;

    private HeadraceProcess(String name, Path launcher, Path log, List<String> options) {
        this.name = name;
        this.launcher = launcher;
        this.log = log;
        this.options = options;
        this.data = ServerDirectories.createTemporary(name);
        this.process = launch(port(), port(), port());
        this.ports = awaitReady();
    }

    private static String port() {
        return Integer.toString(TestPorts.next());
    }

    /**
     * Starts the server.
     *
     * @param options command-line options other than the data directory and ports
     */
    static HeadraceProcess start(String name, Path home, Path logs, String... options) {
        Path launcher = home.resolve("headrace").toAbsolutePath().normalize();
        if (!Files.isExecutable(launcher) || !Files.isDirectory(home.resolve("lib"))) {
            throw new IllegalStateException(
                    "no packaged server at " + launcher + ": run 'mvn verify' in the project root to package it");
        }
        return new HeadraceProcess(name, launcher, logs.resolve(name + ".log"), List.of(options));
    }

    @Override
    public URI controller() {
        return URI.create((isSecured() ? "" : "tcp://") + ports.group(1) + ":" + ports.group(2));
    }

    int storePort() {
        return Integer.parseInt(ports.group(3));
    }

    /** Returns the HTTP gateway URI. */
    URI http() {
        return URI.create(
                isSecured()
                        ? "https://127.0.0.1:" + ports.group(4)
                        : "http://" + ports.group(1) + ":" + ports.group(4));
    }

    private boolean isSecured() {
        return ports.group(1).startsWith("tls://");
    }

    /** Returns the data directory. */
    Path data() {
        return data;
    }

    /** Returns the path of the certificate that clients of a secured server must trust. */
    String trustedCertificate() {
        Matcher trust = TRUST.matcher(ports.group());
        if (!trust.find()) {
            throw new IllegalStateException("no certificate in readiness line: " + ports.group());
        }
        return trust.group(1);
    }

    /** Returns the full server log. */
    String readLog() {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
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
        HttpRequest request = HttpRequest.newBuilder(http().resolve(path))
                .timeout(Duration.ofSeconds(30))
                .build();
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
        return process.isAlive();
    }

    @Override
    public void kill() {
        process.kill();
    }

    /** Suspends the process until {@link #resume}. Connections stay open. */
    void pause() {
        process.signal("STOP");
    }

    void resume() {
        process.signal("CONT");
    }

    @Override
    public void restart() {
        process = launch(ports.group(2), ports.group(3), ports.group(4));
        ports = awaitReady();
    }

    /** Like {@link #restart}, but with different options. */
    void restartWith(String... newOptions) {
        options = List.of(newOptions);
        restart();
    }

    @Override
    public void close() {
        process.kill();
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

    private ChildProcess launch(String controller, String store, String http) {
        List<String> command = new ArrayList<>(List.of(
                launcher.toString(),
                "standalone",
                "--data",
                data.toString(),
                "--controller-port",
                controller,
                "--store-port",
                store,
                "--http-port",
                http));
        command.addAll(options);
        return ChildProcess.start(command, data, log, line -> line.startsWith("READY "));
    }

    private Matcher awaitReady() {
        String line = process.awaitReady();
        Matcher matcher = READY.matcher(line);
        if (!matcher.matches()) {
            process.kill();
            throw new IllegalStateException("cannot parse readiness line: " + line);
        }
        return matcher;
    }

    /** Builds a CLI command that targets this server. */
    ProcessBuilder command(String... args) {
        List<String> line = new ArrayList<>(List.of(launcher.toString()));
        line.addAll(List.of(args));
        line.addAll(List.of("--controller", controller().getAuthority(), "--http", http().getAuthority()));
        return new ProcessBuilder(line);
    }
}
