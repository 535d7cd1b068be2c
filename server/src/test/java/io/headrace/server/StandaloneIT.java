/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.headrace.server.partition.PartitionCounts;
import io.headrace.testkit.disk.SmallDisk;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests startup and shutdown of the packaged standalone server. */
@Tag("long")
final class StandaloneIT {
    private static final List<String> PORTS = List.of("controller-port", "store-port", "http-port");
    private static final int TERMINATED = 128 + 15;

    @TempDir
    Path temporary;

    /** Also restarts the server on the same data directory. */
    @Test
    void printsReadyLineServesRequestsAndExitsOnSigterm() throws Exception {
        Path data = temporary.resolve("data");
        try (ServerProcess server = ServerProcess.standalone(temporary, data)) {
            ReadyLine addresses = server.awaitReady();
            assertThat(List.of(addresses.controller(), addresses.store(), addresses.http()))
                    .allSatisfy(address -> assertThat(address).matches("127\\.0\\.0\\.1:[1-9][0-9]*"))
                    .doesNotHaveDuplicates();
            HttpResponse<String> health = get("http://" + addresses.http() + "/health");
            assertThat(health.statusCode()).isEqualTo(200);
            assertThat(new JsonObject(health.body()).getString("status")).isEqualTo("ready");
            assertThat(get("http://" + addresses.http() + "/nothing").statusCode())
                    .isEqualTo(404);
            HttpResponse<String> scaling = get("http://" + addresses.http() + "/v1/scopes/s/streams/none/scaling");
            assertThat(scaling.statusCode()).isEqualTo(404);
            assertThat(new JsonObject(scaling.body()).getString("detail")).isEqualTo("stream s/none does not exist");
            assertFails(ServerProcess.standalone(temporary, data), 1, data + " is in use by another server");
            assertPrints("created scope s\n", addresses, "scope", "create", "s");
            assertPrints("{\"scope\":\"s\"}\n", addresses, "scope", "list", "-o", "json");

            assertTerminates(server);
            assertThat(server.output()).startsWith("READY {").hasLineCount(1);
            assertThat(new JsonObject(server.output().substring("READY ".length())).fieldNames())
                    .containsExactlyInAnyOrder("controller", "store", "http");
            // Ignore blocked-thread and slow-sync warnings, which other tests on the same machine can cause.
            assertThat(server.errorLines())
                    .filteredOn(line -> !line.contains("BlockedThreadChecker") && !line.contains("fsync-ing"))
                    .noneMatch(line -> line.contains("WARN") || line.contains("ERROR"));
        }
        try (ServerProcess restarted = ServerProcess.standalone(temporary, data, "--log-format", "json")) {
            ReadyLine addresses = restarted.awaitReady();
            assertToleratesGarbageInput(restarted, addresses);
            assertTerminatesUnderLoad(restarted, addresses.store());
            assertThat(restarted.errorLines().stream().map(JsonObject::new))
                    .isNotEmpty()
                    .allSatisfy(line -> assertThat(line.fieldNames())
                            .contains("timestamp", "level", "threadName", "loggerName", "formattedMessage"));
        }
    }

