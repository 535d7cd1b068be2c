/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.demo;

import io.headrace.client.Administration;
import io.headrace.client.ClientOptions;
import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.codecs.node.Endpoint;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.demo.WikipediaEdits.Edit;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Creates a stream with four segments, writes the {@linkplain WikipediaEdits data set} to it with the wiki as routing
 * key, then reads all events back and verifies them.
 */
public final class Demo {
    public static final String DESCRIPTION =
            "Writes a day of Wikipedia edits to a server, reads them back, and verifies that none are"
                    + " lost or reordered.";

    /** The scope of the demo stream. */
    public static final String SCOPE = "demo";

    private static final int SEGMENTS = 4;
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final int CONNECT_MILLIS = 10_000;

    /** Maximum number of in-flight edits, enough to fill the append blocks of all segments. */
    private static final int MAX_IN_FLIGHT = 4000;

    private final HeadraceClient client;
    private final PrintStream out;
    private final List<Edit> edits;
    private final List<Edit> sent;
    private final StreamName stream =
            new StreamName(SCOPE, "wikipedia-" + Long.toString(System.currentTimeMillis(), Character.MAX_RADIX));

    private Demo(HeadraceClient client, PrintStream out, List<Edit> edits, List<Edit> sent) {
        this.client = client;
        this.out = out;
        this.edits = edits;
        this.sent = sent;
    }

    /**
     * Runs the demo against a server and prints the results to {@code out}. Blocks until done.
     *
     * @return whether all events were read back in order
     * @throws CommandException if the demo cannot be run
     */
    public static boolean run(Endpoint controller, PrintStream out) {
        List<Edit> edits = WikipediaEdits.all();
        return run(controller, out, edits, edits);
    }

    /**
     * Runs the demo with the given data.
     *
     * @param edits the edits expected to be read back
     * @param sent the edits to write; differs from {@code edits} only in tests of mismatch detection
     */
    static boolean run(Endpoint controller, PrintStream out, List<Edit> edits, List<Edit> sent) {
        checkReachable(controller);
        printIntroduction(edits, out);
        ClientOptions options =
                ClientOptions.of(URI.create("tcp://" + controller)).withDeadline(DEADLINE);
        try (HeadraceClient client = HeadraceClient.connect(options)) {
            return new Demo(client, out, edits, sent).run();
        } catch (HeadraceException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
    }

    /** Fails fast if the controller is unreachable, because the client would retry until its deadline. */
    private static void checkReachable(Endpoint controller) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(controller.host(), controller.port()), CONNECT_MILLIS);
        } catch (IOException e) {
            throw CommandException.failed("cannot connect to controller " + controller + " (" + e.getMessage()
                    + "); start a server with ./headrace standalone, or omit --controller");
        }
    }

    private static void printIntroduction(List<Edit> edits, PrintStream out) {
        Edit first = edits.get(0);
        out.printf(
                Locale.ROOT,
                "%nA day of Wikipedia: %,d edits in %,d wikis on %s, from %s to %s UTC%n(sample data"
                        + " from Apache Druid)%n%n",
                edits.size(),
                edits.stream().map(Edit::wiki).distinct().count(),
                first.time().substring(0, 10),
                first.time().substring(11, 16),
                edits.get(edits.size() - 1).time().substring(11, 16));
    }

    private boolean run() {
        Administration admin = client.administration();
        admin.createScope(SCOPE).ignoreElement().blockingAwait();
        admin.createStream(stream, StreamConfiguration.fixed(SEGMENTS))
                .ignoreElement()
                .blockingAwait();
        out.printf(Locale.ROOT, "  stream   %s, %d segments, routing key: wiki%n", stream, SEGMENTS);
        write();
        return report(read(admin));
    }

    private void write() {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        long start = System.nanoTime();
        List<Long> latencies = Flowable.fromIterable(sent)
                .flatMapSingle(edit -> measureNanos(writer.write(edit.wiki(), edit.json())), false, MAX_IN_FLIGHT)
                .sorted()
                .toList()
                .blockingGet();
        long nanos = System.nanoTime() - start;
        out.println(formatThroughput(
                "wrote",
                sent.size(),
                sent.stream().mapToLong(edit -> bytes(edit.json())).sum(),
                nanos));
        out.printf(
                Locale.ROOT,
                "           write latency, including sync to disk: %.1f ms (median), %.1f ms (max)%n",
                latencies.get(latencies.size() / 2) / 1e6,
                latencies.get(latencies.size() - 1) / 1e6);
    }

    private static Single<Long> measureNanos(Single<?> write) {
        return Single.defer(() -> {
            long start = System.nanoTime();
            return write.map(done -> System.nanoTime() - start);
        });
    }

    /** Reads all events and groups them by segment. */
    private Collection<List<String>> read(Administration admin) {
        long start = System.nanoTime();
        TreeMap<String, List<String>> segments = new TreeMap<>();
        List<Event<String>> events = client.reader(stream, Serializers.utf8())
                .until(admin.tail(stream).blockingGet())
                .events()
                .toList()
                .blockingGet();
        long nanos = System.nanoTime() - start;
        for (Event<String> event : events) {
            segments.computeIfAbsent(event.pointer().segment(), segment -> new ArrayList<>())
                    .add(event.value());
        }
        long bytes =
                events.stream().mapToLong(event -> event.pointer().length()).sum();
        out.println(formatThroughput("read", events.size(), bytes, nanos));
        return segments.values();
    }

    private boolean report(Collection<List<String>> segments) {
        out.printf(
                Locale.ROOT,
                "  segments %s events%n%n",
                segments.stream()
                        .map(events -> String.format(Locale.ROOT, "%,d", events.size()))
                        .collect(Collectors.joining(" + ")));
        OrderCheck check = new OrderCheck(edits);
        segments.forEach(events -> events.forEach(check::read));
        List<String> problems = check.problems();
        if (!problems.isEmpty()) {
            out.println("FAILED: the events read do not match the expected events");
            problems.forEach(problem -> out.println("  " + problem));
            return false;
        }
        out.printf("Every edit was read exactly once, in the original order for each wiki.%n");
        out.print(EditStatistics.of(check.edits()));
        return true;
    }

    private static int bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    private static String formatThroughput(String verb, long events, long bytes, long nanos) {
        double seconds = nanos / 1e9;
        return String.format(
                Locale.ROOT,
                "  %-8s %,d events, %.1f MB in %.2f s: %,.0f events/s, %.1f MB/s",
                verb,
                events,
                bytes / 1e6,
                seconds,
                events / seconds,
                bytes / 1e6 / seconds);
    }
}
