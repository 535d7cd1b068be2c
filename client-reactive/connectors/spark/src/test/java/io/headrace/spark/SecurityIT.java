/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.connector.ConnectorLogCapture;
import io.headrace.connector.HeadraceServer;
import io.headrace.connector.SecretScanner;
import io.headrace.testkit.oidc.OpenIdProvider;
import io.headrace.testkit.process.ProcessTree;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SecurityIT extends SparkTest {

    @Test
    void authenticatesOverTlsWithoutLeakingSecrets(@TempDir Path directory) throws Exception {
        try (OpenIdProvider provider = new OpenIdProvider("key");
                HeadraceServer server = HeadraceServer.startSecured(provider, directory);
                ConnectorLogCapture logged = new ConnectorLogCapture()) {
            String password = Files.readAllLines(Path.of(server.readyField("passwordFile")))
                    .get(0);
            String token = provider.token("job", HeadraceServer.ROLE);
            String[] secrets = SecretScanner.searchTerms(server.readyField("user"), password, token);
            Map<String, String> passwordOptions = Map.of(
                    "controller", server.controller(),
                    "user", server.readyField("user"),
                    "passwordFile", server.readyField("passwordFile"),
                    "trust", server.readyField("trust"));
            Map<String, String> tokenOptions = Map.of(
                    "controller", server.controller(),
                    "tokenFile",
                            Files.writeString(directory.resolve("token"), token + "\n")
                                    .toString(),
                    "trust", server.readyField("trust"));
            createStream(server, "s/a");
            writeAndRead(passwordOptions, "s/a", directory.resolve("user-checkpoint"), secrets);
            createStream(server, "s/b");
            writeAndRead(tokenOptions, "s/b", directory.resolve("token-checkpoint"), secrets);

            assertThatThrownBy(() -> SPARK.read()
                            .format("headrace")
                            .option("controller", server.controller())
                            .option("trust", server.readyField("trust"))
                            .option("subscribe", "s/a")
                            .load()
                            .count())
                    .hasStackTraceContaining("RejectedException");
            assertThat(logged.text()).contains("s/a", "s/b").doesNotContain(secrets);
            assertThat(server.readLog()).doesNotContain(secrets);
        }
    }

    /** The TLS classes are relocated in the shaded jar, so it needs a separate test. */
    @Test
    @Tag("soak")
    void authenticatesOverTlsWithShadedJar(@TempDir Path directory) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(directory, "--security", "on");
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
                    .forEach(name -> settings.add(CopyJob.OPTION_PREFIX + name + "=" + server.readyField(name)));
            Process driver = CopyJob.start(directory, settings, server.controller(), source, target, "all");
            try {
                assertThat(driver.waitFor(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
                assertThat(driver.exitValue()).as(CopyJob.readLog(directory)).isZero();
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

    private static void writeAndRead(Map<String, String> options, String stream, Path checkpoint, String[] secrets)
            throws Exception {
        Dataset<Row> values = SPARK.range(10).selectExpr("CAST(id AS STRING) AS value");
        values.write()
                .format("headrace")
                .options(options)
                .option("stream", stream)
                .mode("append")
                .save();
        Dataset<Row> read = SPARK.read()
                .format("headrace")
                .options(options)
                .option("subscribe", stream)
                .load();
        assertThat(read.count()).isEqualTo(10);
        assertThat(read.queryExecution().toString()).doesNotContain(secrets);

        StreamingQuery query = SPARK.readStream()
                .format("headrace")
                .options(options)
                .option("subscribe", stream)
                .option("startingOffsets", "earliest")
                .load()
                .selectExpr("value")
                .writeStream()
                .format("headrace")
                .options(options)
                .option("stream", stream)
                .option("checkpointLocation", checkpoint.toString())
                .trigger(Trigger.AvailableNow())
                .start();
        assertThat(query.awaitTermination(TimeUnit.MINUTES.toMillis(1))).isTrue();
        assertThat(read.count()).isEqualTo(20);
        assertThat(SecretScanner.readAllFiles(checkpoint)).contains(stream).doesNotContain(secrets);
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
