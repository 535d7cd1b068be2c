/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import io.headrace.flink.FlinkProcessCluster;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Adds the shaded jar and the Kafka connector to a SQL session on a plain Flink cluster, using TLS and password
 * authentication.
 */
@Tag("soak")
final class AddedJarsIT {

    @Test
    void worksAlongsideKafkaConnector(@TempDir Path directory) throws Exception {
        StreamName stream = StreamName.of("shop/visits");
        try (HeadraceServer server =
                        HeadraceServer.start(Files.createDirectory(directory.resolve("server")), "--security", "on");
                HeadraceClient client = server.connectAsAdministrator();
                FlinkProcessCluster flink =
                        FlinkProcessCluster.startWithoutConnector(Files.createDirectory(directory.resolve("flink")))) {
            var unused = client.administration().createScope("shop").blockingGet();
            unused = client.administration()
                    .createStream(stream, StreamConfiguration.fixed(1))
                    .blockingGet();
            flink.submitWithoutConnector(
                    AddJarSqlSession.class,
                    "'controller' = '%s', 'stream' = '%s', 'user' = '%s', 'password-file' = '%s', 'trust' = '%s'"
                            .formatted(
                                    server.controller(),
                                    stream,
                                    server.readyField("user"),
                                    server.readyField("passwordFile"),
                                    server.readyField("trust")),
                    FlinkProcessCluster.connector().toString(),
                    kafkaConnector());
            assertThat(client.reader(stream, Serializers.utf8())
                            .until(client.administration().tail(stream).blockingGet())
                            .events()
                            .map(Event::value)
                            .toList()
                            .blockingGet())
                    .containsExactlyInAnyOrder("{\"page\":\"home\"}", "{\"page\":\"prices\"}");
        }
    }

    private static String kafkaConnector() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(jar -> jar.contains("flink-sql-connector-kafka"))
                .findFirst()
                .orElseThrow();
    }
}
