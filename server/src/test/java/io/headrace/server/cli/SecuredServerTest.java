/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.security.AccountEditor;
import io.headrace.security.GeneratedCertificates;
import io.headrace.security.Level;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.Server;
import io.headrace.server.cli.session.Identity;
import io.headrace.server.launch.Main;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests auditing, authentication and quotas on a server with access control. */
@Tag("long")
final class SecuredServerTest {
    private static final int HTTP_TIMEOUT_MILLIS = 2_000;
    private static final int NO_RESPONSE = 0;

    /** Pseudo status for a TLS handshake that timed out on an overloaded machine. */
    private static final int NO_HANDSHAKE = -1;

    private static final String WRONG_PASSWORD = "not-the-password";

    @TempDir
    Path directory;

    private Path file;
    private Server<ServerAddresses> server;
    private JsonObject ready;

    @BeforeEach
    void start() {
        file = directory.resolve("audit.log");
        server = StandaloneServer.start(Settings.resolve(
                Map.of(
                        "data",
                        directory.resolve("data").toString(),
                        "controller-port",
                        "0",
                        "store-port",
                        "0",
                        "http-port",
                        "0",
                        "security",
                        "on",
                        "tier2-delay",
                        "100ms",
                        "tier2-inline-mib",
                        "0",
                        "audit-log",
                        file.toString()),
                Map.of(),
                null));
        ready = server.addresses().securityFields();
    }

    @AfterEach
    void stop() {
        server.stop();
    }

    private record Outcome(int exitCode, String out, String err) {}

    private Outcome runAs(String user, Path password, String... arguments) {
        return run(Map.of("HEADRACE_USER", user, "HEADRACE_PASSWORD_FILE", password.toString()), arguments);
    }