    @Test
    void reportsPortInUse() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String port = Integer.toString(taken.getLocalPort());
            for (String option : PORTS) {
                List<String> arguments =
                        new ArrayList<>(List.of("standalone", "--data", temporary.resolve("data") + option));
                for (String each : PORTS) {
                    arguments.addAll(List.of("--" + each, each.equals(option) ? port : "0"));
                }
                ServerProcess server = ServerProcess.start(temporary, arguments.toArray(new String[0]));
                assertFails(server, 1, "port " + port, "in use", "--" + option);
            }
        }
    }

    @Test
    void rejectsFileAsDataDirectory() throws Exception {
        Path file = Files.writeString(temporary.resolve("file"), "");
        assertFails(ServerProcess.standalone(temporary, file), 1, "the data directory " + file + " is a file");
    }

    @Test
    void reportsReadOnlyDataDirectory() throws Exception {
        Path directory = temporary.resolve("data");
        try (SmallDisk disk = SmallDisk.mount(directory, 1)) {
            disk.makeReadOnly();
            assertFails(
                    ServerProcess.standalone(temporary, directory),
                    1,
                    "cannot write to the data directory " + directory,
                    "--data");
        }
    }

    @Test
    void reportsFullDisk() throws Exception {
        Path directory = temporary.resolve("disk");
        try (SmallDisk disk = SmallDisk.mount(directory, 64)) {
            Path filler = directory.resolve("filler");
            disk.fill(filler);
            Path data = directory.resolve("data");
            assertFails(ServerProcess.standalone(temporary, data), 1, "the disk of", "is full", "free some space");
            // Leave just enough space to create files.
            Files.write(filler, new byte[60 << 20]);
            assertFails(ServerProcess.standalone(temporary, data), 1, "the disk of", "is full", "free some space");
            Files.delete(filler);
            try (ServerProcess server = ServerProcess.standalone(temporary, data)) {
                server.awaitReady();
            }
        }
    }

    private static void assertTerminatesUnderLoad(ServerProcess server, String store) throws Exception {
        try (ReconnectingWriter one = new ReconnectingWriter(() -> store, 1);
                ReconnectingWriter other = new ReconnectingWriter(() -> store, 2)) {
            while (one.acknowledged() < 100 || other.acknowledged() < 100) {
                TimeUnit.MILLISECONDS.sleep(10);
            }
            assertTerminates(server);
        }
    }

    /** The timing is randomized for each run. */
    @Test
    void restartsAfterSigtermDuringStartup() throws Exception {
        Path data = temporary.resolve("data");
        Random random = new Random();
        boolean ready = false;
        for (int millis = random.nextInt(800); !ready; millis += Math.max(800, millis / 2)) {
            try (ServerProcess server = ServerProcess.standalone(temporary, data)) {
                TimeUnit.MILLISECONDS.sleep(millis);
                ready = !server.output().isEmpty();
                assertTerminates(server);
                assertThat(server.errorLines()).noneMatch(line -> line.contains("ERROR") || line.startsWith("\tat "));
            }
        }
        try (ServerProcess restarted = ServerProcess.standalone(temporary, data)) {
            restarted.awaitReady();
        }
    }

    private static void assertTerminates(ServerProcess server) throws Exception {
        // A server that exceeds its own shutdown timeout halts with a different code.
        server.terminate();
        int code = server.awaitExit();
        // A JVM that receives SIGTERM during its own initialization exits with a different code.
        if (!server.output().startsWith("Error occurred during initialization of VM")) {
            assertThat(code).as(server.toString()).isEqualTo(TERMINATED);
        }
    }

    @Test
    void failsToStartWithCorruptClusterFile() throws Exception {
        Path data = Files.createDirectory(temporary.resolve("data"));
        Files.writeString(data.resolve(PartitionCounts.NAME), "nonsense");
        assertFails(ServerProcess.standalone(temporary, data), 1, "cluster.properties is corrupt");
        Files.writeString(data.resolve(PartitionCounts.NAME), "format=77");
        assertFails(ServerProcess.standalone(temporary, data), 1, "was written by a newer version");
    }

    /** An unreadable journal must not be treated as absent, or the server would overwrite the remaining data. */
    @Test
    void failsToStartWithCorruptOrMissingJournal() throws Exception {
        Path data = temporary.resolve("data");
        try (ServerProcess server = ServerProcess.standalone(temporary, data)) {
            server.awaitReady();
        }
        List<Path> files;
        try (Stream<Path> found = Files.walk(data.resolve("journal"))) {
            files = found.filter(Files::isRegularFile).toList();
        }
        for (Path file : files) {
            byte[] bytes = Files.readAllBytes(file);
            Arrays.fill(bytes, 0, bytes.length, (byte) 0x5a);
            Files.write(file, bytes);
        }
        try (ServerProcess server = ServerProcess.standalone(temporary, data)) {
            assertThat(server.awaitExit()).as(server.toString()).isEqualTo(1);
            assertThat(server.output()).isEmpty();
            assertThat(server.errorLines())
                    .noneMatch(line -> line.startsWith("\tat "))
                    .last()
                    .asString()
                    .startsWith("headrace: ")
                    .contains("is corrupt", "no data was modified");
        }
        for (Path file : files) {
            Files.delete(file);
        }
        assertFails(ServerProcess.standalone(temporary, data), 1, "journal is missing or empty");
    }

    @Test
    void requiresSecuritySettingForNonLoopbackHost() throws Exception {
        Path data = temporary.resolve("data");
        assertFails(ServerProcess.standalone(temporary, data, "--host", "0.0.0.0"), 1, "--security open");
    }

    @Test
    void reportsUsageErrors() throws Exception {
        Path data = temporary.resolve("data");
        assertFails(
                ServerProcess.start(temporary, "standalone", "--store", "x"), 2, "--store", "--store-port", "--help");
        assertFails(ServerProcess.standalone(temporary, data, "--log-level", "loud"), 2, "log-level", "info");
        assertFails(ServerProcess.start(temporary, "start"), 2, "start");
    }

    /** With CDPATH set, {@code cd} prints the target directory. */
    @Test
    void launchesWithCdpathSet() throws Exception {
        String command = "cd \"$0\"/.. && export CDPATH=. && \"${0##*/}\"/headrace --version";
        Process shell = new ProcessBuilder("bash", "-c", command, System.getProperty("headrace.distribution"))
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(shell.waitFor()).as(output).isZero();
    }

    @Test
    void preservesNonAsciiArgumentsInPosixLocale() throws Exception {
        String command = "unset LANG LC_CTYPE && LC_ALL=POSIX \"$0\"/headrace stream create é/à";
        Process shell = new ProcessBuilder("bash", "-c", command, System.getProperty("headrace.distribution")).start();
        String errors = new String(shell.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(errors).contains("invalid scope name \"é\"").hasLineCount(1);
        assertThat(shell.waitFor()).isEqualTo(2);
    }

    /** Otherwise a user might rely on incomplete output and delete the source data. */
    @Test
    void failsWhenOutputCannotBeWritten() throws Exception {
        assumeTrue(Files.exists(Path.of("/dev/full")));
        String distribution = System.getProperty("headrace.distribution");
        String command = "\"$0\"/headrace completion > /dev/full";
        Process shell = new ProcessBuilder("bash", "-c", command, distribution).start();
        String errors = new String(shell.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(errors).isEqualTo("headrace: cannot write to standard output; check whether the disk is full\n");
        assertThat(shell.waitFor()).isEqualTo(1);
    }

    /** Other commands run with much lower memory limits. */
    @Test
    void runsDoctorWithServerMemoryLimits() throws Exception {
        try (ServerProcess doctor = ServerProcess.start(temporary, "doctor")) {
            doctor.awaitExit();
            assertThat(doctor.output()).containsPattern("OK +memory");
        }
    }

    @Test
    void loadsZstandardFromInstallationAtStartup() throws Exception {
        assertThat(zstandardMapping(""))
                .contains(ServerProcess.launcher()
                        .toRealPath()
                        .resolveSibling("lib")
                        .toString());
    }

    @Test
    void loadsZstandardWithoutPreparationOrTemporaryDirectory() throws Exception {
        Path missing = temporary.resolve("missing");
        assertThat(zstandardMapping("-Djava.library.path=" + missing + " -Djava.io.tmpdir=" + missing))
                .contains("/data/libzstd-jni")
                .endsWith("(deleted)");
    }

    @Test
    void failsToStartWithoutZstandard() throws Exception {
        String options = "-Xmx512m -DZstdNativePath=" + temporary.resolve("missing");
        assertFails(
                ServerProcess.standalone(options, temporary, temporary.resolve("data")),
                1,
                "cannot load the Zstandard library",
                "headrace prepare");
    }

    private String zstandardMapping(String options) throws Exception {
        assumeTrue(Files.exists(Path.of("/proc/self/maps")));
        try (ServerProcess server =
                ServerProcess.standalone("-Xmx512m " + options, temporary, temporary.resolve("data"))) {
            server.awaitReady();
            return Files.readAllLines(Path.of("/proc/" + server.pid() + "/maps")).stream()
                    .filter(line -> line.contains("libzstd-jni"))
                    .findFirst()
                    .orElse("");
        }
    }

    @Test
    void acceptsMultilineJvmOptions() throws Exception {
        String options = "-Xmx512m\n-XX:MaxDirectMemorySize=64m";
        try (ServerProcess doctor = ServerProcess.start(options, temporary, "doctor")) {
            doctor.awaitExit();
            assertThat(doctor.output()).containsPattern("PROBLEM +memory");
        }
    }

    private void assertToleratesGarbageInput(ServerProcess server, ReadyLine addresses) throws Exception {
        Random random = new Random(42);
        for (String address : List.of(addresses.controller(), addresses.store(), addresses.http())) {
            for (int size : new int[] {1, 7, 8, 100, 100_000}) {
                byte[] garbage = new byte[size];
                random.nextBytes(garbage);
                send(address, garbage);
                send(address, new byte[size]);
            }
        }
        assertThat(get("http://" + addresses.http() + "/health").statusCode()).isEqualTo(200);
        try (ServerProcess demo = ServerProcess.start(temporary, "demo", "--controller", addresses.controller())) {
            assertThat(demo.awaitExit()).as(demo.toString()).isZero();
        }
        assertThat(server.errorLines()).noneMatch(line -> line.contains("ERROR"));
    }

    @Test
    void runsDemoWithoutExternalServer() throws Exception {
        try (ServerProcess demo = ServerProcess.start(temporary, "demo")) {
            assertThat(demo.awaitExit()).as(demo.toString()).isZero();
            assertThat(demo.output()).contains("Every edit was read exactly once", "39,244 edits");
        }
    }

    @Test
    void failsDemoWhenControllerIsUnreachable() throws Exception {
        // Reserve a port without listening on it.
        try (Socket reserved = new Socket()) {
            reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            String address = "127.0.0.1:" + reserved.getLocalPort();
            assertFails(ServerProcess.start(temporary, "demo", "--controller", address), 1, address);
        }
    }

    /** Asserts that the command succeeds with the given output and nothing on standard error. */
    private void assertPrints(String output, ReadyLine addresses, String... command) throws Exception {
        List<String> arguments = new ArrayList<>(Arrays.asList(command));
        arguments.addAll(List.of("--controller", addresses.controller()));
        try (ServerProcess client = ServerProcess.start(temporary, arguments.toArray(new String[0]))) {
            assertThat(client.awaitExit()).as(client.toString()).isZero();
            assertThat(client.output()).isEqualTo(output);
            assertThat(client.errorLines()).isEmpty();
        }
    }

    private static void assertFails(ServerProcess server, int exitCode, String... fragments) throws Exception {
        try (server) {
            assertThat(server.awaitExit()).as(server.toString()).isEqualTo(exitCode);
            assertThat(server.output()).doesNotContain("READY");
            assertThat(server.errorLines())
                    .singleElement()
                    .asString()
                    .startsWith("headrace: ")
                    .contains(fragments);
        }
    }

    private static HttpResponse<String> get(String uri) throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(uri)).timeout(HANG_LIMIT).build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }

    /** Sends bytes and waits until the server responds or closes the connection, or a short timeout expires. */
    private static void send(String address, byte[] bytes) throws IOException {
        URI uri = URI.create("tcp://" + address);
        try (Socket socket = new Socket(uri.getHost(), uri.getPort())) {
            socket.setSoTimeout(100);
            socket.getOutputStream().write(bytes);
            socket.getOutputStream().flush();
            socket.getInputStream().read();
        } catch (IOException expected) {
            assertThat(expected).hasMessageMatching("(?i).*(reset|timed out|broken pipe|closed|aborted).*");
        }
    }
}
