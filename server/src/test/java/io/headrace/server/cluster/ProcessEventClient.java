/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamName;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Adapts the Pravega client. Its dependencies conflict with the server's, so it runs in a separate process. */
final class PravegaEventClient implements EventClient {
    private static final String EVENT = "event ";
    private static final String END = "end ";

    private final LineProcess process;

    /** @param classPath the test classpath of the {@code compatibility} module */
    PravegaEventClient(ObservedCluster cluster, String classPath) throws IOException {
        process = new LineProcess(
                cluster.directory().resolve("pravega-client.log"),
                classPath,
                "-XX:ActiveProcessorCount=8",
                "-Djdk.net.hosts.file=" + System.getProperty("jdk.net.hosts.file"),
                "io.headrace.compatibility.ClientDriver",
                cluster.controllers().stream().map(URI::getAuthority).collect(Collectors.joining(",", "tcp://", "")));
    }

    @Override
    public String name() {
        return "pravega";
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
