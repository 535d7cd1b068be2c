/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.headrace.testkit.process.ClientProgram;
import io.pravega.client.ClientConfig;
import io.pravega.client.EventStreamClientFactory;
import io.pravega.client.admin.ReaderGroupManager;
import io.pravega.client.stream.EventRead;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.Stream;
import io.pravega.client.stream.StreamCut;
import io.pravega.client.stream.TruncatedDataException;
import io.pravega.client.stream.impl.ClientFactoryImpl;
import io.pravega.client.stream.impl.UTF8StringSerializer;
import io.pravega.shared.security.auth.Credentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The Pravega client of the month test. Arguments: controller, scope, token file. */
final class PravegaMonthProgram implements ClientProgram {
    /** Longer than the wait for a checkpoint, which a reader needs before it moves to a segment's successors. */
    private static final long CLOCK_STEP_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long MIN_TIMEOUT_MILLIS = 20;
    private static final long MAX_TIMEOUT_MILLIS = 2_000;

    private final ClientFactoryImpl factory;
    private final ReaderGroupManager groups;
    private final AtomicLong readerClock = new AtomicLong();
    private final Map<String, RecoveringWriter> writers = new HashMap<>();
    private final Map<String, EventStreamReader<String>> readers = new HashMap<>();
    private long timeoutMillis = MIN_TIMEOUT_MILLIS;

    private record AccessToken(String file) implements Credentials {
        @Override
        public String getAuthenticationType() {
            return "Bearer";
        }

        @Override
        public String getAuthenticationToken() {
            try {
                return Files.readString(Path.of(file));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private PravegaMonthProgram(URI controller, String scope, String tokenFile) {
        ClientConfig config = ClientConfig.builder()
                .controllerURI(controller)
                .credentials(new AccessToken(tokenFile))
                .build();
        factory = (ClientFactoryImpl) EventStreamClientFactory.withScope(scope, config);
        groups = ReaderGroupManager.withScope(scope, config);
    }

    public static void main(String[] arguments) {
        new PravegaMonthProgram(URI.create(arguments[0]), arguments[1], arguments[2]).serve();
    }

    @Override
    public void write(String stream, List<String> events) {
        writers.computeIfAbsent(stream, name -> new RecoveringWriter(factory, Stream.of(name)))
                .write(events);
    }

    @Override
    public void seek(String stream, String cut) {
        groups.createReaderGroup(
                groupOf(stream),
                ReaderGroupConfig.builder().stream(stream, StreamCut.from(cut)).build());
    }

    @Override
    public void resume(String stream) {
        readers.put(
                stream,
                factory.createReader(
                        "reader",
                        groupOf(stream),
                        new UTF8StringSerializer(),
                        ReaderConfig.builder().build(),
                        readerClock::get,
                        System::currentTimeMillis));
    }

    @Override
    public List<String> poll(String stream) {
        List<String> events = new ArrayList<>();
        EventStreamReader<String> reader = readers.get(stream);
        try {
            EventRead<String> read;
            do {
                read = reader.readNextEvent(timeoutMillis);
                timeoutMillis = MIN_TIMEOUT_MILLIS;
                if (read.getEvent() != null) {
                    events.add(read.getEvent());
                }
            } while (read.getEvent() != null || read.isCheckpoint());
            readerClock.addAndGet(CLOCK_STEP_NANOS);
        } catch (TruncatedDataException e) {
            events.add(DATA_LOSS);
            // The reader skips the deleted events only if it can look up the segment within the timeout of the read.
            timeoutMillis = Math.min(2 * timeoutMillis, MAX_TIMEOUT_MILLIS);
        }
        return events;
    }

    @Override
    public void pause(String stream) {
        readers.remove(stream).close();
    }

    private static String groupOf(String stream) {
        return "pravega-" + Stream.of(stream).getStreamName();
    }
}
