/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.HeadraceClient;
import io.headrace.testkit.oidc.OpenIdProvider;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.RestartableServer;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.runner.ChildJvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs the packaged server in a child process on free loopback ports. The process is killed when the test JVM exits.
 */
public final class HeadraceServer implements AutoCloseable {
    /** The OpenID role that has full access to a server from {@link #startSecured}. */
    public static final String ROLE = "job";

    private static final String JAVA_OPTIONS = "-Xms64m -Xmx512m -Djava.net.preferIPv4Stack=true " + ChildJvm.OPTIONS;

    private final RestartableServer server;
    private final List<String> options;
    private final Map<String, String> environment =
            new HashMap<>(Map.of(ServerProcess.JAVA_OPTIONS_VARIABLE, JAVA_OPTIONS));
    private final Path directory;
    private final Path clockFile;
    private Duration clockOffset = Duration.ZERO;
    private ReadyLine ready;

    private HeadraceServer(Path directory, List<String> options) {
        this.server = new RestartableServer("server", directory.resolve("data"), directory);
        this.options = options;
        this.directory = directory;
        this.clockFile = directory.resolve("clock");
        this.ready = server.start(options, environment);
    }

    /**
     * Starts a server.
     *
     * @param directory the directory for data and logs
     * @param options additional command-line options, excluding data directory and ports
     */
    public static HeadraceServer start(Path directory, String... options) {
        return new HeadraceServer(directory, List.of(options));
    }

    /** Starts a server with {@code --security on} that accepts the provider's tokens and the administrator password. */
    public static HeadraceServer startSecured(OpenIdProvider provider, Path directory, String... options)
            throws IOException {
        Path rules = Files.writeString(directory.resolve("oidc-rules"), "role=" + ROLE + ":prn::*,READ_UPDATE\n");
        List<String> all = new ArrayList<>(List.of("--security", "on", "--oidc-rules", rules.toString()));
        all.addAll(List.of("--oidc-issuer", OpenIdProvider.ISSUER, "--oidc-audience", OpenIdProvider.AUDIENCE));
        all.addAll(List.of("--oidc-keys", provider.jwksUrl()));
        all.addAll(List.of(options));
        return new HeadraceServer(directory, all);
    }

    /** Returns the controller URI, which is stable across {@link #restart}. */
    public String controller() {
        String address = readyField("controller");
        return address.startsWith("tls://") ? address : "tcp://" + address;
    }

    /** Returns a field of the server's READY line, such as {@code trust}, {@code user} or {@code passwordFile}. */
    public String readyField(String name) {
        return ready.field(name);
    }

    /** Connects as the administrator to a server started with {@code --security on}. */
    public HeadraceClient connectAsAdministrator() throws IOException {
        String password = Files.readString(Path.of(readyField("passwordFile"))).strip();
        return HeadraceClient.connect(ClientOptions.of(URI.create(controller()))
                .withTrust(Path.of(readyField("trust")))
                .withCredentials(Credentials.password(readyField("user"), password)));
    }

    /** Backs up a scope, and returns an action that deletes and restores it. */
    public Runnable backUp(String scope) {
        String archive = directory.resolve("archive-" + scope).toUri().toString();
        run("mirror", "--from", controller(), "--to", archive, scope);
        return () -> {
            try (HeadraceClient client = HeadraceClient.connect(URI.create(controller()))) {
                client.administration()
                        .deleteScopeRecursively(scope)
                        .ignoreElement()
                        .blockingAwait();
            }
            run("mirror", "release", "--quiet", "1ms", "--from", archive, "--to", controller(), scope);
        };
    }

    private void run(String... arguments) {
        try (ServerProcess command = ServerProcess.start(JAVA_OPTIONS, directory, arguments)) {
            if (command.awaitExit() != 0) {
                throw new AssertionError(command.errorLines());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** Returns the server log. */
    public String readLog() {
        return server.readLog();
    }

    /** Sends SIGKILL and waits for the process to exit. */
    public void kill() {
        server.process().kill();
    }

    /** Restarts the server after {@link #kill}, with the same data and ports. */
    public void restart() {
        ready = server.start(options, environment);
    }

    /**
     * Kills the server and restarts it with its clock advanced by the given offset. Requires the Debian package
     * {@code libfaketime}.
     */
    public void restartWithClockOffset(Duration offset) {
        environment.put("FAKETIME", "+" + offset.toSeconds());
        restartWithFakeClock();
    }

    /** Kills the server and restarts it with a clock for {@link #advanceClock}. Requires {@code libfaketime}. */
    public void restartWithAdjustableClock() {
        advanceClock(Duration.ZERO);
        environment.put("FAKETIME_TIMESTAMP_FILE", clockFile.toString());
        environment.put("FAKETIME_NO_CACHE", "1");
        restartWithFakeClock();
    }

    /** Advances the clock of the running server, after {@link #restartWithAdjustableClock}. */
    public void advanceClock(Duration step) {
        clockOffset = clockOffset.plus(step);
        try {
            Path next = Files.writeString(clockFile.resolveSibling("clock.next"), "+" + clockOffset.toSeconds());
            Files.move(next, clockFile, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void restartWithFakeClock() {
        kill();
        // Fake only the wall clock: JVM timers need the real monotonic clock.
        environment.put("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1");

        environment.put("FAKETIME_DONT_FAKE_MONOTONIC", "1");
        environment.put("FAKETIME_FORCE_MONOTONIC_FIX", "0");
        restart();
    }

    @Override
    public void close() {
        kill();
    }
}
