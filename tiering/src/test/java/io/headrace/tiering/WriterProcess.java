/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A writer in a separate process, for crash tests. It appends {@link SeededBytes} data with seed 0 to a chunk and prints the
 * acknowledged length after each block.
 */
final class WriterProcess implements AutoCloseable {
    private final Process process;
    private final BufferedReader output;

    private WriterProcess(Process process) {
        this.process = process;
        this.output = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    }

    static WriterProcess start(URI address, String chunk, int blockBytes, Map<String, String> properties)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-Djava.net.preferIPv4Stack=true",
                "-Dlogback.configurationFile=" + System.getProperty("logback.configurationFile")));
        properties.forEach((name, value) -> command.add("-D" + name + "=" + value));
        command.addAll(List.of(
                "-cp",
                System.getProperty("java.class.path"),
                WriterProcess.class.getName(),
                address.toString(),
                chunk,
                Integer.toString(blockBytes)));
        return new WriterProcess(new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start());
    }

    /** Waits until at least the given number of bytes has been acknowledged. */
    void awaitAcknowledged(long bytes) throws IOException {
        long acknowledged = 0;
        while (acknowledged < bytes) {
            String line = output.readLine();
            if (line == null) {
                throw new AssertionError("writer process exited after " + acknowledged + " bytes");
            }
            acknowledged = Long.parseLong(line);
        }
    }

    /** Kills the process with SIGKILL and returns a lower bound on the acknowledged length. */
    long kill() throws IOException {
        // Use the handle, because Process.destroyForcibly would also close the output stream.
        process.toHandle().destroyForcibly();
        process.onExit().join();
        long acknowledged = 0;
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            acknowledged = Long.parseLong(line);
        }
        return acknowledged;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    public static void main(String[] arguments) {
        int blockBytes = Integer.parseInt(arguments[2]);
        try (TestLoop loop = new TestLoop();
                ChunkStorage storage =
                        ChunkStorages.open(URI.create(arguments[0]), TestChunkClient.LONG_TIMEOUT_OPTIONS)) {
            TestChunkClient.Writer writer = new TestChunkClient(storage, loop).create(arguments[1]);
            long length = 0;
            while (true) {
                length = writer.write(length, SeededBytes.of(0, length, blockBytes));
                System.out.println(length);
                System.out.flush();
            }
        }
    }
}
