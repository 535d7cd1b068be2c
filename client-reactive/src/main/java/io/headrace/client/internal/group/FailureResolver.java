/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ClosedException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.FailurePolicy;
import io.headrace.client.HandlerException;
import io.headrace.client.HeadraceException;
import io.headrace.client.ProcessingException;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.group.DeliveryWindow.Entry;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the retry and failure policies to a member's failed events. Confined to the event loop. */
final class FailureResolver {

    private static final Logger LOG = LoggerFactory.getLogger(FailureResolver.class);

    /** Retries can last minutes, so they must not stay silent. */
    static final int ATTEMPTS_BEFORE_WARNING = 5;

    /** Limits the search for a {@link HandlerException}, because causes can form a cycle. */
    private static final int MAX_CAUSE_DEPTH = 16;

    /** Writes an event to the dead-letter stream. */
    @FunctionalInterface
    interface DeadLetterSink {
        Future<Void> write(StreamName stream, Event<ByteBuffer> event, int attempts, Throwable cause);
    }

    /** Receives one outcome for each failure. */
    interface Listener {
        void onRetry(Entry entry, Duration delay);

        /** Called once the event has been skipped or dead-lettered. */
        void onDiscarded(Entry entry);

        /** Called if the session cannot continue past the event. */
        void onFatal(HeadraceException cause);
    }

    private final ConsumerOptions options;
    private final DeadLetterSink deadLetters;
    private final Listener listener;
    private final Set<Future<Void>> writes = new HashSet<>();

    FailureResolver(ConsumerOptions options, DeadLetterSink deadLetters, Listener listener) {
        this.options = options;
        this.deadLetters = deadLetters;
        this.listener = listener;
    }

    /** Counts a failed attempt and decides what follows. */
    void resolve(Entry entry, Throwable error) {
        int attempts = ++entry.failures;
        EventPointer pointer = entry.event.pointer();
        Optional<Duration> delay = retryDelay(error, attempts);
        Throwable cause = error instanceof HandlerException ? Objects.requireNonNull(error.getCause()) : error;
        if (delay.isPresent()) {
            if (attempts == ATTEMPTS_BEFORE_WARNING) {
                LOG.warn("Event {} has failed {} times and will be retried: {}", pointer, attempts, cause.toString());
            }
            LOG.debug("Attempt {} to process event {} failed", attempts, pointer, cause);
            listener.onRetry(entry, delay.get());
        } else if (options.onFailure() instanceof FailurePolicy.Skip) {
            LOG.warn("Skipping event {} after {} failed attempts", pointer, attempts, cause);
            listener.onDiscarded(entry);
        } else if (options.onFailure() instanceof FailurePolicy.SendToDeadLetters policy) {
            sendToDeadLetters(entry, cause, policy.stream());
        } else {
            entry.failures = 0; // the restarted consumer gets all attempts again
            listener.onFatal(new ProcessingException(
                    pointer,
                    "could not be processed in " + attempts + (attempts == 1 ? " attempt: " : " attempts: ") + cause
                            + "; fix the cause, or set a FailurePolicy that skips or dead-letters the event",
                    cause));
        }
    }

    /** Applies the failure policy to an event whose stored attempts have reached the limit. */
    void resolveExhausted(Entry entry) {
        entry.failures--;
        resolve(entry, new ClosedException("the consumer crashed or lost its session during the last attempt"));
    }

    private Optional<Duration> retryDelay(Throwable error, int attempts) {
        if (attempts >= options.retry().maxAttempts()) {
            return Optional.empty();
        }
        Throwable cause = error;
        for (int depth = 0; cause != null && depth < MAX_CAUSE_DEPTH; depth++) {
            if (cause instanceof HandlerException override) {
                return override.retryDelay();
            }
            cause = cause.getCause();
        }
        return Optional.of(options.retry().delayAfter(attempts));
    }

    private void sendToDeadLetters(Entry entry, Throwable cause, StreamName stream) {
        EventPointer pointer = entry.event.pointer();
        Future<Void> write = deadLetters.write(stream, entry.event, entry.failures, cause);
        writes.add(write);
        write.onComplete(written -> {
            writes.remove(write);
            if (written.succeeded()) {
                LOG.warn(
                        "Moved event {} to {} after {} failed attempts: {}",
                        pointer,
                        stream,
                        entry.failures,
                        cause.toString());
                listener.onDiscarded(entry);
            } else if (written.cause() instanceof UnavailableException outage) {
                listener.onFatal(outage);
            } else {
                listener.onFatal(new ProcessingException(
                        pointer,
                        "could not be processed (" + cause + ") or written to the dead-letter stream " + stream + ": "
                                + written.cause().getMessage(),
                        written.cause()));
            }
        });
    }

    /** Returns a future that completes when the current dead-letter writes have ended. */
    Future<?> pendingWrites() {
        return Future.join(List.copyOf(writes));
    }
}
