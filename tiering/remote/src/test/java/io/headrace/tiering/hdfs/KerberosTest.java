/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.headrace.testkit.runner.ChildJvm;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.SeededBytes;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.TestChunkClient;
import io.headrace.tiering.TestLoop;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Properties;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.minikdc.MiniKdc;
import org.apache.hadoop.security.UserGroupInformation;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests authentication against a real KDC (Apache Kerby) and a Kerberos-secured HDFS cluster. */
@Tag("long")
final class KerberosTest {
    private static final String KRB5_CONF = "java.security.krb5.conf";
    private static final int TICKET_SECONDS = 15;

    @TempDir
    static Path directory;

    private static MiniKdc kdc;
    private static Process hdfs;
    private static String root;

    private final TestLoop loop = new TestLoop();

    @BeforeAll
    static void start() throws Exception {
        Properties settings = MiniKdc.createConf();
        settings.setProperty(MiniKdc.MIN_TICKET_LIFETIME, "1");
        settings.setProperty(MiniKdc.MAX_TICKET_LIFETIME, Integer.toString(TICKET_SECONDS));
        kdc = new MiniKdc(settings, directory.toFile());
        kdc.start();
        kdc.createPrincipal(keytab("hdfs").toFile(), "hdfs/localhost");
        kdc.createPrincipal(keytab("headrace").toFile(), "headrace");
        try (OutputStream out = Files.newOutputStream(directory.resolve("core-site.xml"))) {
            site().writeXml(out);
        }
        Path log = directory.resolve("hdfs.log");
        hdfs = new ProcessBuilder(ChildJvm.command(
                        "-Xmx512m",
                        "-D" + KRB5_CONF + "=" + System.getProperty(KRB5_CONF),
                        "-Dlogback.configurationFile=" + System.getProperty("logback.configurationFile"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        SecureHdfs.class.getName(),
                        directory.toString()))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Path port = directory.resolve("port");
        eventually("HDFS has started", () -> Files.exists(port) || !hdfs.isAlive());
        assertThat(port).as(Files.readString(log)).exists();
        root = "hdfs://localhost:" + Files.readString(port) + "/headrace";
        UserGroupInformation.reset();
    }

    private static Configuration site() {
        Configuration site = new Configuration(false);
        site.set("hadoop.security.authentication", "kerberos");
        for (String server : List.of("namenode", "datanode")) {
            site.set("dfs." + server + ".kerberos.principal", "hdfs/localhost@" + kdc.getRealm());
            site.set("dfs." + server + ".keytab.file", keytab("hdfs").toString());
        }
        site.setBoolean("dfs.block.access.token.enable", true);
        site.set("dfs.data.transfer.protection", "authentication");
        site.setBoolean("ignore.secure.ports.for.testing", true);
        site.setInt("dfs.replication", 1);
        site.setInt("hadoop.kerberos.min.seconds.before.relogin", 1);
        // Only a new connection needs a valid ticket.
        site.setInt("ipc.client.connection.maxidletime", 500);
        return site;
    }

    @AfterAll
    static void stop() throws InterruptedException {
        hdfs.destroyForcibly().waitFor();
        kdc.stop();
        System.clearProperty(KRB5_CONF);
    }

    @AfterEach
    void logOut() throws Exception {
        loop.close();
        if (UserGroupInformation.isLoginKeytabBased()) {
            UserGroupInformation.getLoginUser().logoutUserFromKeytab();
        }
        UserGroupInformation.reset();
    }

    private static Path keytab(String user) {
        return directory.resolve(user + ".keytab");
    }

    private static ChunkStorage open(String query) {
        return ChunkStorages.open(URI.create(root + query), TestChunkClient.LONG_TIMEOUT_OPTIONS);
    }

    private static ChunkStorage openWith(Path keytab) {
        return open("?conf=" + directory + "&principal=headrace&keytab=" + keytab);
    }

    @Test
    void keepsWorkingAfterFirstTicketExpires() {
        try (ChunkStorage storage = openWith(keytab("headrace"));
                ChunkStorage second = openWith(keytab("headrace"))) {
            TestChunkClient.Writer writer = new TestChunkClient(storage, loop).create("a.rec");
            writer.write(0, SeededBytes.of(1, 100));
            Instant expiry = Instant.now().plusSeconds(TICKET_SECONDS + 1);
            eventually("the first ticket has expired", () -> Instant.now().isAfter(expiry));
            writer.write(100, SeededBytes.of(1, 100, 100));
            writer.seal();
            assertThat(new TestChunkClient(second, loop).read("a.rec", 0, 200)).isEqualTo(SeededBytes.of(1, 200));
            assertThatThrownBy(() -> open("?conf=" + directory + "&principal=hdfs/localhost&keytab=" + keytab("hdfs")))
                    .hasMessageContaining("already logged in as headrace@");
        }
    }

    @Test
    void reportsFailedLogin() {
        assertThatThrownBy(() -> openWith(keytab("hdfs")))
                .hasMessageContainingAll("Kerberos login failed", "hdfs.keytab");
        assertThatThrownBy(() -> openWith(keytab("absent"))).hasMessageContaining("absent.keytab is not readable");
    }

    @Test
    void reportsMissingCredentials() {
        assertThatThrownBy(() -> open("?conf=" + directory).close())
                .hasMessageContainingAll("Kerberos login failed", "keytab=FILE");
    }

    @Test
    void reportsThatNameNodeRequiresKerberos() {
        try (ChunkStorage storage = open("")) {
            TestChunkClient client = new TestChunkClient(storage, loop);
            // The NameNode closes the connection after its error response. If the client is still sending, the
            // attempt fails with a connection error instead.
            eventually("the client reports the authentication failure", () -> {
                StorageException failure = assertThrows(StorageException.class, client::identity);
                return failure.toString().contains("Kerberos authentication failed");
            });
        }
    }
}
