/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.EventWriter;
import io.headrace.client.ReadFrom;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.server.cli.session.CommandSession;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputFormat;
import io.headrace.server.cli.text.ProgressBar;
import io.headrace.server.settings.EnvVariables;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.disposables.Disposable;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements the {@code headrace bench} commands. */
@Command(
        name = "bench",
        description = "Measures the throughput and latency of a server from this machine.",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class BenchCommands {
    private static final int END_TO_END_RATE = 1_000;
    private static final long POLL_MILLIS = 20;
    private static final long READ_TIMEOUT_SECONDS = 60;

    /** Timeout for deleting the temporary stream after Ctrl-C. */
    private static final long CLEANUP_TIMEOUT_SECONDS = 5;

    private BenchCommands() {}

    /** A benchmark that runs against one stream. */
    private interface Measurement {
        void run(StreamName stream) throws InterruptedException;
    }

    @Command(name = "write", description = "Measures write throughput and the latency until each event is durable.")
    static void write(@Mixin ServerOptions connection, @Mixin BenchOptions options) throws InterruptedException {
        connection.run(session -> withStream(session, options, stream -> {
            Supplier<byte[]> events = options.events();
            BenchMeter meter = createMeter(session, options.duration());
            EventWriter<byte[]> writer = session.client().writer(stream, Serializers.bytes());
            new BenchLoadGenerator(writer, options, sent -> events.get())
                    .run(options.rate(0), options.duration(), meter::count, meter);
            meter.stop();
            BenchResultPrinter.print(session.printer(), session.console(), "write", stream, meter);
        }));
    }

    @Command(
            name = "read",
            description = "Measures read throughput by reading an entire stream. Without --stream, fills a temporary"
                    + " stream first.")
    static void read(
            @Mixin ServerOptions connection,
            @Mixin BenchOptions options,
            @Option(
                            names = "--events",
                            paramLabel = "N",
                            defaultValue = "200000",
                            description = "Number of events to write to the temporary stream. Default: 200000.")
                    int events)
            throws InterruptedException {
        connection.run(session -> withStream(session, options, stream -> {
            if (options.stream == null) {
                fill(session, options, stream, events);
            }
            EventReader<byte[]> reader = session.client().reader(stream, Serializers.bytes());
            StreamCut end = reader.from(ReadFrom.latest()).start().blockingGet();
            BenchMeter meter = createMeter(session, Duration.ZERO);
            reader.until(end).events().blockingForEach(event -> {
                meter.count(event.hasValue() ? event.value().length : 0);
                meter.tick();
            });
            meter.stop();
            BenchResultPrinter.print(session.printer(), session.console(), "read", stream, meter);
        }));
    }

    private static void fill(CommandSession session, BenchOptions options, StreamName stream, int events) {
        Supplier<byte[]> payloads = options.events();
        session.client()
                .writer(stream, Serializers.bytes())
                .writeAll(Flowable.range(0, events).map(i -> payloads.get()).map(StreamRecord::of))
                .blockingAwait();
    }

    @Command(
            name = "end-to-end",
            description = "Writes events at a fixed rate and measures the latency until a reader receives them.")
    static void endToEnd(@Mixin ServerOptions connection, @Mixin BenchOptions options) throws InterruptedException {
        connection.run(session -> withStream(session, options, stream -> {
            EventReader<byte[]> all = session.client().reader(stream, Serializers.bytes());
            StreamCut now = all.from(ReadFrom.latest()).start().blockingGet();
            Supplier<byte[]> events = options.events();
            BenchMeter meter = createMeter(session, options.duration());
            Disposable reading = all.from(ReadFrom.cut(now))
                    .events()
                    .map(Event::value)
                    .subscribe(
                            event -> meter.count(
                                    event.length, ByteBuffer.wrap(event).getLong()),
                            cause -> session.console().note("read failed: " + cause.getMessage()));
            EventWriter<byte[]> writer = session.client().writer(stream, Serializers.bytes());
            LongFunction<byte[]> timed =
                    sent -> ByteBuffer.wrap(events.get()).putLong(sent).array();
            long written = new BenchLoadGenerator(writer, options, timed)
                    .run(options.rate(END_TO_END_RATE), options.duration(), (size, since) -> {}, meter);
            awaitRead(meter, written);
            reading.dispose();
            meter.stop();
            BenchResultPrinter.print(session.printer(), session.console(), "end-to-end", stream, meter);
        }));
    }

    private static void awaitRead(BenchMeter meter, long written) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(READ_TIMEOUT_SECONDS);
        while (meter.events() < written) {
            if (System.nanoTime() > deadline) {
                throw CommandException.failed("only " + meter.events() + " of " + written
                        + " events were read within a minute; check whether the stream is being truncated");
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            meter.tick();
        }
    }

    private static BenchMeter createMeter(CommandSession session, Duration time) {
        boolean showProgress = session.printer().output() == OutputFormat.TABLE
                && session.console().environment().containsKey(EnvVariables.PROGRESS);
        return new BenchMeter(new ProgressBar(session.console(), time.toSeconds(), showProgress));
    }

    /** Runs a benchmark on the stream given by {@code --stream}, or on a temporary stream. */
    private static void withStream(CommandSession session, BenchOptions options, Measurement measurement)
            throws InterruptedException {
        if (options.stream != null) {
            measurement.run(options.stream);
            return;
        }
        StreamName stream = new StreamName("bench", "bench-" + Long.toString(System.nanoTime(), Character.MAX_RADIX));
        boolean createdScope =
                session.administration().createScope(stream.scope()).blockingGet();
        session.administration()
                .createStream(
                        stream, StreamConfiguration.fixed(options.segments).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
        // The shutdown hook and the finally block share one deletion: the first starts it, the other waits for it.
        Completable deletion = session.administration()
                .sealStream(stream)
                .andThen(session.administration().deleteStream(stream).ignoreElement())
                .andThen(
                        createdScope
                                ? session.administration()
                                        .deleteScope(stream.scope())
                                        .ignoreElement()
                                : Completable.complete())
                .onErrorComplete()
                .cache();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            var unused = deletion.blockingAwait(CLEANUP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }));
        try {
            measurement.run(stream);
        } finally {
            deletion.blockingAwait();
        }
    }
}
