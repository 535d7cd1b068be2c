/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.Event;
import io.headrace.client.EventHandler;
import io.headrace.client.EventWriter;
import io.headrace.client.Header;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.EventData;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.subjects.CompletableSubject;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.tracing.TracingPolicy;
import io.vertx.tracing.opentelemetry.OpenTelemetryTracingFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests trace propagation with OpenTelemetry as the Vert.x tracer. */
final class TracingTest extends ClientTest {
    private static final String TRACE_PARENT = "traceparent";

    private final List<SpanData> ended = new CopyOnWriteArrayList<>();
    private final OpenTelemetrySdk telemetry = OpenTelemetrySdk.builder()
            .setTracerProvider(SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(new Collector()))
                    .build())
            .setPropagators(ContextPropagators.create(W3CTraceContextPropagator.getInstance()))
            .build();
    private final Vertx vertx = Vertx.builder()
            .withTracer(new OpenTelemetryTracingFactory(telemetry))
            .build();

    @AfterEach
    void closeVertx() {
        vertx.close().await();
        telemetry.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT_LOOP", "WORKER"})
    void continuesRequestTraceInHandler(ThreadingModel model) throws Exception {
        StreamName stream = stream(StreamFormat.RECORDS);
        HeadraceClient traced = create(TracingPolicy.PROPAGATE);
        EventWriter<String> writer = traced.writer(stream, Serializers.utf8());
        String trace = inRequest(() -> writer.write("a", "a").ignoreElement());
        String otherTrace = inRequest(() -> writer.writeAll(Flowable.just("b"), key -> key));
        writer.write("c", "c").ignoreElement().blockingAwait();

        // Looks at the span after an asynchronous step, while other handlers are running.
        Map<String, String> active = new ConcurrentHashMap<>();
        consume(
                traced,
                stream,
                model,
                event -> traced.administration()
                        .scopeExists(scope)
                        .doOnSuccess(exists -> active.put(
                                event.value(), Span.current().getSpanContext().getSpanId()))
                        .ignoreElement());

        assertThat(spans(SpanKind.PRODUCER)).extracting(SpanData::getTraceId).containsExactly(trace, otherTrace);
        assertThat(spans(SpanKind.CONSUMER)).hasSize(2);
        SpanData producer = spans(SpanKind.PRODUCER).get(0);
        SpanData consumer = childOf(producer);
        assertThat(producer.getName()).isEqualTo("send " + stream);
        assertThat(consumer.getName()).isEqualTo("process " + stream);
        assertThat(consumer.getAttributes().get(AttributeKey.stringKey("messaging.consumer.group.name")))
                .isEqualTo("group");
        assertThat(active)
                .containsEntry("a", consumer.getSpanId())
                .containsEntry("b", childOf(spans(SpanKind.PRODUCER).get(1)).getSpanId())
                .containsEntry("c", Span.getInvalid().getSpanContext().getSpanId());
    }

    @Test
    void reportsEachAttemptOfHandler() {
        StreamName stream = stream(StreamFormat.RECORDS);
        HeadraceClient traced = create(TracingPolicy.ALWAYS);
        traced.writer(stream, Serializers.utf8()).write("a").ignoreElement().blockingAwait();
        AtomicInteger attempts = new AtomicInteger();
        consume(traced, stream, ThreadingModel.EVENT_LOOP, event -> {
            if (attempts.incrementAndGet() == 1) {
                throw new IllegalStateException("injected failure");
            }
            return Completable.complete();
        });
        assertThat(spans(SpanKind.CONSUMER))
                .allSatisfy(span -> assertThat(span.getParentSpanId())
                        .isEqualTo(spans(SpanKind.PRODUCER).get(0).getSpanId()))
                .extracting(span -> span.getEvents().size())
                .containsExactly(1, 0);
    }

    @Test
    void replacesTraceHeaderAndKeepsOtherMetadata() {
        StreamName stream = stream(StreamFormat.RECORDS);
        EventWriter<String> writer = create(TracingPolicy.ALWAYS).writer(stream, Serializers.utf8());
        writer.write(StreamRecord.of("a")
                        .withHeader(Header.of(TRACE_PARENT, "forwarded"))
                        .withHeader(Header.of("origin", "web")))
                .flatMap(written -> writer.write("key", "b"))
                .ignoreElement()
                .blockingAwait();
        List<Event<String>> events = read(stream, 2);
        assertThat(events.get(0).headers()).extracting(Header::name).containsExactly("origin", TRACE_PARENT);
        assertThat(events.get(0).header(TRACE_PARENT).orElseThrow().text())
                .contains(spans(SpanKind.PRODUCER).get(0).getSpanId());
        assertThat(events.get(1).key()).contains("key");
    }

    @Test
    void leavesStreamOfValuesUnchanged() {
        StreamName stream = stream(StreamFormat.VALUES);
        create(TracingPolicy.ALWAYS)
                .writer(stream, Serializers.utf8())
                .write("a")
                .ignoreElement()
                .blockingAwait();
        assertThat(spans(SpanKind.PRODUCER)).hasSize(1);
        assertThat(readAll(stream)).containsExactly("a");
    }

    @Test
    void recordsFailureOfWrite() {
        create(TracingPolicy.ALWAYS)
                .writer(new StreamName(scope, "missing"), Serializers.utf8())
                .write("a")
                .test()
                .awaitDone(HANG_SECONDS, SECONDS)
                .assertError(NotFoundException.class);
        assertThat(ended)
                .flatExtracting(SpanData::getEvents)
                .extracting(EventData::getName)
                .containsExactly("exception");
    }

    @Test
    void tracesNothingIfIgnored() throws Exception {
        StreamName stream = stream(StreamFormat.RECORDS);
        EventWriter<String> writer = create(TracingPolicy.IGNORE).writer(stream, Serializers.utf8());
        var unused = inRequest(() -> writer.write("a").ignoreElement());
        assertThat(spans(SpanKind.PRODUCER)).isEmpty();
        assertThat(read(stream, 1).get(0).headers()).isEmpty();
    }

    private HeadraceClient create(TracingPolicy policy) {
        return HeadraceClient.create(
                vertx, ClientOptions.of(server.controller()).withTracing(policy));
    }

    private StreamName stream(StreamFormat format) {
        StreamName stream = new StreamName(scope, "events");
        admin.createStream(stream, StreamConfiguration.fixed(1).withFormat(format))
                .ignoreElement()
                .blockingAwait();
        return stream;
    }

    private List<Event<String>> read(StreamName stream, int count) {
        return client.reader(stream, Serializers.utf8())
                .events()
                .take(count)
                .toList()
                .blockingGet();
    }

    /** Runs an operation in an HTTP request handler, and returns the ID of the trace that is active afterwards. */
    private String inRequest(Supplier<Completable> operation) throws Exception {
        HttpServer http = vertx.createHttpServer()
                .requestHandler(request -> {
                    var unused = operation
                            .get()
                            .subscribe(() -> request.response()
                                    .end(Span.current().getSpanContext().getTraceId()));
                })
                .listen(0, "127.0.0.1")
                .await();
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + http.actualPort()))
                .version(HttpClient.Version.HTTP_1_1)
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }

    /** Seals the stream and handles all its events in a verticle. */
    private void consume(HeadraceClient traced, StreamName stream, ThreadingModel model, EventHandler<String> handler) {
        admin.sealStream(stream).blockingAwait();
        client.readerGroups(scope)
                .create("group", ReaderGroupConfiguration.of(stream))
                .ignoreElement()
                .blockingAwait();
        CompletableSubject done = CompletableSubject.create();
        vertx.deployVerticle(
                        context -> {
                            traced.readerGroups(scope)
                                    .group("group")
                                    .reader("reader", Serializers.utf8())
                                    .handle(handler)
                                    .completion()
                                    .subscribe(done);
                            return Future.succeededFuture();
                        },
                        new DeploymentOptions().setThreadingModel(model))
                .await();
        done.blockingAwait();
    }

    private List<SpanData> spans(SpanKind kind) {
        return ended.stream().filter(span -> span.getKind() == kind).toList();
    }

    private SpanData childOf(SpanData parent) {
        return ended.stream()
                .filter(span -> span.getParentSpanId().equals(parent.getSpanId()))
                .findFirst()
                .orElseThrow();
    }

    private final class Collector implements SpanExporter {
        @Override
        public CompletableResultCode export(Collection<SpanData> spans) {
            ended.addAll(spans);
            return CompletableResultCode.ofSuccess();
        }

        @Override
        public CompletableResultCode flush() {
            return CompletableResultCode.ofSuccess();
        }

        @Override
        public CompletableResultCode shutdown() {
            return CompletableResultCode.ofSuccess();
        }
    }
}
