/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.debug;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.doctor.Doctor;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/**
 * Writes server diagnostics to a zip file for support purposes. The file contains no stream data. An entry that cannot
 * be collected is replaced by the error message.
 */
public final class DebugBundle {
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final int MAX_RESPONSE_BYTES = 32 << 20;
    private static final int MAX_LOG_BYTES = 4 << 20;

    private static final String README = """
            Headrace server diagnostics. This bundle contains no stream or table data, but scope and stream
            names may appear in logs and file names. Passwords, keys and tokens have been replaced by ***.

            settings.properties   settings as resolved by the command that created this bundle
            environment.txt       environment variables starting with HEADRACE_
            health.json           response from /health
            metrics.txt           response from /metrics
            process.json          server version, JVM and operating system
            threads.txt           thread dump
            heap.txt              heap usage and class histogram
            here.json             CLI version, JVM and operating system
            doctor.txt            output of headrace doctor
            data-directory.txt    names and sizes of the files in the data directory
            server.log            tail of the server log, if --log was specified
            """;

    /**
     * The sources of the diagnostics.
     *
     * @param controller the controller address
     * @param http the HTTP address
     * @param log the file that receives the server's standard error, or null if unknown
     * @param login the credentials, or empty if the server does not use TLS
     */
    public record Sources(
            Endpoint controller, Endpoint http, @Nullable Path log, Optional<CommandLogin> login) {}

    /** Produces the text of one file. */
    private interface Part {
        String text() throws IOException, InterruptedException;
    }

    private final String version;
    private final Settings settings;
    private final Map<String, String> environment;
    private final Sources sources;
    private final List<String> missing = new ArrayList<>();

    /** @param version the CLI version */
    public DebugBundle(String version, Settings settings, Map<String, String> environment, Sources sources) {
        this.version = version;
        this.settings = settings;
        this.environment = new TreeMap<>(environment);
        this.sources = sources;
    }

    /**
     * Writes the bundle to a new file.
     *
     * @return the omitted entries, each with the reason
     * @throws IOException if the file already exists or cannot be written
     */
    public List<String> write(Path file) throws IOException, InterruptedException {
        try (OutputStream out = create(file);
                ZipOutputStream zip = new ZipOutputStream(out)) {
            put(zip, "README.txt", () -> README);
            put(zip, "settings.properties", this::settings);
            put(zip, "environment.txt", this::environment);
            boolean reachable = put(zip, "health.json", () -> get("/health"));
            put(zip, "metrics.txt", () -> get("/metrics"));
            put(zip, "process.json", () -> get("/debug/process"));
            put(zip, "threads.txt", () -> get("/debug/threads"));
            put(zip, "heap.txt", () -> get("/debug/heap"));
            put(zip, "here.json", () -> JvmDiagnostics.process(version).encodePrettily() + "\n");
            // Check the running server if it responds; otherwise check whether a server could start on this machine.
            Optional<Endpoint> examined = reachable ? Optional.of(sources.controller) : Optional.empty();
            put(
                    zip,
                    "doctor.txt",
                    () -> SecretMasker.mask(new Doctor(settings, sources.login)
                            .examine(examined)
                            .toTable()));
            put(zip, "data-directory.txt", () -> DirectoryListing.of(settings.get(Settings.DATA)));
            put(zip, "server.log", this::readLogTail);
        }
        return List.copyOf(missing);
    }

    /** Creates a file that other users of this machine cannot read. */
    private static OutputStream create(Path file) throws IOException {
        try {
            return Channels.newOutputStream(Files.newByteChannel(
                    file,
                    Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))));
        } catch (FileAlreadyExistsException e) {
            throw new IOException("file " + file + " already exists", e);
        }
    }

    /** Adds a zip entry. If its content cannot be collected, adds an entry with the error instead and returns false. */
    private boolean put(ZipOutputStream zip, String name, Part part) throws IOException, InterruptedException {
        String text;
        boolean collected = true;
        try {
            text = part.text();
        } catch (NoSuchFileException e) {
            collected = false;
            text = e.getMessage() + " does not exist";
        } catch (IOException | RuntimeException e) {
            collected = false;
            text = SecretMasker.mask(String.valueOf(e.getMessage()));
        }
        if (!collected) {
            missing.add(name + ": " + text);
        }
        zip.putNextEntry(new ZipEntry(collected ? name : name + ".missing"));
        zip.write(text.getBytes(StandardCharsets.UTF_8));
        zip.closeEntry();
        return collected;
    }

    private String settings() {
        return Settings.ALL.stream().map(this::line).collect(Collectors.joining());
    }

    private String line(Setting<?> setting) {
        return (settings.isDefault(setting) ? "#" : "") + setting.name() + "="
                + SecretMasker.mask(setting.name(), settings.text(setting)) + "\n";
    }

    private String environment() {
        return environment.entrySet().stream()
                .filter(variable -> variable.getKey().startsWith("HEADRACE_"))
                .map(variable ->
                        variable.getKey() + "=" + SecretMasker.mask(variable.getKey(), variable.getValue()) + "\n")
                .collect(Collectors.joining());
    }

    private String get(String path) throws IOException {
        URI uri = URI.create((sources.login.isPresent() ? "https://" : "http://") + sources.http + path);
        try {
            HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
            sources.login.ifPresent(login -> logIn(connection, login));
            connection.setConnectTimeout(TIMEOUT_MILLIS);
            connection.setReadTimeout(TIMEOUT_MILLIS);
            int status = connection.getResponseCode();
            // A server that is not ready responds with 503 but still includes the full health report.
            boolean accepted = status == 200 || (status == 503 && path.equals("/health"));
            InputStream body = status < 400 ? connection.getInputStream() : connection.getErrorStream();
            String text = body == null ? "" : new String(body.readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8);
            if (!accepted) {
                throw new IOException(uri + " returned HTTP " + status + ": " + text);
            }
            return SecretMasker.mask(text);
        } catch (IOException e) {
            throw new IOException("cannot fetch " + uri + " (" + e.getMessage() + ")", e);
        }
    }

    private static void logIn(HttpURLConnection connection, CommandLogin login) {
        if (connection instanceof HttpsURLConnection encrypted) {
            encrypted.setSSLSocketFactory(login.sslContext().getSocketFactory());
        }
        if (!login.authorization().isEmpty()) {
            connection.setRequestProperty("Authorization", login.authorization());
        }
    }

    private String readLogTail() throws IOException {
        if (sources.log == null) {
            throw new IOException(
                    "no log file specified; use --log FILE with the file that receives the server's standard"
                            + " error");
        }
        try (RandomAccessFile file = new RandomAccessFile(sources.log.toFile(), "r")) {
            int bytes = (int) Math.min(MAX_LOG_BYTES, file.length());
            byte[] tail = new byte[bytes];
            file.seek(file.length() - bytes);
            file.readFully(tail);
            return new String(tail, StandardCharsets.UTF_8)
                    .lines()
                    .map(SecretMasker::mask)
                    .collect(Collectors.joining("\n", "", "\n"));
        }
    }
}
