/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.server.TestServer;
import io.headrace.testkit.process.ServerProcess;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("long")
final class BenchIT {

    @Test
    void deletesTemporaryStreamWhenTerminated(@TempDir Path directory) throws Exception {
        try (TestServer server = TestServer.in(directory.resolve("data"));
                HeadraceClient client = HeadraceClient.connect(server.controller());
                ServerProcess bench = ServerProcess.start(
                        directory,
                        "bench",
                        "write",
                        "--seconds",
                        "600",
                        "--rate",
                        "100",
                        "--controller",
                        server.controller().getAuthority())) {
            StreamName stream = awaitStream(client, bench);
            assertThat(client.reader(stream, Serializers.bytes()).events().blockingFirst())
                    .isNotNull();
            bench.terminate();
            bench.awaitExit();
            assertThat(client.administration().scopeExists("bench").blockingGet())
                    .as(bench.toString())
                    .isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource
    void doesNotRepeatEvents(BenchOptions.Payload payload) {
        BenchOptions options = new BenchOptions();
        options.payload = payload;
        assertThat(Stream.generate(options.events())
                        .limit(10_000)
                        .map(ByteBuffer::wrap)
                        .distinct()
                        .count())
                .isEqualTo(10_000);
    }

    private static StreamName awaitStream(HeadraceClient client, ServerProcess bench) throws Exception {
        while (true) {
            assertThat(bench.isAlive()).as(bench.toString()).isTrue();
            TimeUnit.MILLISECONDS.sleep(20);
            if (client.administration().scopeExists("bench").blockingGet()) {
                StreamName found = client.administration()
                        .streams("bench")
                        .filter(stream -> stream.name().startsWith("bench"))
                        .firstElement()
                        .blockingGet();
                if (found != null) {
                    return found;
                }
            }
        }
    }
}
