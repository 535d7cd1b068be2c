/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.NumberedWriter;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.WriterOptions;
import io.headrace.verticles.gateway.ProblemException;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the owner and writer of each producer. The connection that most recently started publishing for a producer
 * owns it until that connection closes. Idle writers can be closed because the stream itself records the stored
 * sequence numbers. Confined to the gateway's event loop.
 */
final class Producers {
    /** Above this limit, the least recently used producer is evicted. Its sequence number is reloaded on next use. */
    private static final int MAX_OPEN = 10_000;

    /** Number of {@link #tick} calls before an idle writer is closed. */
    private static final int IDLE_TICKS = 3;

    private static final long UNKNOWN = -1;

    /** Identifies a producer on a stream. */
    record Name(StreamName stream, String producer) {
        ProblemException takenOver() {
            return new ProblemException(
                    409, "producer " + producer + " on stream " + stream + " was taken over by another connection");
        }
    }

    /** A connection that publishes for producers. */
    interface Owner {
        /** Called when another connection takes over a producer. */
        void lost(Name name);
    }

    private static final class Open {
        /** Null while the producer is idle. */
        @Nullable
        NumberedWriter<byte[]> writer;

        /** Null after the owning connection has closed. */
        @Nullable
        Owner owner;

        /** The highest sequence number that the owner has seen stored or has submitted; initially {@link #UNKNOWN}. */
        long last = UNKNOWN;

        int inFlight;
        int ticksUnused;

        void closeWriter() {
            if (writer != null) {
                var unused = writer.close().onErrorComplete().subscribe();
                writer = null;
            }
        }
    }

    private final HeadraceClient client;
    private final Context context;
    private final WriterOptions options;

    /** Least recently used first. */
    private final Map<Name, Open> open = new LinkedHashMap<>(16, 0.75f, true);

    Producers(HeadraceClient client, Context context, long maxBytesInFlight) {
        this.client = client;
        this.context = context;
        this.options = WriterOptions.defaults().withMaxBytesInFlight(2 * maxBytesInFlight);
    }

    /** Assigns a producer to {@code owner} and returns its last stored sequence number. */
    Future<Long> last(Name name, Owner owner) {
        Open used = open(name, owner);
        return use(name, used, NumberedWriter::last).map(last -> {
            if (used.owner == owner) {
                used.last = Math.max(used.last, last);
            }
            return last;
        });
    }

    /** Publishes an event. Completes with true once it is durable, or with false if it is a duplicate. */
    Future<Boolean> publish(Name name, Owner owner, long sequence, @Nullable String key, byte[] event) {
        Open used = open(name, owner);
        boolean isFirstTime = used.last != UNKNOWN && sequence > used.last;
        if (isFirstTime) {
            used.last = sequence;
        }
        return use(
                        name,
                        used,
                        writer -> key == null ? writer.write(sequence, event) : writer.write(sequence, key, event))
                .compose(isNew -> {
                    if (isNew && used.owner == owner) {
                        used.last = Math.max(used.last, sequence);
                    }
                    if (isNew || !isFirstTime) {
                        return Future.succeededFuture(isNew);
                    }
                    // A connection on another node has stored this sequence number.
                    owner.lost(name);
                    return Future.failedFuture(name.takenOver());
                });
    }

    private <R> Future<R> use(Name name, Open used, Function<NumberedWriter<byte[]>, Single<R>> what) {
        NumberedWriter<byte[]> writer = used.writer;
        if (writer == null) {
            writer = client.numberedWriter(name.stream, name.producer, Serializers.bytes(), options);
            used.writer = writer;
        }
        NumberedWriter<byte[]> using = writer;
        used.inFlight++;
        Promise<R> done = Promise.promise();
        var unused = what.apply(using)
                .subscribe(
                        result -> context.runOnContext(nothing -> {
                            release(used);
                            done.complete(result);
                        }),
                        failure -> context.runOnContext(nothing -> {
                            release(used);
                            failed(name, used, using, failure);
                            done.fail(failure);
                        }));
        return done.future();
    }

    private Open open(Name name, Owner owner) {
        Open known = open.get(name);
        if (known == null) {
            if (open.size() >= MAX_OPEN && !forgetEldest()) {
                throw new ProblemException(429, "limit of " + MAX_OPEN + " producers reached; retry later");
            }
            known = new Open();
            open.put(name, known);
        }
        if (known.owner != owner) {
            if (known.owner != null) {
                known.owner.lost(name);
            }
            if (known.inFlight == 0) {
                // The cached writer may be stale if the stream was recreated or another node has written to it.
                known.closeWriter();
            }
            known.owner = owner;
            known.last = UNKNOWN;
        }
        return known;
    }

    private static void release(Open used) {
        used.inFlight--;
        used.ticksUnused = 0;
    }

    /**
     * Discards the writer, which is unusable after most failures. Its replacement reloads the stored sequence number.
     */
    private static void failed(Name name, Open used, NumberedWriter<byte[]> writer, Throwable failure) {
        if (failure instanceof OutOfSequenceException
                || failure instanceof OverloadedException
                || failure instanceof IllegalArgumentException
                || used.writer != writer) {
            return;
        }
        used.writer = null;
        if (failure instanceof NotFoundException) {
            // Sequence numbers restart if the stream is recreated.
            used.last = UNKNOWN;
        } else if (failure instanceof ConflictException && used.owner != null) {
            // The producer was taken over on another node.
            used.owner.lost(name);
            used.owner = null;
        }
    }

    /** Releases the producers of a closed connection. */
    void left(Owner owner, Collection<Name> names) {
        for (Name name : names) {
            Open known = open.get(name);
            if (known != null && known.owner == owner) {
                known.owner = null;
            }
        }
    }

    /** Closes idle writers. Called periodically. */
    void tick() {
        open.values().removeIf(candidate -> {
            if (candidate.inFlight > 0 || candidate.ticksUnused++ < IDLE_TICKS) {
                return false;
            }
            candidate.closeWriter();
            return candidate.owner == null;
        });
    }

    /** Evicts the least recently used producer with no calls in flight. Returns false if all producers are busy. */
    private boolean forgetEldest() {
        for (Iterator<Open> all = open.values().iterator(); all.hasNext(); ) {
            Open candidate = all.next();
            if (candidate.inFlight == 0) {
                candidate.closeWriter();
                all.remove();
                return true;
            }
        }
        return false;
    }
}
