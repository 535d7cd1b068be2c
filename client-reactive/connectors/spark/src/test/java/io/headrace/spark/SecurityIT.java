/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import io.headrace.connector.Logged;
import io.headrace.connector.OpenIdProvider;
import io.headrace.connector.ProcessTree;
import io.headrace.connector.Secrets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

final class SecurityIT extends SparkTest {

    @Test
    void aUserOrATokenWithEncryptionAndNoSecretInPlansCheckpointsOrLogs(@TempDir Path folder) throws Exception {
        try (OpenIdProvider provider = new OpenIdProvider();
                HeadraceServer server = provider.startServer(folder);
                Logged logged = new Logged()) {
            String password =
                    Files.readAllLines(Path.of(server.said("passwordFile"))).get(0);
            String token = provider.token();
            String[] secrets = Secrets.of(server.said("user"), password, token);
            Map<String, String> asUser = Map.of(
                    "controller", server.controller(),
                    "user", server.said("user"),
                    "passwordFile", server.said("passwordFile"),
                    "trust", server.said("trust"));
            Map<String, String> byToken = Map.of(
                    "controller", server.controller(),
                    "tokenFile",
                            Files.writeString(folder.resolve("token"), token + "\n")
                                    .toString(),
                    "trust", server.said("trust"));
            createStream(server, "s/a");
            writeAndRead(asUser, "s/a", folder.resolve("user-checkpoint"), secrets);
            createStream(server, "s/b");
            writeAndRead(byToken, "s/b", folder.resolve("token-checkpoint"), secrets);

            assertThatThrownBy(() -> SPARK.read()
                            .format("headrace")
                            .option("controller", server.controller())
                            .option("trust", server.said("trust"))
                            .option("subscribe", "s/a")
                            .load()
                            .count())
                    .hasStackTraceContaining("RejectedException");
            assertThat(logged.text()).contains("s/a", "s/b").doesNotContain(secrets);
            assertThat(server.logged()).doesNotContain(secrets);
        }
    }

    /** The TLS classes are relocated in the shaded jar, so it needs a separate test. */
    @Test
    @EnabledIfSystemProperty(named = "headrace.faults", matches = "on")
    void theFinalJarEncryptsAndLogsIn(@TempDir Path folder) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(folder, "--security", "on");
                HeadraceClient client = server.connectAsAdministrator()) {
            StreamName source = StreamName.of("s/source");
            StreamName target = StreamName.of("s/target");
            createStream(server, source.toString());
            createStream(server, target.toString());
            client.writer(source, Serializers.utf8())
                    .write("0:0")
                    .ignoreElement()
                    .blockingAwait();
            List<String> settings = new ArrayList<>(List.of("spark.master=local[2]"));
            List.of("user", "passwordFile", "trust")
                    .forEach(name -> settings.add(CopyJob.OPTION + name + "=" + server.said(name)));
            Process driver = CopyJob.start(folder, settings, server.controller(), source, target, "all");
            try {
                assertThat(driver.waitFor(CopyJob.MINUTES, TimeUnit.MINUTES)).isTrue();
                assertThat(driver.exitValue()).as(CopyJob.log(folder)).isZero();
            } finally {
                ProcessTree.kill(driver);
            }
            assertThat(client.reader(target, Serializers.utf8())
                            .events()
                            .blockingFirst()
                            .value())
                    .isEqualTo("0:0");
        }
    }

    private static void writeAndRead(Map<String, String> access, String stream, Path checkpoint, String[] secrets)
            throws Exception {
        Dataset<Row> values = SPARK.range(10).selectExpr("CAST(id AS STRING) AS value");
        values.write()
                .format("headrace")
                .options(access)
                .option("stream", stream)
                .mode("append")
                .save();
        Dataset<Row> read = SPARK.read()
                .format("headrace")
                .options(access)
                .option("subscribe", stream)
                .load();
        assertThat(read.count()).isEqualTo(10);
        assertThat(read.queryExecution().toString()).doesNotContain(secrets);

        StreamingQuery query = SPARK.readStream()
                .format("headrace")
                .options(access)
                .option("subscribe", stream)
                .option("startingOffsets", "earliest")
                .load()
                .selectExpr("value")
                .writeStream()
                .format("headrace")
                .options(access)
                .option("stream", stream)
                .option("checkpointLocation", checkpoint.toString())
                .trigger(Trigger.AvailableNow())
                .start();
        assertThat(query.awaitTermination(TimeUnit.MINUTES.toMillis(1))).isTrue();
        assertThat(read.count()).isEqualTo(20);
        assertThat(Secrets.contents(checkpoint)).contains(stream).doesNotContain(secrets);
    }

    private static void createStream(HeadraceServer server, String stream) throws IOException {
        try (HeadraceClient client = server.connectAsAdministrator()) {
            client.administration()
                    .createScope("s")
                    .ignoreElement()
                    .andThen(client.administration().createStream(StreamName.of(stream), StreamConfiguration.fixed(1)))
                    .ignoreElement()
                    .blockingAwait();
        }
    }
}
