/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import io.pravega.client.ClientConfig;
import io.pravega.client.EventStreamClientFactory;
import io.pravega.client.KeyValueTableFactory;
import io.pravega.client.admin.ReaderGroupManager;
import io.pravega.client.connection.impl.ConnectionPool;
import io.pravega.client.connection.impl.ConnectionPoolImpl;
import io.pravega.client.connection.impl.SocketConnectionFactoryImpl;
import io.pravega.client.control.impl.Controller;
import io.pravega.client.control.impl.ControllerImpl;
import io.pravega.client.control.impl.ControllerImplConfig;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.RetentionPolicy;
import io.pravega.client.stream.ScalingPolicy;
import io.pravega.client.stream.StreamConfiguration;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import io.pravega.client.stream.impl.ByteArraySerializer;
import io.pravega.client.tables.KeyValueTable;
import io.pravega.client.tables.KeyValueTableClientConfiguration;
import io.pravega.client.tables.KeyValueTableConfiguration;
import io.pravega.shared.security.auth.Credentials;
import io.pravega.shared.security.auth.DefaultCredentials;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Connects the Pravega client to one server and creates a dedicated scope for the run. */
final class BenchmarkClient {
    static final long TIMEOUT_SECONDS = 60;

    final String scope = BenchmarkDriver.SCOPE;
    final Controller controller;
    final ConnectionPool connections;
    private final ScheduledExecutorService executor = Executors.newScheduledThreadPool(2);
    private final ClientConfig config;
    private final EventStreamClientFactory streams;
    private final KeyValueTableFactory tables;

    BenchmarkClient(String controllerAddress) throws Exception {
        config = config(controllerAddress);
        controller = controller(config, executor);
        connections = new ConnectionPoolImpl(config, new SocketConnectionFactoryImpl(config));
        streams = connect();
        tables = KeyValueTableFactory.withScope(scope, config);
        controller.createScope(scope).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /**
     * Creates the client configuration. With {@code -Dsecurity=DIR}, uses the admin password and CA certificate that a
     * secured server wrote to that directory.
     */
    private static ClientConfig config(String controllerAddress) throws IOException {
        String security = System.getProperty("security");
        if (security == null) {
            return ClientConfig.builder()
                    .controllerURI(URI.create("tcp://" + controllerAddress))
                    .build();
        }
        String password = Files.readString(Path.of(security, "admin-password")).strip();
        return tlsConfig(controllerAddress, security, new DefaultCredentials(password, "admin"));
    }

    private static ClientConfig tlsConfig(String controllerAddress, String security, Credentials credentials) {
        return ClientConfig.builder()
                .controllerURI(URI.create("tls://" + controllerAddress))
                .trustStore(security + "/authority.pem")
                .credentials(credentials)
                .build();
    }

    private static Controller controller(ClientConfig config, ScheduledExecutorService executor) {
        return new ControllerImpl(
                ControllerImplConfig.builder().clientConfig(config).build(), executor);
    }

    /** Opens a controller connection that sends a different wrong password with each call. The caller must close it. */
    Controller connectWithWrongPasswords() {
        String address = config.getControllerURI().getAuthority();
        return controller(tlsConfig(address, System.getProperty("security"), new WrongCredentials()), executor);
    }

    private static final class WrongCredentials implements Credentials {
        private static final long serialVersionUID = 1;

        private final AtomicLong guesses = new AtomicLong();

        @Override
        public String getAuthenticationType() {
            return "Basic";
        }

        @Override
        public String getAuthenticationToken() {
            String guess = "admin:" + guesses.incrementAndGet();
            return Base64.getEncoder().encodeToString(guess.getBytes(StandardCharsets.UTF_8));
        }
    }

    void createStream(String stream, int segments) throws Exception {
        controller.createStream(scope, stream, fixed(segments)).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Creates a stream that retains {@code bytes} bytes. */
    void createBounded(String stream, int segments, long bytes) throws Exception {
        StreamConfiguration configuration = StreamConfiguration.builder()
                .scalingPolicy(ScalingPolicy.fixed(segments))
                .retentionPolicy(RetentionPolicy.bySizeBytes(bytes))
                .build();
        controller.createStream(scope, stream, configuration).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    void deleteStream(String stream) throws Exception {
        controller.sealStream(scope, stream).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        controller.deleteStream(scope, stream).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    static StreamConfiguration fixed(int segments) {
        return StreamConfiguration.builder()
                .scalingPolicy(ScalingPolicy.fixed(segments))
                .build();
    }

    /** Creates and opens a single-partition key-value table. */
    KeyValueTable createTable(String table, int keyBytes) throws Exception {
        KeyValueTableConfiguration configuration = KeyValueTableConfiguration.builder()
                .partitionCount(1)
                .primaryKeyLength(keyBytes)
                .secondaryKeyLength(0)
                .build();
        controller.createKeyValueTable(scope, table, configuration).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return tables.forKeyValueTable(
                table, KeyValueTableClientConfiguration.builder().build());
    }

    /**
     * Creates a writer.
     *
     * @param pooled whether segment writers share a connection pool instead of using one connection and thread each
     */
    EventStreamWriter<byte[]> writer(String stream, boolean pooled) {
        return streams.createEventWriter(
                stream,
                new ByteArraySerializer(),
                EventWriterConfig.builder().enableConnectionPooling(pooled).build());
    }

    /** Creates a reader group at the head of the stream and returns its only reader. */
    EventStreamReader<byte[]> reader(String stream) {
        String group = groupOf(stream);
        try (ReaderGroupManager groups = ReaderGroupManager.withScope(scope, config)) {
            groups.createReaderGroup(
                    group,
                    ReaderGroupConfig.builder().stream(scope + "/" + stream).build());
        }
        return streams.createReader(
                "reader",
                group,
                new ByteArraySerializer(),
                ReaderConfig.builder().build());
    }

    /** Deletes the group that {@link #reader} created, which the server would otherwise keep monitoring. */
    void deleteReaderGroup(String stream) {
        try (ReaderGroupManager groups = ReaderGroupManager.withScope(scope, config)) {
            groups.deleteReaderGroup(groupOf(stream));
        }
    }

    private static String groupOf(String stream) {
        return "readers-of-" + stream;
    }

    /** Creates a factory for the same server and scope with separate connections. The caller must close it. */
    EventStreamClientFactory connect() {
        return EventStreamClientFactory.withScope(scope, config);
    }

    /**
     * Creates a transactional writer with connection pooling. By default the client opens a connection per transaction
     * and retains 1 MB per connection for 20 seconds, so about 50 transactions per second exhaust its heap.
     */
    static TransactionalEventStreamWriter<byte[]> transactionalWriter(
            EventStreamClientFactory connections, String stream) {
        return connections.createTransactionalEventWriter(
                stream,
                new ByteArraySerializer(),
                EventWriterConfig.builder().enableConnectionPooling(true).build());
    }
}
