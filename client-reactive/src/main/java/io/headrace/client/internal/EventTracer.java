/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal;

import io.headrace.client.Event;
import io.headrace.client.Header;
import io.headrace.client.StreamName;
import io.headrace.client.internal.vertx.ApplicationContexts;
import io.headrace.client.internal.vertx.MessageSpan;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.CompletableSource;
import io.vertx.core.Context;
import io.vertx.core.tracing.TracingPolicy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates spans for writes and handler calls with the tracer of the application's Vert.x instance. Names and tags follow
 * the OpenTelemetry conventions for messaging. Thread-safe.
 */
public final class EventTracer {
    private final Context loop;
    private final TracingPolicy policy;

    private EventTracer(Context loop, TracingPolicy policy) {
        this.loop = loop;
        this.policy = policy;
    }

    /** Returns the tracer for a loop, or null if Vert.x has none or the client's policy ignores it. */
    public static @Nullable EventTracer of(LoopResources resources) {
        Context loop = resources.loop().context();
        TracingPolicy policy = resources.options().tracing();
        return policy != TracingPolicy.IGNORE && MessageSpan.hasTracer(loop) ? new EventTracer(loop, policy) : null;
    }

    /**
     * Starts the span of a write, as a child of the calling context's span.
     *
     * @param headers receives the headers that propagate the span
     * @return null if the write is not traced
     */
    public @Nullable MessageSpan startWrite(StreamName stream, Consumer<Header> headers) {
        Context caller = ApplicationContexts.current(loop.owner());
        return MessageSpan.send(
                caller == null ? loop : caller,
                policy,
                "send " + stream,
                List.of(system(), operation("send"), destination(stream.toString())),
                (name, value) -> headers.accept(Header.of(name, value)));
    }

    /**
     * Subscribes to {@code work} on a new duplicate of the calling context, in which the event's consumer span is
     * active. The span ends with the work.
     */
    public Completable traceHandler(String group, Event<?> event, Completable work) {
        CompletableSource traced = observer -> {
            Context caller = ApplicationContexts.current(loop.owner());
            if (caller == null) {
                work.subscribe(observer); // the subscriber belongs to another Vert.x instance
                return;
            }
            Context context = MessageSpan.duplicate(caller);
            MessageSpan span = startHandler(context, group, event);
            Completable ending = span == null
                    ? work
                    : work.doOnEvent(span::end)
                            .doOnDispose(() -> span.end(new CancellationException("the handler was cancelled")));
            ApplicationContexts.runAs(context, () -> ending.subscribe(observer));
        };
        return Completable.wrap(traced);
    }

    private @Nullable MessageSpan startHandler(Context context, String group, Event<?> event) {
        SegmentName segment = SegmentName.parse(event.pointer().segment()).orElseThrow();
        String stream = segment.scope() + "/" + segment.stream();
        return MessageSpan.receive(
                context,
                policy,
                "process " + stream,
                List.of(
                        system(),
                        operation("process"),
                        destination(stream),
                        Map.entry("messaging.consumer.group.name", group)),
                event.headers().stream()
                        .map(header -> Map.entry(header.name(), header.text()))
                        .toList());
    }

    private static Map.Entry<String, String> system() {
        return Map.entry("messaging.system", "headrace");
    }

    private static Map.Entry<String, String> operation(String name) {
        return Map.entry("messaging.operation.name", name);
    }

    private static Map.Entry<String, String> destination(String stream) {
        return Map.entry("messaging.destination.name", stream);
    }
}
