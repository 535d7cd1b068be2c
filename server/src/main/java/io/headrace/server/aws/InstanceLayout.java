/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.platform.AtomicFileWriter;
import io.headrace.server.cli.text.CommandException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;

/**
 * The locations of Headrace's files on an instance.
 *
 * @param root the root of the file system
 */
record InstanceLayout(Path root) {

    static final String CERTIFICATE = "cluster.pem";
    static final String ACCOUNTS = "accounts";
    static final String SIGNING_KEYS = "signing-keys";

    String launcher() {
        return root.resolve("opt/headrace/headrace").toString();
    }

    Path releaseArchive() {
        return root.resolve("opt/headrace/release.tar.gz");
    }

    Path configurationDirectory() {
        return root.resolve("etc/headrace");
    }

    Path settingsFile() {
        return configurationDirectory().resolve("headrace.properties");
    }

    Path securityFile(String name) {
        return configurationDirectory().resolve("security").resolve(name);
    }

    /** Returns the directory with the objects of {@code ConfigurationPrefix}. */
    Path operatorFiles() {
        return configurationDirectory().resolve("files");
    }

    /** Returns the mount point of the machine's volume. */
    Path volume() {
        return root.resolve("var/lib/headrace");
    }

    /** Reads the parameters that the user data has written. */
    StackParameters readParameters() throws IOException {
        Path file = configurationDirectory().resolve("stack");
        if (!Files.exists(file)) {
            throw CommandException.failed(file + " does not exist: this command runs only on the instances of a stack");
        }
        return StackParameters.parse(Files.readString(file));
    }

    /** Makes the next start of the agent install the release and the settings of other parameters. */
    void reinstall(StackParameters parameters) throws IOException {
        Path script = root.resolve("opt/headrace/install");
        write(
                script,
                Files.readString(script)
                        .replace(readParameters().get("ReleaseSha256"), parameters.get("ReleaseSha256")));
        Files.deleteIfExists(script.resolveSibling("installed"));
        write(configurationDirectory().resolve("stack"), parameters.format());
    }

    /** Atomically writes a file that its group can read. An unchanged file is left alone, because servers watch it. */
    static void write(Path file, byte[] content) throws IOException {
        if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), content)) {
            Files.createDirectories(file.resolveSibling(""));
            AtomicFileWriter.writePrivate(
                    file,
                    content,
                    temporary ->
                            Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rw-r-----")));
        }
    }

    static void write(Path file, String content) throws IOException {
        write(file, content.getBytes(StandardCharsets.UTF_8));
    }
}
