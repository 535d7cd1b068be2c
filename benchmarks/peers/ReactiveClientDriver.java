/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.client.StreamFormat;
import io.headrace.benchmarks.BenchmarkDriver;
import io.headrace.benchmarks.BenchmarkRunner;
import io.headrace.client.Administration;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializer;
import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.RetentionPolicy;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.WriterOptions;
import io.reactivex.rxjava3.disposables.CompositeDisposable;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Benchmark driver for the reactive client, run on the packaged server's class path. See {@link BenchmarkRunner} for the
 * arguments.
 */
public final class ReactiveClientDriver implements BenchmarkDriver {
    private static final long BYTES_IN_FLIGHT = 128 << 20;

    /** Outlasts a power failure. */
    private static final Duration DEADLINE = Duration.ofMinutes(5);

    /** Pass-through serializer that avoids a copy on write. */
    private static final Serializer<byte[]> BYTES = new Serializer<>() {
        @Override
        public byte[] serialize(byte[] event) {
            return event;
        }

        @Override
        public byte[] deserialize(ByteBuffer bytes) {
            byte[] event = new byte[bytes.remaining()];
            bytes.get(event);
            return event;
        }
    };

    private final HeadraceClient client;
    private final CompositeDisposable reading = new CompositeDisposable();
    private StreamName stream;

    private ReactiveClientDriver(HeadraceClient client) {
        this.client = client;
    }

    public static void main(String[] arguments) throws IOException {
        HeadraceClient client = connect(arguments[1]);
        ReactiveClientDriver driver = new ReactiveClientDriver(client);
        client.administration().createScope(SCOPE).blockingGet();
        BenchmarkRunner.of(driver, arguments).runAndExit();
    }

    /** Connects with the same security settings as the Pravega client driver. */
    private static HeadraceClient connect(String controllers) throws IOException {
        String security = System.getProperty("security");
        if (security == null) {
            return HeadraceClient.connect(options("tcp://", controllers));
        }
        String password = Files.readString(Path.of(security, "admin-password")).strip();
        return HeadraceClient.connect(options("tls://", controllers)
                .withTrust(Path.of(security, "authority.pem"))
                .withCredentials(Credentials.password("admin", password)));
    }

    private static ClientOptions options(String scheme, String controllers) {
        return ClientOptions.of(Arrays.stream(controllers.split(","))
                .map(controller -> URI.create(scheme + controller))
                .toArray(URI[]::new));
    }

    @Override
    public void open(String name, int segments) {
        reading.clear();
        stream = new StreamName(SCOPE, name);
        Administration administration = client.administration();
        administration.createStream(stream, StreamConfiguration.fixed(segments).withFormat(StreamFormat.VALUES)).blockingGet();
    }

    @Override
    public void openBounded(String name, int segments, long bytes) {
        reading.clear();
        stream = new StreamName(SCOPE, name);
        StreamConfiguration configuration =
                StreamConfiguration.fixed(segments).withFormat(StreamFormat.VALUES).withRetention(new RetentionPolicy.BySize(bytes));
        client.administration().createStream(stream, configuration).blockingGet();
    }

    @Override
    public BenchmarkDriver fork() {
        return new ReactiveClientDriver(client);
    }

    @Override
    public void stopReading() {
        reading.clear();
    }

    @Override
    public void delete() {
        reading.clear();
        Administration administration = client.administration();
        administration.sealStream(stream).blockingAwait();
        administration.deleteStream(stream).blockingGet();
    }

    @Override
    public Writer writer() {
        EventWriter<byte[]> writer = client.writer(
                stream, BYTES, WriterOptions.defaults().withMaxBytesInFlight(BYTES_IN_FLIGHT).withDeadline(DEADLINE));
        return (key, event, acknowledged) ->
                writer.write(key, event).subscribe(durable -> acknowledged.run(), BenchmarkDriver::fail);
    }

    @Override
    public void read(Consumer<byte[]> events) {
        reading.add(client.reader(stream, BYTES)
                .events()
                .subscribe(event -> events.accept(event.value()), BenchmarkDriver::fail));
    }
}
