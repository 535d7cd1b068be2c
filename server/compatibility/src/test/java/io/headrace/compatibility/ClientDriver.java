/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;

import io.pravega.client.ClientConfig;
import io.pravega.client.EventStreamClientFactory;
import io.pravega.client.admin.ReaderGroupManager;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.Stream;
import io.pravega.client.stream.impl.UTF8StringSerializer;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Runs the Pravega client for the fault suite in the {@code server} module. Reads commands from standard input:
 *
 * <pre>
 * write SCOPE/STREAM KEY EVENT
 * read SCOPE/STREAM COUNT         prints "event EVENT" for each event
 * </pre>
 *
 * <p>Each response ends with a line "end ", followed by the error if there was one.
 */
final class ClientDriver {
    private static final int RETRIES = 600;
    private static final int BACKOFF_MILLIS = 1_000;

    private final ClientConfig config;
    private final PrintStream responses;
    private final Map<String, EventStreamClientFactory> factories = new HashMap<>();
    private final Map<Stream, EventStreamWriter<String>> writers = new HashMap<>();

    private ClientDriver(URI controllers, PrintStream responses) {
        this.config = ClientConfig.builder().controllerURI(controllers).build();
        this.responses = responses;
    }

    /** Takes the controller URI as its only argument. */
    public static void main(String[] arguments) {
        PrintStream responses = System.out;
        System.setOut(System.err);
        ClientDriver driver = new ClientDriver(URI.create(arguments[0]), responses);
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                .lines()
                .forEach(driver::execute);
        System.exit(0);
    }

    private void execute(String command) {
        String[] words = command.split(" ", -1);
        StringBuilder error = new StringBuilder();
        try {
            Stream stream = Stream.of(words[1]);
            if (words[0].equals("write")) {
                writers.computeIfAbsent(stream, this::newWriter)
                        .writeEvent(words[2], words[3])
                        .join();
            } else {
                read(stream, Integer.parseInt(words[2]));
            }
        } catch (Exception e) {
            // The client also throws checked exceptions that it does not declare.
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                error.append(cause.toString().replace('\n', ' ')).append("; ");
            }
        }
        responses.println("end " + error);
    }

    private EventStreamClientFactory factory(Stream stream) {
        return factories.computeIfAbsent(stream.getScope(), scope -> EventStreamClientFactory.withScope(scope, config));
    }

    private EventStreamWriter<String> newWriter(Stream stream) {
        EventWriterConfig writerConfig = EventWriterConfig.builder()
                .retryAttempts(RETRIES)
                .maxBackoffMillis(BACKOFF_MILLIS)
                .build();
        return factory(stream).createEventWriter(stream.getStreamName(), new UTF8StringSerializer(), writerConfig);
    }

    private void read(Stream stream, int count) {
        String group = "group-" + UUID.randomUUID();
        try (ReaderGroupManager groups = ReaderGroupManager.withScope(stream.getScope(), config)) {
            groups.createReaderGroup(
                    group,
                    ReaderGroupConfig.builder().stream(stream)
                            .disableAutomaticCheckpoints()
                            .build());
        }
        try (EventStreamReader<String> reader = factory(stream)
                .createReader(
                        "reader",
                        group,
                        new UTF8StringSerializer(),
                        ReaderConfig.builder().build())) {
            for (int i = 0; i < count; i++) {
                responses.println("event "
                        + Objects.requireNonNull(
                                reader.readNextEvent(HANG_MILLIS).getEvent(), "no event arrived"));
            }
        }
    }
}
