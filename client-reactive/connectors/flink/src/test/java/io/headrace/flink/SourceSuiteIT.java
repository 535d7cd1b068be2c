/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import io.reactivex.rxjava3.core.Flowable;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.connector.source.Source;
import org.apache.flink.connector.testframe.TestResource;
import org.apache.flink.connector.testframe.environment.MiniClusterTestEnvironment;
import org.apache.flink.connector.testframe.external.ExternalContextFactory;
import org.apache.flink.connector.testframe.external.ExternalSystemSplitDataWriter;
import org.apache.flink.connector.testframe.external.source.DataStreamSourceExternalContext;
import org.apache.flink.connector.testframe.external.source.TestingSourceSettings;
import org.apache.flink.connector.testframe.junit.annotations.TestContext;
import org.apache.flink.connector.testframe.junit.annotations.TestEnv;
import org.apache.flink.connector.testframe.junit.annotations.TestExternalSystem;
import org.apache.flink.connector.testframe.junit.annotations.TestSemantics;
import org.apache.flink.connector.testframe.testsuites.SourceTestSuiteBase;
import org.apache.flink.core.execution.CheckpointingMode;
import org.jspecify.annotations.Nullable;

/** Runs Flink's source test suite. Each test split is a single-segment stream. */
final class SourceSuiteIT extends SourceTestSuiteBase<String> {
    private static final int MIN_EVENTS = 200;
    private static final int MAX_EXTRA_EVENTS = 100;

    @TestSemantics
    CheckpointingMode[] semantics = {CheckpointingMode.EXACTLY_ONCE, CheckpointingMode.AT_LEAST_ONCE};

    @TestEnv
    MiniClusterTestEnvironment flink = new MiniClusterTestEnvironment();

    @TestExternalSystem
    ServerResource server = new ServerResource();

    @TestContext
    ExternalContextFactory<ScopeContext> contexts = test -> new ScopeContext(server.controller());

    /** The server shared by all test cases. */
    static final class ServerResource implements TestResource {
        private @Nullable HeadraceServer running;

        @Override
        public void startUp() throws IOException {
            running = HeadraceServer.start(Files.createTempDirectory("headrace"));
        }

        @Override
        public void tearDown() {
            if (running != null) {
                running.close();
            }
        }

        String controller() {
            if (running == null) {
                throw new IllegalStateException("server is not started");
            }
            return running.controller();
        }
    }

    /** Creates a test case's streams in a dedicated scope. */
    static final class ScopeContext implements DataStreamSourceExternalContext<String> {
        private final String controller;
        private final String name = "s" + UUID.randomUUID();
        private final HeadraceClient client;
        private int streams;

        ScopeContext(String controller) {
            this.controller = controller;
            this.client = HeadraceClient.connect(URI.create(controller));
            client.administration().createScope(name).ignoreElement().blockingAwait();
        }

        @Override
        public Source<String, ?, ?> createSource(TestingSourceSettings settings) {
            HeadraceSourceBuilder<String> builder = HeadraceSource.<String>builder()
                    .controller(controller)
                    .streamPattern(name + "/.*")
                    .discoveryInterval(Duration.ofSeconds(1))
                    .deserializer(new SimpleStringSchema());
            return settings.getBoundedness() == Boundedness.BOUNDED
                    ? builder.boundedBy(StoppingPosition.latest()).build()
                    : builder.build();
        }

        @Override
        public ExternalSystemSplitDataWriter<String> createSourceSplitDataWriter(TestingSourceSettings settings) {
            StreamName stream = new StreamName(name, "stream" + streams++);
            client.administration()
                    .createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES))
                    .ignoreElement()
                    .blockingAwait();
            return new ExternalSystemSplitDataWriter<>() {
                @Override
                public void writeRecords(List<String> records) {
                    client.writer(stream, Serializers.utf8())
                            .writeAll(Flowable.fromIterable(records), record -> "k")
                            .blockingAwait();
                }

                @Override
                public void close() {
                    // The client is closed with the scope.
                }
            };
        }

        @Override
        public List<String> generateTestData(TestingSourceSettings settings, int split, long seed) {
            int events = MIN_EVENTS + new Random(seed).nextInt(MAX_EXTRA_EVENTS);
            return IntStream.range(0, events)
                    .mapToObj(i -> split + "-" + seed + "-" + i)
                    .toList();
        }

        @Override
        public TypeInformation<String> getProducedType() {
            return Types.STRING;
        }

        @Override
        public List<URL> getConnectorJarPaths() {
            return List.of();
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
