/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.vertx;

import io.vertx.core.Context;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.spi.tracing.SpanKind;
import io.vertx.core.spi.tracing.TagExtractor;
import io.vertx.core.spi.tracing.VertxTracer;
import io.vertx.core.tracing.TracingPolicy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A producer or consumer span, reported through the Vert.x tracing SPI. Thread-safe. */
public final class MessageSpan {
    private static final TagExtractor<List<Map.Entry<String, String>>> TAGS = new TagExtractor<>() {
        @Override
        public int len(List<Map.Entry<String, String>> tags) {
            return tags.size();
        }

        @Override
        public String name(List<Map.Entry<String, String>> tags, int index) {
            return tags.get(index).getKey();
        }

        @Override
        public String value(List<Map.Entry<String, String>> tags, int index) {
            return tags.get(index).getValue();
        }
    };

    private final Consumer<@Nullable Throwable> onEnd;
    private final AtomicBoolean hasEnded = new AtomicBoolean();

    private MessageSpan(Consumer<@Nullable Throwable> onEnd) {
        this.onEnd = onEnd;
    }

    /** Returns whether the context's Vert.x instance has a tracer. */
    public static boolean hasTracer(Context context) {
        return ((ContextInternal) context).tracer() != null;
    }

    /** Returns a context with the threads and deployment of {@code context}, but without its active span. */
    public static Context duplicate(Context context) {
        return ((ContextInternal) context).duplicate();
    }

    /**
     * Starts a producer span as a child of the context's active span. The context must have a tracer.
     *
     * @param headers receives the headers that propagate the span
     * @return null if the policy does not call for a span
     */
    public static @Nullable MessageSpan send(
            Context context,
            TracingPolicy policy,
            String name,
            List<Map.Entry<String, String>> tags,
            BiConsumer<String, String> headers) {
        VertxTracer<Object, Object> tracer = tracerOf(context);
        Object span = tracer.sendRequest(context, SpanKind.MESSAGING, policy, tags, name, headers, TAGS);
        return span == null
                ? null
                : new MessageSpan(failure -> tracer.receiveResponse(context, null, span, failure, TAGS));
    }

    /**
     * Starts a consumer span as a child of the span in {@code headers}, and makes it the context's active span. The
     * context must be a {@link #duplicate} and have a tracer.
     *
     * @return null if the policy does not call for a span
     */
    public static @Nullable MessageSpan receive(
            Context context,
            TracingPolicy policy,
            String name,
            List<Map.Entry<String, String>> tags,
            Iterable<Map.Entry<String, String>> headers) {
        VertxTracer<Object, Object> tracer = tracerOf(context);
        Object span = tracer.receiveRequest(context, SpanKind.MESSAGING, policy, tags, name, headers, TAGS);
        return span == null
                ? null
                : new MessageSpan(failure -> tracer.sendResponse(context, null, span, failure, TAGS));
    }

    @SuppressWarnings("unchecked") // spans are only passed back to the tracer that created them
    private static VertxTracer<Object, Object> tracerOf(Context context) {
        return ((ContextInternal) context).tracer();
    }

    /** Ends the span, unless it has already ended. */
    public void end(@Nullable Throwable failure) {
        if (!hasEnded.getAndSet(true)) {
            onEnd.accept(failure);
        }
    }
}
