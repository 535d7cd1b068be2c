/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipFile;

/**
 * A source of events that do not repeat within a compression window. Servers compress what they store, so repeated
 * events would cost them almost no I/O.
 *
 * @param averageBytes the mean event size
 * @param events returns the next event, which must not be modified; thread-safe
 */
record Payload(double averageBytes, Supplier<byte[]> events) {
    private static final String EDITS = "wikipedia/wikiticker-2015-09-12-sampled.json.gz";

    /** Returns incompressible events of one size. */
    static Payload random(int bytes) {
        return new Payload(bytes, () -> randomBytes(bytes));
    }

    /** Returns the demo's Wikipedia edits, which repeat after 17 MB. {@code -Dserver.jar} names the file with them. */
    static Payload wikipediaEdits() throws IOException {
        try (ZipFile jar = new ZipFile(System.getProperty("server.jar"));
                InputStream data = new GZIPInputStream(jar.getInputStream(
                        Objects.requireNonNull(jar.getEntry(EDITS), jar.getName() + " lacks " + EDITS)))) {
            List<byte[]> edits = new String(data.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> line.getBytes(StandardCharsets.UTF_8))
                    .toList();
            AtomicLong next = new AtomicLong();
            return new Payload(
                    edits.stream().mapToInt(edit -> edit.length).average().orElseThrow(),
                    () -> edits.get((int) (next.getAndIncrement() % edits.size())));
        }
    }

    /** Returns new random bytes. The client shares the servers' CPUs, so this avoids the bytewise {@code nextBytes}. */
    static byte[] randomBytes(int length) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        ByteBuffer bytes = ByteBuffer.allocate(length);
        while (bytes.remaining() >= Long.BYTES) {
            bytes.putLong(random.nextLong());
        }
        while (bytes.hasRemaining()) {
            bytes.put((byte) random.nextInt());
        }
        return bytes.array();
    }
}
