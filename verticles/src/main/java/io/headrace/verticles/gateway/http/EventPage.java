/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.client.DamagedDataException;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.formats.EventFilter;
import io.headrace.formats.EventJson;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.LargeValueEncoder;
import io.headrace.formats.ReadPositionFormat;
import io.headrace.formats.ReadRequest;
import io.headrace.formats.StreamCursor;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.gateway.RequestAdmission;
import io.headrace.verticles.gateway.read.ReadStart.PageBounds;
import io.headrace.verticles.gateway.read.ScanMeter;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Responds with a page of events. The page ends at the requested count, a size limit or the last available event. */
final class EventPage implements EventFlow.Sink<EventPage.Entry> {
    /** A page ends once it reaches this size. */
    private static final int MAX_CHARACTERS = 1 << 20;

    /** As JSON objects, headers take about twenty times the characters that they count for. */
    private static final int MAX_HEADERS = 10_000;

    /** The approximate memory of a full page, its encoding and its reader. */
    private static final long PAGE_BYTES = 4 << 20;

    // A filter could otherwise scan an entire stream for one page.
    private static final long MAX_SCANNED_BYTES = 16 << 20;
    private static final int MAX_SCANNED_EVENTS = 100_000;

    /** @param json null if the filter rejects the event */
    record Entry(Event<byte[]> event, @Nullable JsonObject json) {}

    /**
     * How a page uses the times at which the server received its events.
     *
     * @param isSorted whether events are sorted by time. They then have no positions, which follow the read order.
     */
    record Timing(
            Function<List<EventPointer>, Future<Map<EventPointer, Instant>>> lookup,
            boolean isShown,
            boolean isSorted) {}

    private record Row(EventPointer pointer, JsonObject json) {}

    private final RoutingContext request;
    private final ScanMeter meter;
    private final int limit;
    private final EventFilter filter;
    private final boolean isCompact;
    private final List<Row> events = new ArrayList<>();
    private @Nullable Timing timing;
    private @Nullable PageBounds bounds;
    private boolean isResponding;
    private boolean isSending;
    private @Nullable String start;
    private @Nullable Event<byte[]> last;

    /** The value of the event that has a placeholder, and that has ended the page. */
    private byte @Nullable [] largeValue;

    private long characters;
    private long scannedBytes;
    private int scannedEvents;
    private int headers;

    /** The size of the rejected events that have not been charged to the quota. */
    private long unchargedBytes;

    /** Completes when the page has been passed to the socket, or abandoned. */
    private final Promise<Void> finished = Promise.promise();

    private UnsentBytesLimiter.@Nullable Reservation reservation;

    /** Creates an unfiltered page with a position for each event. */
    EventPage(RoutingContext request, int limit) {
        this(request, limit, EventFilter.NONE, false);
    }

    /**
     * @param limit the maximum number of events
     * @param isCompact whether only the page has a position, instead of each event
     */
    EventPage(RoutingContext request, int limit, EventFilter filter, boolean isCompact) {
        this.request = request;
        this.meter = new ScanMeter(request.vertx(), channel());
        this.limit = limit;
        this.filter = filter;
        this.isCompact = isCompact;
    }

    /** Must be called before {@link #start}. */
    void setTiming(Timing newTiming) {
        timing = newTiming;
    }

    /** Lets a page that catches up continue at the tail. Must be called before {@link #start}. */
    void setBounds(PageBounds newBounds) {
        bounds = newBounds;
    }

    /**
     * Reads the page once its owner has capacity for it.
     *
     * @param from the start position, or null if the events are not contiguous, so that no position continues the page
     * @param responses must not be the limiter of {@code largeEvents}, which the page waits for while it holds capacity
     */
    void start(
            @Nullable String from,
            Flowable<Event<byte[]>> source,
            UnsentBytesLimiter responses,
            LargeEventFetcher largeEvents) {
        start = from;
        RequestAdmission.endTurn(request);
        int segments = bounds == null ? 0 : bounds.tail().offsets().size();
        var unused =
                responses.send(channel(), PAGE_BYTES + segments * PeerLimits.READER_BYTES_PER_SEGMENT, reserved -> {
                    if (RequestAdmission.isAbandoned(request)) {
                        return Future.succeededFuture();
                    }
                    reservation = reserved;
                    read(source, largeEvents);
                    return finished.future();
                });
    }

    private void read(Flowable<Event<byte[]>> source, LargeEventFetcher largeEvents) {
        EventFlow<Entry> flow = new EventFlow<>(request.vertx().getOrCreateContext(), largeEvents, this);
        // Runs when the response ends or the peer disconnects.
        request.addEndHandler(ended -> {
            flow.cancel();
            // Otherwise, send is about to pass the reservation on to the write.
            if (!isSending) {
                finished.tryComplete();
            }
        });
        flow.permit(filter.acceptsAll() ? limit : MAX_SCANNED_EVENTS);
        flow.start(source, event -> new Entry(event, filter.test(event) ? encode(event) : null));
    }

    /** Responds instead of {@link #start} with a page that has not caught up. */
    void sendEmpty(String next) {
        start = next;
        var unused = send(false);
    }

    private JsonObject encode(Event<byte[]> event) {
        if (LargeValueEncoder.accepts(event)) {
            return LargeValueEncoder.withPlaceholder(event, this::encode);
        }
        if (isCompact) {
            return EventJson.compact(event);
        }
        JsonObject json = EventJson.withPointer(event);
        return timing != null && timing.isSorted ? json : json.put(EventJson.POSITION, positionAfter(event));
    }

