/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.pravega.client.ClientConfig;
import io.pravega.client.EventStreamClientFactory;
import io.pravega.client.admin.ReaderGroupManager;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.impl.UTF8StringSerializer;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes a file's {@code key:number} lines to a stream, then reads the same number of events from each of the other
 * streams into a file named after the stream. Arguments: controller, scope, file, stream to write, streams to read.
 */
final class StreamExchangeProgram {
    private StreamExchangeProgram() {}

    public static void main(String[] arguments) throws Exception {
        // Halt on failure: the client's threads would keep the process alive, and closing the client can hang.
        Thread.currentThread().setUncaughtExceptionHandler((thread, cause) -> {
            thread.getThreadGroup().uncaughtException(thread, cause);
            Runtime.getRuntime().halt(1);
        });
        ClientConfig config =
                ClientConfig.builder().controllerURI(URI.create(arguments[0])).build();
        String scope = arguments[1];
        List<String> events = Files.readAllLines(Path.of(arguments[2]));
        EventStreamClientFactory factory = EventStreamClientFactory.withScope(scope, config);
        EventStreamWriter<String> writer = factory.createEventWriter(
                arguments[3],
                new UTF8StringSerializer(),
                EventWriterConfig.builder().build());
        for (String event : events) {
            var unused = writer.writeEvent(event.substring(0, event.indexOf(':')), event);
        }
        writer.flush();
        ReaderGroupManager groups = ReaderGroupManager.withScope(scope, config);
        for (String stream : List.of(arguments).subList(4, arguments.length)) {
            String group = "of-" + stream;
            groups.createReaderGroup(
                    group,
                    ReaderGroupConfig.builder().stream(scope + "/" + stream)
                            .disableAutomaticCheckpoints()
                            .build());
            EventStreamReader<String> reader = factory.createReader(
                    "only",
                    group,
                    new UTF8StringSerializer(),
                    ReaderConfig.builder().build());
            List<String> read = new ArrayList<>();
            while (read.size() < events.size()) {
                String event = reader.readNextEvent(1000).getEvent();
                if (event != null) {
                    read.add(event);
                }
            }
            Files.write(Path.of(stream), read);
        }
        Runtime.getRuntime().halt(0);
    }
}
