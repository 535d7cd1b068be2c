/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import io.headrace.flink.HeadraceSink;
import io.reactivex.rxjava3.disposables.Disposable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.commons.io.FileUtils;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.testframe.TestResource;
import org.apache.flink.connector.testframe.environment.MiniClusterTestEnvironment;
import org.apache.flink.connector.testframe.external.ExternalContextFactory;
import org.apache.flink.connector.testframe.external.ExternalSystemDataReader;
import org.apache.flink.connector.testframe.external.sink.DataStreamSinkV2ExternalContext;
import org.apache.flink.connector.testframe.external.sink.TestingSinkSettings;
import org.apache.flink.connector.testframe.junit.annotations.TestContext;
import org.apache.flink.connector.testframe.junit.annotations.TestEnv;
import org.apache.flink.connector.testframe.junit.annotations.TestExternalSystem;
import org.apache.flink.connector.testframe.junit.annotations.TestSemantics;
import org.apache.flink.connector.testframe.testsuites.SinkTestSuiteBase;
import org.apache.flink.core.execution.CheckpointingMode;

/** Runs Flink's sink test suite. */
abstract class SinkSuite extends SinkTestSuiteBase<String> {
    @TestEnv
    final MiniClusterTestEnvironment flink = new MiniClusterTestEnvironment();

    @TestExternalSystem
    final Server server = new Server();

    @TestSemantics
    final CheckpointingMode[] semantics;

    @TestContext
    final ExternalContextFactory<StreamContext> streams;

    SinkSuite(CheckpointingMode semantic, DeliveryGuarantee guarantee) {
        this.semantics = new CheckpointingMode[] {semantic};
        this.streams = test -> new StreamContext(server, guarantee);
    }

    static final class Server implements TestResource {
        private final Path directory;
        private final HeadraceServer process;
        private final HeadraceClient client;

        Server() {
            try {
                directory = Files.createTempDirectory("headrace");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            process = HeadraceServer.start(directory);
            client = HeadraceClient.connect(URI.create(process.controller()));
            var unused = client.administration().createScope("suite").blockingGet();
        }

        @Override
        public void startUp() {}

        @Override
        public void tearDown() throws IOException {
            client.close();
            process.close();
            FileUtils.deleteDirectory(directory.toFile());
        }
    }

    /** Creates one stream per test case. */
    private static final class StreamContext implements DataStreamSinkV2ExternalContext<String> {
        private final Server server;
        private final DeliveryGuarantee guarantee;
        private final StreamName stream =
                new StreamName("suite", UUID.randomUUID().toString());

        StreamContext(Server server, DeliveryGuarantee guarantee) {
            this.server = server;
            this.guarantee = guarantee;
            var unused = server.client
                    .administration()
                    .createStream(stream, StreamConfiguration.fixed(3).withFormat(StreamFormat.VALUES))
                    .blockingGet();
        }

        @Override
        public Sink<String> createSink(TestingSinkSettings settings) {
            return HeadraceSink.<String>builder().controller(server.process.controller()).stream(stream.toString())
                    .serializer(new SimpleStringSchema())
                    .routingKey(event -> event)
                    .deliveryGuarantee(guarantee)
                    .build();
        }

        @Override
        public ExternalSystemDataReader<String> createSinkDataReader(TestingSinkSettings settings) {
            return new Reader(server.client, stream);
        }

        @Override
        public List<String> generateTestData(TestingSinkSettings settings, long seed) {
            return IntStream.range(0, 200).mapToObj(i -> seed + "-" + i).toList();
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
        public void close() {}
    }

    private static final class Reader implements ExternalSystemDataReader<String> {
        private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
        private final Disposable subscription;

        Reader(HeadraceClient client, StreamName stream) {
            subscription = client.reader(stream, Serializers.utf8())
                    .events()
                    .subscribe(event -> events.add(event.value()), cause -> {});
        }

        @Override
        public List<String> poll(Duration timeout) {
            List<String> polled = new ArrayList<>();
            try {
                String first = events.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
                if (first != null) {
                    polled.add(first);
                    events.drainTo(polled);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            return polled;
        }

        @Override
        public void close() {
            subscription.dispose();
        }
    }
}