    private String positionAfter(Event<byte[]> event) {
        return StreamCursor.after(event).toString();
    }

    @Override
    public Channel channel() {
        return Channels.of(request.request().connection());
    }

    @Override
    public Future<Void> awaitQuota() {
        if (isResponding) {
            return Future.succeededFuture();
        }
        return meter.charge(takeUncharged())
                .compose(mayContinue -> mayContinue ? Future.succeededFuture() : respond(false));
    }

    private long takeUncharged() {
        long bytes = unchargedBytes;
        unchargedBytes = 0;
        return bytes;
    }

    @Override
    public int lengthOf(Entry entry) {
        return entry.json == null || LargeValueEncoder.accepts(entry.event)
                ? entry.event.pointer().length()
                : EventJson.lengthOf(entry.json);
    }

    @Override
    public boolean isFull() {
        return isResponding;
    }

    @Override
    public Future<Void> onEvent(Entry entry) {
        if (isResponding) {
            return Future.succeededFuture();
        }
        // Keep only the position, because a large value is no longer covered by a reservation.
        last = entry.event.map(value -> new byte[0]);
        scannedEvents++;
        scannedBytes += entry.event.pointer().length();
        if (entry.json != null) {
            events.add(new Row(entry.event.pointer(), entry.json));
            characters += lengthOf(entry);
            largeValue = LargeValueEncoder.accepts(entry.event) ? entry.event.value() : null;
            headers += entry.event.headers().size();
        } else {
            unchargedBytes += entry.event.pointer().length();
        }
        boolean isComplete = events.size() == limit
                || characters >= MAX_CHARACTERS
                || largeValue != null
                || headers >= MAX_HEADERS
                || scannedBytes >= MAX_SCANNED_BYTES
                || scannedEvents == MAX_SCANNED_EVENTS;
        return isComplete ? respond(false) : Future.succeededFuture();
    }

    @Override
    public void onEnd() {
        var unused = respond(true);
    }

    @Override
    public void onFailure(Throwable cause) {
        if (cause instanceof DamagedDataException && !events.isEmpty()) {
            // Deliver the intact events first; the request for the next page will fail.
            var unused = respond(false);
        } else if (!isResponding) {
            request.fail(HttpErrorMapper.map(cause));
        }
    }

    private Future<Void> respond(boolean isCaughtUp) {
        if (isResponding) {
            return Future.succeededFuture();
        }
        isResponding = true;
        QuotaManager.recordScanned(channel(), takeUncharged());
        return timing == null
                ? send(isCaughtUp)
                : applyTimes(timing)
                        .onFailure(cause -> request.fail(HttpErrorMapper.map(cause)))
                        .compose(applied -> send(isCaughtUp));
    }

    private Future<?> applyTimes(Timing use) {
        return use.lookup.apply(events.stream().map(Row::pointer).toList()).map(times -> {
            if (use.isSorted) {
                events.sort(Comparator.comparing(row -> times.getOrDefault(row.pointer, Instant.EPOCH)));
            }
            for (Row row : events) {
                Instant time = times.get(row.pointer);
                if (use.isShown && time != null) {
                    row.json.put(EventJson.RECEIVED, time.toEpochMilli());
                }
            }
            return times;
        });
    }

    private Future<Void> send(boolean isCaughtUp) {
        JsonObject page = new JsonObject()
                .put("events", new JsonArray(events.stream().map(Row::json).toList()));
        if (start != null) {
            String next = last == null ? start : positionAfter(last);
            if (isCaughtUp && bounds != null && continuesAtTail(bounds)) {
                next = StreamCursor.of(bounds.tail()).toString();
            }
            page.put("next", next).put(ReadRequest.CAUGHT_UP, isCaughtUp);
        } else {
            page.put("isComplete", isCaughtUp);
        }
        String text = page.encodePrettily() + "\n";
        byte[] json =
                largeValue == null ? text.getBytes(StandardCharsets.UTF_8) : LargeValueEncoder.insert(text, largeValue);
        // The connection keeps this object for as long as the peer does not read.
        events.clear();
        largeValue = null;
        isSending = true;
        try {
            Future<Void> written = HttpResponses.json(request.request(), json);
            return reservation == null ? written : reservation.trackWrite(json.length, written);
        } finally {
            finished.tryComplete();
        }
    }

    /**
     * Returns whether the tail replaces the position reached. That position can lack the segments that a key filter has
     * skipped, or the stream's only segment if it has no events yet, which an append must expect. During scaling, it can
     * also be ahead of the tail.
     */
    private boolean continuesAtTail(PageBounds page) {
        StreamCut tail = page.tail();
        StreamCut reached = ReadPositionFormat.cutOf(
                tail.stream(), last == null ? page.start() : ReadFrom.position(last.position()));
        if (filter.keys() != null) {
            return reached == null || StreamCursor.of(tail).hasReached(StreamCursor.of(reached));
        }
        return tail.offsets().size() == 1 && (reached == null || isInEarlierSegments(reached, tail));
    }

    private static boolean isInEarlierSegments(StreamCut cut, StreamCut tail) {
        long segment = Collections.min(tail.offsets().keySet());
        return cut.offsets().keySet().stream().allMatch(id -> id < segment);
    }
}
