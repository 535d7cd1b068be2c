/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamName;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/** Adapts a client that runs in a separate process, and takes its commands line by line. */
final class ProcessEventClient implements EventClient {
    private static final String EVENT = "event ";
    private static final String END = "end ";
    private static final String JAVASCRIPT_BUNDLE = "/io/headrace/verticles/gateway/client/client.js";

    private final String name;
    private final LineProcess process;

    private ProcessEventClient(String name, LineProcess process) {
        this.name = name;
        this.process = process;
    }

    /**
     * Starts the Pravega client, whose dependencies conflict with the server's.
     *
     * @param classPath the test classpath of the {@code compatibility} module
     */
    static EventClient pravega(ObservedCluster cluster, String classPath) throws IOException {
        return new ProcessEventClient(
                "pravega",
                new LineProcess(
                        cluster.directory().resolve("pravega-client.log"),
                        classPath,
                        "-XX:ActiveProcessorCount=8",
                        "-Djdk.net.hosts.file=" + System.getProperty("jdk.net.hosts.file"),
                        "io.headrace.compatibility.ClientDriver",
                        cluster.controllers().stream()
                                .map(URI::getAuthority)
                                .collect(Collectors.joining(",", "tcp://", ""))));
    }

    /** Starts the JavaScript client that gateways serve, with its default options. Requires Node.js. */
    static EventClient javaScript(ObservedCluster cluster) throws IOException {
        List<String> command = new ArrayList<>(List.of("env"));
        cluster.authority().ifPresent(file -> command.add("NODE_EXTRA_CA_CERTS=" + file));
        command.addAll(List.of(
                "node",
                extract("/event-client.mjs", cluster.directory()),
                extract(JAVASCRIPT_BUNDLE, cluster.directory()),
                System.getProperty("jdk.net.hosts.file")));
        String scheme = cluster.authority().isPresent() ? "https://" : "http://";
        cluster.gateways().forEach(gateway -> command.add(scheme + gateway.getAuthority()));
        return new ProcessEventClient(
                "javascript", new LineProcess(cluster.directory().resolve("javascript-client.log"), command));
    }

    private static String extract(String resource, Path directory) throws IOException {
        Path file = directory.resolve(Path.of(resource).getFileName());
        try (InputStream content = Objects.requireNonNull(ProcessEventClient.class.getResourceAsStream(resource))) {
            Files.copy(content, file);
        }
        return file.toString();
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public synchronized void write(StreamName stream, String key, String event) throws Exception {
        assertThat(process.call("write " + stream + " " + key + " " + event)).isEqualTo(END);
    }

    @Override
    public synchronized ReadResult read(StreamName stream, int count) throws Exception {
        List<String> events = new ArrayList<>();
        String line = process.call("read " + stream + " " + count);
        while (line.startsWith(EVENT)) {
            events.add(line.substring(EVENT.length()));
            line = process.nextLine();
        }
        return new ReadResult(events, line.substring(END.length()));
    }

    @Override
    public void close() {
        process.close();
    }
}
