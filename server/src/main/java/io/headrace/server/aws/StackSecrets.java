/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.security.GeneratedCertificates;
import io.headrace.security.SecretFiles;
import io.headrace.server.security.ClusterSecurity;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps a stack's security files in Secrets Manager, divided by who may read them.
 *
 * <ul>
 *   <li>{@code authority}: the CA's key store in Base64, for the maintenance instance.
 *   <li>{@code administrator}: a JSON object with the initial password and the CA certificate, for operators.
 *   <li>{@code accounts}: the accounts file of a single server, which operators edit; a cluster imports it once.
 *   <li>{@code machine}: a JSON object with the machines' certificate and signing keys.
 * </ul>
 */
public final class StackSecrets {

    private static final String AUTHORITY = "authority";
    private static final String ADMINISTRATOR = "administrator";
    private static final String MACHINE = "machine";
    private static final String CA_KEY_FILE = "authority.p12";
    private static final List<String> ADMINISTRATOR_FILES = List.of("admin-password", GeneratedCertificates.CA_FILE);
    private static final List<String> MACHINE_FILES =
            List.of(GeneratedCertificates.CA_FILE, InstanceLayout.SIGNING_KEYS, InstanceLayout.CERTIFICATE);

    private final AwsCli aws;
    private final String prefix;

    /** Accesses the secrets whose names start with {@code prefix}, a stack's {@code Secrets} output. */
    public StackSecrets(String prefix) {
        this(new AwsCli(ProgramRunner::spawn), prefix);
    }

    StackSecrets(AwsCli aws, String prefix) {
        this.aws = aws;
        this.prefix = prefix;
    }

    /**
     * Writes {@code admin-password} and {@code authority.pem} to a directory, readable only by their owner.
     *
     * @throws IOException if the secret cannot be read or a file cannot be written
     */
    public void downloadAdministrator(Path directory) throws IOException, InterruptedException {
        Files.createDirectories(directory);
        for (Map.Entry<String, String> file :
                readFiles(ADMINISTRATOR, ADMINISTRATOR_FILES).entrySet()) {
            SecretFiles.replace(
                    directory.resolve(file.getKey()), file.getValue().getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Brings the files that the services need up to date. */
    void download(InstanceLayout layout) throws IOException, InterruptedException {
        for (Map.Entry<String, String> file : readFiles(MACHINE, MACHINE_FILES).entrySet()) {
            InstanceLayout.write(layout.securityFile(file.getKey()), file.getValue());
        }
        InstanceLayout.write(layout.securityFile(InstanceLayout.ACCOUNTS), read(InstanceLayout.ACCOUNTS));
    }

    /** Fills the secrets of a new stack, and leaves their files on this instance. */
    void create(StackParameters stack, InstanceLayout layout) throws IOException, InterruptedException {
        if (!stack.get("SecretsFrom").isEmpty()) {
            StackSecrets source = new StackSecrets(aws, stack.get("SecretsFrom"));
            source.downloadCaKey(layout);
            source.downloadAdministrator(layout.securityFile(""));
            InstanceLayout.write(layout.securityFile(InstanceLayout.ACCOUNTS), source.read(InstanceLayout.ACCOUNTS));
        }
        issueCertificate(stack, layout);
        write(AUTHORITY, Base64.getEncoder().encodeToString(Files.readAllBytes(layout.securityFile(CA_KEY_FILE))));
        write(InstanceLayout.ACCOUNTS, Files.readString(layout.securityFile(InstanceLayout.ACCOUNTS)));
        writeFiles(ADMINISTRATOR, ADMINISTRATOR_FILES, layout);
        writeFiles(MACHINE, MACHINE_FILES, layout);
    }

    /** Replaces the machines' certificate and its key. The CA, the accounts and the signing keys do not change. */
    void renewCertificate(StackParameters stack, InstanceLayout layout) throws IOException, InterruptedException {
        download(layout);
        downloadCaKey(layout);
        issueCertificate(stack, layout);
        writeFiles(MACHINE, MACHINE_FILES, layout);
    }

    private static void issueCertificate(StackParameters stack, InstanceLayout layout) throws IOException {
        Files.deleteIfExists(layout.securityFile(InstanceLayout.CERTIFICATE));
        // The first name determines the file name. The wildcard covers the bootstrap name and added machines.
        ClusterSecurity.prepare(layout.securityFile(""), List.of("cluster", stack.hostName("*")));
    }

    private void downloadCaKey(InstanceLayout layout) throws IOException, InterruptedException {
        InstanceLayout.write(
                layout.securityFile(CA_KEY_FILE), Base64.getMimeDecoder().decode(read(AUTHORITY)));
    }

    private Map<String, String> readFiles(String secret, List<String> names) throws IOException, InterruptedException {
        JsonObject json = AwsCli.parse(read(secret), "the secret " + prefix + "/" + secret);
        Map<String, String> files = new LinkedHashMap<>();
        for (String name : names) {
            if (!(json.getValue(name) instanceof String content)) {
                throw new IOException(
                        "the secret " + prefix + "/" + secret + " lacks " + name + ": restore its previous version");
            }
            files.put(name, content);
        }
        return files;
    }

    private void writeFiles(String secret, List<String> names, InstanceLayout layout)
            throws IOException, InterruptedException {
        JsonObject json = new JsonObject();
        for (String name : names) {
            json.put(name, Files.readString(layout.securityFile(name)));
        }
        write(secret, json.encode());
    }

    private String read(String secret) throws IOException, InterruptedException {
        String name = prefix + "/" + secret;
        return aws.callIgnoring(
                        "ResourceNotFoundException",
                        "secretsmanager",
                        "get-secret-value",
                        JsonObject.of("SecretId", name))
                .map(response -> response.getString("SecretString"))
                .orElseThrow(() -> new IOException("the secret " + name
                        + " does not exist or has no text: check the region and the stack's Secrets output"));
    }

    private void write(String secret, String value) throws IOException, InterruptedException {
        aws.call(
                "secretsmanager",
                "put-secret-value",
                JsonObject.of("SecretId", prefix + "/" + secret, "SecretString", value));
    }
}