    private Outcome run(Map<String, String> login, String... arguments) {
        Map<String, String> environment = new HashMap<>(login);
        environment.put("HOME", directory.toString());
        environment.put("HEADRACE_CONTROLLER", server.addresses().controller());
        environment.put("HEADRACE_HTTP", server.addresses().http());
        environment.put("HEADRACE_TRUST", ready.getString("trust"));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exitCode = new Main(
                        new ByteArrayInputStream(new byte[0]),
                        new PrintStream(out, true, StandardCharsets.UTF_8),
                        new PrintStream(err, true, StandardCharsets.UTF_8),
                        environment)
                .run(arguments);
        return new Outcome(exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    private Outcome asAdministrator(String... arguments) {
        Outcome outcome = runAs("admin", Path.of(ready.getString("passwordFile")), arguments);
        assertThat(outcome.exitCode()).as(outcome.toString()).isZero();
        return outcome;
    }

    /** Creates a scope and returns the HTTP status, or {@link #NO_RESPONSE} on timeout. */
    private int createOverHttp(String scope) throws Exception {
        Identity admin = new Identity("admin", ready.getString("passwordFile"), "", ready.getString("trust"));
        HttpsURLConnection connection =
                (HttpsURLConnection) URI.create("https://" + server.addresses().http() + "/v1/scopes")
                        .toURL()
                        .openConnection();
        connection.setSSLSocketFactory(admin.sslContext().getSocketFactory());
        connection.setRequestProperty("Authorization", admin.credentials().authorization());
        connection.setRequestProperty("Content-Type", "application/json");
        connection.setDoOutput(true);
        connection.setReadTimeout(HTTP_TIMEOUT_MILLIS);
        try (OutputStream body = connection.getOutputStream()) {
            body.write(new JsonObject().put("scopeName", scope).encode().getBytes(StandardCharsets.UTF_8));
        } catch (SocketTimeoutException e) {
            connection.disconnect();
            return NO_HANDSHAKE;
        }
        try {
            return connection.getResponseCode();
        } catch (SocketTimeoutException e) {
            connection.disconnect();
            return NO_RESPONSE;
        }
    }

    /** Parses an audit event and removes the fields that vary between runs. */
    private static JsonObject normalize(String line) {
        JsonObject event = new JsonObject(line);
        assertThat(event.getInstant("time")).isNotNull();
        event.remove("time");
        assertThat(event.remove("server")).isEqualTo("127.0.0.1");
        return event;
    }

    private static JsonObject event(String... fields) {
        JsonObject event = new JsonObject();
        for (int i = 0; i < fields.length; i += 2) {
            event.put(fields[i], fields[i + 1]);
        }
        return event;
    }

    private static JsonObject changeEvent(String principal, String listener, String operation, String resource) {
        return event(
                "event",
                "changed",
                "principal",
                principal,
                "address",
                "127.0.0.1",
                "face",
                listener,
                "operation",
                operation,
                "resource",
                resource);
    }

    @Test
    void auditsLoginsDenialsAndChanges() throws Exception {
        asAdministrator("scope", "create", "plant");
        asAdministrator("stream", "create", "plant/raw");
        eventually(() -> createOverHttp("shop") == 409);
        Path wrong = Files.writeString(directory.resolve("wrong"), WRONG_PASSWORD);
        assertThat(runAs("admin", wrong, "scope", "list").exitCode()).isEqualTo(1);
        AccountEditor accounts = new AccountEditor(directory.resolve("data/security/accounts"), 1);
        accounts.add("guest", WRONG_PASSWORD);
        accounts.grant("guest", "prn::/scope:plant/stream:raw", Level.READ);
        eventually(() -> runAs("guest", wrong, "read", "plant/raw").exitCode() == 0);
        assertThat(runAs("guest", wrong, "stream", "seal", "plant/raw").exitCode())
                .isEqualTo(1);
        assertThat(runAs("guest", wrong, "bench", "write", "--stream", "plant/raw", "--seconds", "1")
                        .err())
                .containsIgnoringCase("Authorization failed");
        assertThat(runAs("guest", wrong, "audit").exitCode()).isEqualTo(1);

        List<JsonObject> expected = List.of(
                event("event", "login", "principal", "user:admin", "address", "127.0.0.1"),
                changeEvent("user:admin", "controller", "createScope", "prn::/scope:plant"),
                changeEvent("user:admin", "controller", "createStream", "prn::/scope:plant/stream:raw"),
                changeEvent("user:admin", "http", "createScope", "prn::/scope:shop"),
                event(
                        "event",
                        "login-refused",
                        "principal",
                        "user:admin",
                        "address",
                        "127.0.0.1",
                        "face",
                        "controller",
                        "reason",
                        "Authentication failed"),
                event("event", "changed", "face", "files", "operation", "addUser", "resource", "user:guest"),
                event("event", "login", "principal", "user:guest", "address", "127.0.0.1"),
                event(
                        "event",
                        "refused",
                        "principal",
                        "user:guest",
                        "address",
                        "127.0.0.1",
                        "face",
                        "controller",
                        "operation",
                        "sealStream",
                        "resource",
                        "prn::/scope:plant/stream:raw",
                        "needed",
                        "READ_UPDATE",
                        "present",
                        "READ"));
        List<JsonObject> audited = new ArrayList<>();
        eventually(() -> {
            audited.clear();
            asAdministrator("audit", "--output", "json").out().lines().forEach(line -> audited.add(normalize(line)));
            return audited.containsAll(expected);
        });
        // The same login is audited again after a minute.
        assertThat(audited.stream().filter(expected::contains).distinct()).containsExactlyElementsOf(expected);
        assertThat(Files.readAllLines(file).stream().map(SecuredServerTest::normalize))
                .containsAll(audited);
        assertThat(Files.readString(file)).doesNotContain(WRONG_PASSWORD);
        assertThat(asAdministrator("audit").out())
                .contains("user:guest  127.0.0.1  denied sealStream: requires READ_UPDATE on"
                        + " prn::/scope:plant/stream:raw, has READ");
        assertThat(asAdministrator("audit", "--since", "2100-01-01T00:00:00Z").out())
                .isEmpty();
    }

    /** The credentials in the environment may belong to the other server. */
    @Test
    void usesContextCredentialsForMirror() throws Exception {
        asAdministrator("scope", "create", "plant");
        asAdministrator(
                "context",
                "add",
                "old",
                "--controller",
                server.addresses().controller(),
                "--user",
                "admin",
                "--password-file",
                ready.getString("passwordFile"));
        Path wrong = Files.writeString(directory.resolve("wrong"), WRONG_PASSWORD);
        Outcome outcome = runAs(
                "other",
                wrong,
                "mirror",
                "--from",
                "old",
                "--to",
                directory.resolve("archive").toUri().toString(),
                "plant");
        assertThat(outcome.exitCode()).as(outcome.toString()).isZero();
    }

    @Test
    void authenticatesWithClientCertificate() throws Exception {
        asAdministrator("scope", "create", "plant");
        String accounts = directory.resolve("data/security/accounts").toString();
        Path certificate = directory.resolve("guest.pem");
        String[] createCertificate = {
            "user", "certificate", "guest", "--accounts", accounts, "--out", certificate.toString()
        };
        assertThat(run(Map.of(), createCertificate).err()).contains("user guest does not exist");
        for (String[] command : List.of(
                new String[] {"user", "add", "guest", "--no-password", "--accounts", accounts},
                new String[] {"user", "grant", "guest", "prn::*", "READ", "--accounts", accounts},
                createCertificate)) {
            Outcome outcome = run(Map.of(), command);
            assertThat(outcome.exitCode()).as(outcome.toString()).isZero();
        }
        assertThat(run(Map.of(), createCertificate).err()).contains("already exists");
        Map<String, String> guest = Map.of("HEADRACE_CERTIFICATE", certificate.toString());
        eventually(() -> run(guest, "scope", "list").out().contains("plant"));
        assertThat(run(guest, "tier").err()).isEmpty();
        asAdministrator("stream", "create", "plant/raw");
        Outcome read = run(guest, "read", "plant/raw");
        assertThat(read.exitCode()).as(read.toString()).isZero();
        assertThat(run(guest, "scope", "create", "shop").exitCode()).isEqualTo(1);
        assertThat(run(Map.of(), "scope", "list").exitCode()).isEqualTo(1);

        Path foreign = directory.resolve("foreign.pem");
        GeneratedCertificates.generateForUser(Files.createDirectory(directory.resolve("foreign")), "admin", foreign);
        assertThat(run(Map.of("HEADRACE_CERTIFICATE", foreign.toString()), "scope", "list")
                        .exitCode())
                .isEqualTo(1);

        asAdministrator("user", "remove", "guest", "--accounts", accounts);
        eventually(() -> run(guest, "scope", "list").exitCode() == 1);
    }

    @Test
    void authenticatesDoctorWithClientCertificate() throws Exception {
        String certificate = directory.resolve("admin.pem").toString();
        user("certificate", "admin", "--out", certificate);
        eventually(() ->
                run(Map.of(), "scope", "list", "--certificate", certificate).exitCode() == 0);
        String controller = server.addresses().controller();
        Outcome outcome = run(Map.of(), "doctor", "--controller", controller, "--certificate", certificate);
        assertThat(outcome.exitCode()).as(outcome.toString()).isZero();
        assertThat(run(Map.of(), "doctor", "--controller", controller).exitCode())
                .isEqualTo(1);
        assertThat(run(Map.of(), "doctor", "--controller", controller, "--certificate", "missing.pem")
                        .err())
                .startsWith("headrace: cannot load certificate missing.pem");
    }

    @Test
    void doctorWarnsThatItIgnoresControllerVariable() {
        Outcome outcome = run(
                Map.of("HEADRACE_CONTROLLER", server.addresses().controller()),
                "doctor",
                "--data",
                directory.resolve("unused").toString());
        assertThat(outcome.err()).contains("HEADRACE_CONTROLLER is ignored");
    }

    @Test
    void appliesAccountChangesWithoutRestart() throws Exception {
        asAdministrator("scope", "create", "plant");
        Path password = Files.writeString(directory.resolve("password"), "the-first-password\n");
        user("add", "anna", "--password-file", password.toString());
        user("grant", "anna", "prn::*", "READ");
        assertThat(user("list")).containsPattern("anna +prn::\\*,READ\n");
        run(
                Map.of(),
                "context",
                "add",
                "hers",
                "--controller",
                server.addresses().controller(),
                "--user",
                "anna",
                "--password-file",
                password.toString(),
                "--trust",
                ready.getString("trust"));
        String[] list = {"scope", "list", "--context", "hers"};
        eventually(() -> run(Map.of(), list).out().contains("plant"));
        assertThat(Files.readString(directory.resolve(".config/headrace/contexts")))
                .contains("anna", password.toString())
                .doesNotContain("the-first-password");

        Path next = Files.writeString(directory.resolve("next"), "the-second-password\n");
        user("password", "anna", "--password-file", next.toString());
        eventually(() -> run(Map.of(), list).err().contains("Authentication failed"));
        Files.copy(next, password, StandardCopyOption.REPLACE_EXISTING);
        eventually(() -> run(Map.of(), list).out().contains("plant"));
        user("revoke", "anna", "prn::*");
        eventually(() -> run(Map.of(), list).err().contains("Authorization failed"));
        assertThat(run(Map.of("HEADRACE_USER", "anna"), "scope", "list").err())
                .contains("cannot prompt for a password without a terminal");
    }

    /** Runs a {@code headrace user} command and returns its output. */
    private String user(String... arguments) {
        List<String> command = new ArrayList<>(List.of("user"));
        command.addAll(List.of(arguments));
        Outcome outcome = run(
                Map.of(
                        "HEADRACE_ACCOUNTS",
                        directory.resolve("data/security/accounts").toString()),
                command.toArray(new String[0]));
        assertThat(outcome.exitCode()).as(outcome.toString()).isZero();
        return outcome.out();
    }

    @Test
    void enforcesQuotasOverHttp() throws Exception {
        Path quotas = directory.resolve("data/security/quotas");
        Files.writeString(quotas, "admin: in=1B/s\n");
        eventually(() -> createOverHttp("shop") == NO_RESPONSE);
        Files.writeString(quotas, "admin: connections=0\n");
        eventually(() -> createOverHttp("shop") == 429);
        Files.delete(quotas);
        eventually(() -> createOverHttp("shop") == 409);
    }

    @Test
    void auditsSkippingDamagedRange() throws Exception {
        asAdministrator("scope", "create", "s");
        asAdministrator("stream", "create", "s/lost");
        asAdministrator(
                "write",
                "s/lost",
                Files.writeString(directory.resolve("events"), "doomed").toString());
        Path password = Path.of(ready.getString("passwordFile"));
        List<Path> damaged = new ArrayList<>();
        while (damaged.isEmpty() || runAs("admin", password, "verify").exitCode() == 0) {
            TimeUnit.MILLISECONDS.sleep(50);
            for (Path chunk : DirectoryTrees.files(directory.resolve("data/tier2"))) {
                if (Files.readString(chunk, StandardCharsets.ISO_8859_1).contains("doomed")) {
                    Files.delete(chunk);
                    damaged.add(chunk);
                }
            }
        }

        assertThat(run(Map.of(), "damage", "skip", "--all").exitCode()).isEqualTo(1);
        assertThat(asAdministrator("damage", "skip", "--all").out()).contains("s/lost", "is missing");

        while (!Files.readString(file).matches("(?s).*skipDamage.*\n")) {
            TimeUnit.MILLISECONDS.sleep(50);
        }
        assertThat(Files.readAllLines(file))
                .anySatisfy(line -> assertThat(line).contains("skipDamage", "admin", "stream:lost"));
    }
}
