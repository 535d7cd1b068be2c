/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.HeadraceClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs the packaged server in a child process on free loopback ports. The process is killed when the test JVM exits.
 */
public final class HeadraceServer implements AutoCloseable {
    private static final Path LAUNCHER =
            Path.of(System.getProperty("headrace.distribution")).resolve("headrace");
    private static final Pattern ADDRESS = Pattern.compile("\"(\\w+)\":\"([^\"]*)\"");

    private final Path directory;
    private final List<String> options;
    private Process process;
    private String readyLine;
    private Duration clockOffset = Duration.ZERO;

    private HeadraceServer(Path directory, List<String> options) {
        this.directory = directory;
        this.options = options;
        this.process = launch("0", "0", "0");
        this.readyLine = awaitReady();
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

    /** Returns the controller URI, which is stable across {@link #restart}. */
    public String controller() {
        String address = readyField("controller");
        return address.startsWith("tls://") ? address : "tcp://" + address;
    }

    /** Returns a field of the server's READY line, such as {@code trust}, {@code user} or {@code passwordFile}. */
    public String readyField(String name) {
        Matcher matcher = ADDRESS.matcher(readyLine);
        while (matcher.find()) {
            if (matcher.group(1).equals(name)) {
                return matcher.group(2);
            }
        }
        throw new IllegalStateException("field " + name + " not found in: " + readyLine);
    }

    /** Connects as the administrator to a server started with {@code --security on}. */
    public HeadraceClient connectAsAdministrator() throws IOException {
        String password = Files.readString(Path.of(readyField("passwordFile"))).strip();
        return HeadraceClient.connect(ClientOptions.of(URI.create(controller()))
                .withTrust(Path.of(readyField("trust")))
                .withCredentials(Credentials.password(readyField("user"), password)));
    }

    /** Returns the server log. */
    public String readLog() {
        try {
            return Files.readString(logFile());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends SIGKILL and waits for the process to exit. */
    public void kill() {
        process.destroyForcibly().onExit().join();
    }

    /** Restarts the server after {@link #kill}, with the same data and ports. */
    public void restart() {
        process = launch(port("controller"), port("store"), port("http"));
        readyLine = awaitReady();
    }

    /**
     * Kills the server and restarts it with its clock advanced by the given offset. Requires the Debian package
     * {@code libfaketime}.
     */
    public void restartWithClockOffset(Duration offset) {
        kill();
        clockOffset = offset;
        restart();
    }

    @Override
    public void close() {
        kill();
    }

    private Path logFile() {
        return directory.resolve("server.log");
    }

    private String port(String listener) {
        String address = readyField(listener);
        return address.substring(address.lastIndexOf(':') + 1);
    }

    private Process launch(String controller, String store, String http) {
        List<String> command = new ArrayList<>(List.of(LAUNCHER.toString(), "standalone"));
        command.addAll(List.of("--data", directory.resolve("data").toString()));
        command.addAll(List.of("--controller-port", controller, "--store-port", store, "--http-port", http));
        command.addAll(options);
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(logFile().toFile()));
        // The process is too short-lived to benefit from C2.
        builder.environment()
                .put("HEADRACE_JAVA_OPTS", "-Xms64m -Xmx512m -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true");
        if (!clockOffset.isZero()) {
            // Fake only the wall clock: JVM timers need the real monotonic clock.
            builder.environment().put("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1");
            builder.environment().put("FAKETIME", "+" + clockOffset.toSeconds());
            builder.environment().put("FAKETIME_DONT_FAKE_MONOTONIC", "1");
            builder.environment().put("FAKETIME_FORCE_MONOTONIC_FIX", "0");
        }
        try {
            Process started = builder.start();
            Runtime.getRuntime().addShutdownHook(new Thread(started::destroyForcibly));
            return started;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String awaitReady() {
        BufferedReader output = process.inputReader();
        try {
            String line = output.readLine();
            while (line != null && !line.startsWith("READY ")) {
                line = output.readLine();
            }
            if (line != null) {
                return line;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        String logText = readLog().lines().collect(Collectors.joining("\n"));
        throw new IllegalStateException("server exited before becoming ready:\n" + logText);
    }
}
