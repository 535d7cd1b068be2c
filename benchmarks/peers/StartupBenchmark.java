/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.client.StreamFormat;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.json.JsonObject;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Measures a server's startup; see benchmarks/run startup. An instance is one server process with a client. */
public final class StartupBenchmark implements AutoCloseable {

    private static final int FILES = 16_384;
    private static final int FILES_PER_STEP = 256;

    /** With their 8-byte headers, one event per stream fills a scaled journal file, and 32 events fill a scaled chunk. */
    private static final int EVENT_BYTES = 3_840 - 8;

    private static final String SCOPE = "startup";
    private static final List<StreamName> STREAMS = IntStream.range(0, 16).mapToObj(i -> new StreamName(SCOPE, "s" + i)).toList();
    private static final List<String> COLUMNS = List.of("READY (ms)", "First append (ms)", "Scan complete (ms)", "Live heap (MiB)");

    private final long startNanos = System.nanoTime();
    private final Process server;
    private final double readyMillis;
    private final JsonObject addresses;
    private final HeadraceClient client;
    private final Map<StreamName, EventWriter<byte[]>> openWriters = new HashMap<>();

    private StartupBenchmark(Path data, String... command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.command().addAll(List.of("--data", data.toString(), "--log-level", "error"));
        builder.command().addAll(List.of("--controller-port", "0", "--store-port", "0", "--http-port", "0"));
        server = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(server::destroyForcibly));
        String ready = server.inputReader().lines().filter(line -> line.startsWith("READY ")).findFirst().orElseThrow();
        readyMillis = elapsedMillis();
        addresses = new JsonObject(ready.substring("READY ".length()));
        client = HeadraceClient.connect(URI.create("tcp://" + addresses.getString("controller")));
    }

    public static void main(String[] args) throws Exception {
        Path empty = Path.of(args[1], "empty");
        Path large = Path.of(args[1], "large");
        if (args[0].equals("load")) {
            load(empty, 0);
            load(large, FILES);
            return;
        }
        // Warm up the client, and let the server replace the scaled journal files.
        measure(empty, args[2], false);
        measure(large, args[2], true);
        List<double[]> emptyResults = new ArrayList<>();
        List<double[]> largeResults = new ArrayList<>();
        for (int round = 0; round < Integer.parseInt(args[3]); round++) {
            emptyResults.add(measure(empty, args[2], false));
            largeResults.add(measure(large, args[2], true));
        }
        System.out.println("| Median | Empty | File count of 1 TiB | Ratio |\n|---|---:|---:|---:|");
        for (int i = 0; i < COLUMNS.size(); i++) {
            double base = median(emptyResults, i);
            double value = median(largeResults, i);
            String row = String.format(Locale.ROOT, "| %s | %.1f | %.1f | %.2f |", COLUMNS.get(i), base, value, value / base);
            System.out.println(row.replace("NaN", "-"));
        }
    }

    private static double median(List<double[]> results, int column) {
        return results.stream().mapToDouble(result -> result[column]).sorted().toArray()[results.size() / 2];
    }

    private static void load(Path data, int files) throws Exception {
        try (StartupBenchmark run = new StartupBenchmark(data, "java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-cp",
                System.getProperty("java.class.path"), "io.headrace.server.launch.Main", "standalone")) {
            run.client.administration().createScope(SCOPE).blockingGet();
            STREAMS.forEach(stream -> run.client.administration().createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES)).blockingGet());
            for (int written = 0; written < files; written += FILES_PER_STEP) {
                run.append(STREAMS, FILES_PER_STEP);
                // The journal's cleaner cannot keep up with hundreds of rollovers per second.
                run.awaitStorage(storage -> data.resolve("journal").toFile().list().length < 2 * FILES_PER_STEP);
            }
            run.awaitStorage(storage -> storage.getLong("logBytes") == 0);
        }
    }

    private static double[] measure(Path data, String launcher, boolean hasScan) throws Exception {
        try (StartupBenchmark run = new StartupBenchmark(data, launcher, "standalone")) {
            run.append(STREAMS.subList(0, 1), 1);
            double appendMillis = run.elapsedMillis();
            // Frame headers count as obsolete, but only once the scan has completed.
            run.awaitStorage(storage -> !hasScan || storage.getLong("obsoleteBytes") > 0);
            double scanMillis = hasScan ? run.elapsedMillis() : Double.NaN;
            run.append(STREAMS, 1); // Loads every segment into memory.
            return new double[] {run.readyMillis, appendMillis, scanMillis, run.liveHeapMib()};
        }
    }

    private EventWriter<byte[]> writer(StreamName stream) {
        return openWriters.computeIfAbsent(stream, name -> client.writer(name, Serializers.bytes()));
    }

    private void append(List<StreamName> streams, int events) {
        List<EventWriter<byte[]>> writers = streams.stream().map(this::writer).toList();
        for (int i = 0; i < events; i++) {
            Flowable.fromIterable(writers).flatMapSingle(writer -> writer.write("key", randomEvent())).ignoreElements().blockingAwait();
        }
    }

    private void awaitStorage(Predicate<JsonObject> condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (true) {
            try (InputStream body = URI.create("http://" + addresses.getString("http") + "/health").toURL().openStream()) {
                JsonObject health = new JsonObject(new String(body.readAllBytes()));
                if (condition.test(health.getJsonObject("longTermStorage"))) {
                    return;
                }
                if (System.nanoTime() > deadline) {
                    throw new IllegalStateException("timed out waiting for long-term storage: " + health);
                }
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }

    /** The histogram follows a full collection, and ends with the total size. */
    private double liveHeapMib() throws Exception {
        Process jcmd = new ProcessBuilder("jcmd", Long.toString(server.pid()), "GC.class_histogram").start();
        String histogram = new String(jcmd.getInputStream().readAllBytes()).strip();
        return Double.parseDouble(histogram.substring(histogram.lastIndexOf(' '))) / (1 << 20);
    }

    private double elapsedMillis() {
        return (System.nanoTime() - startNanos) / 1e6;
    }

    @Override
    public void close() throws InterruptedException {
        client.close();
        server.destroy();
        server.waitFor();
    }

    /** Compressible events would be copied to chunks instead of retaining their journal files. */
    private static byte[] randomEvent() {
        byte[] event = new byte[EVENT_BYTES];
        ThreadLocalRandom.current().nextBytes(event);
        return event;
    }
}
