/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.audit;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.security.AccessService;
import io.headrace.security.AuditEvent;
import io.headrace.security.AuditEvent.Kind;
import io.headrace.security.AuditTrail;
import io.headrace.security.Principal;
import io.headrace.server.audit.AuditQueue.Line;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Buffers pending audit events as JSON lines. Adding an event never blocks: if its owner's share is full, the event is dropped
 * and counted.
 *
 * <p>Clients authenticate on every call and retry denied requests, so duplicates are suppressed. Identical logins
 * produce one event per minute. Identical denials produce at most two: one immediately, and one with the repeat count
 * at the end of the minute.
 */
public final class AuditLog implements AuditTrail {
    /** Limits the distinct events that are tracked for deduplication. Untracked events are always written. */
    private static final long MAX_TRACKED_BYTES = 4L << 20;

    /** An estimate for a tracked event, without the text that a client chooses. */
    private static final int EVENT_BYTES = 256;

    private static final int MAX_TICKET_LOGINS_PER_MINUTE = 100;

    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);

    private final String server;
    private final InstantSource clock;
    private final AuditQueue lines = new AuditQueue();

    /** Occurrences of each login and denial in the current minute. */
    private final Map<AuditEvent, Integer> occurrences = new ConcurrentHashMap<>();

    private final ByteBudget tracked = new ByteBudget(MAX_TRACKED_BYTES);
    private final LongAdder ticketLogins = new LongAdder();
    private final LongAdder dropped = new LongAdder();

    /**
     * Creates an empty log.
     *
     * @param server the name that identifies this server in its events
     */
    public AuditLog(String server, InstantSource clock) {
        this.server = server;
        this.clock = clock;
    }

    /** Returns the current time, with the millisecond precision of audit events. */
    Instant now() {
        return Instant.ofEpochMilli(clock.millis());
    }

    @Override
    public void add(AuditEvent reported) {
        AuditEvent event = isExcessTicketLogin(reported) ? reported.withClient("", "") : reported;
        // Internal calls are not user activity. The gateway audits its controller calls itself, under the user's
        // principal.
        if (!event.principal().equals(Principal.NODE) && isNew(event)) {
            put(event, 0);
        }
    }

    /** A site can have more visitors than are tracked. Each of their requests would then be written, and displace other events. */
    private boolean isExcessTicketLogin(AuditEvent event) {
        if (event.kind() != Kind.LOGIN || event.subject().isEmpty() || occurrences.containsKey(event)) {
            return false;
        }
        ticketLogins.increment();
        return ticketLogins.sum() > MAX_TICKET_LOGINS_PER_MINUTE;
    }

    private boolean isNew(AuditEvent event) {
        if (event.kind() == Kind.CHANGED) {
            return true;
        }
        if (event.kind() == Kind.LOGIN && occurrences.containsKey(event)) {
            return false;
        }
        Integer count = occurrences.compute(event, (key, previous) -> {
            if (previous != null) {
                return previous + 1;
            }
            return tracked.shareOf(ownerOf(event)).tryReserve(sizeOf(event)) ? 1 : null;
        });
        return count == null || count == 1;
    }

    /** A failed login names its victim, and an invalid token names nobody, so both belong to the address. */
    private static BudgetOwner ownerOf(AuditEvent event) {
        boolean isAnonymous =
                event.kind() == Kind.LOGIN_REFUSED || event.principal().equals(AccessService.ANONYMOUS.id());
        return isAnonymous
                ? BudgetOwner.ofAddress(event.address())
                : new BudgetOwner(event.principal(), event.subject());
    }

    private static int sizeOf(AuditEvent event) {
        return EVENT_BYTES
                + event.principal().length()
                + event.subject().length()
                + event.operation().length()
                + event.resource().length();
    }

    private void put(AuditEvent event, int repeated) {
        if (!lines.offer(new Line(ownerOf(event), toJson(event, repeated).encode()))) {
            countDropped();
        }
    }

    private JsonObject toJson(AuditEvent event, int repeated) {
        JsonObject json = new JsonObject()
                .put("time", now().toString())
                .put("event", event.kind().name().toLowerCase(Locale.ROOT).replace('_', '-'));
        put(json, "principal", event.principal());
        put(json, "subject", event.subject());
        put(json, "address", event.address());
        put(json, "face", event.listener());
        put(json, "operation", event.operation());
        put(json, "resource", event.resource());
        put(json, "needed", event.required());
        put(json, "present", event.actual());
        put(json, "reason", event.reason());
        if (repeated > 0) {
            json.put("repeated", repeated);
        }
        return json.put("server", server);
    }

    private static void put(JsonObject json, String name, String text) {
        if (!text.isEmpty()) {
            json.put(name, text);
        }
    }

    /** Starts a new deduplication window and emits the repeat counts of the previous one. */
    void rollWindow() {
        ticketLogins.reset();
        for (AuditEvent event : List.copyOf(occurrences.keySet())) {
            Integer count = occurrences.remove(event);
            if (count == null) {
                continue;
            }
            tracked.shareOf(ownerOf(event)).release(sizeOf(event));
            if (count > 1) {
                put(event, count - 1);
            }
        }
    }

    /** Removes and returns all queued events. They count against the capacity until {@link #release} is called. */
    List<Line> drain() {
        return lines.drain();
    }

    /** Releases the capacity held by the given events. */
    void release(List<Line> drained) {
        lines.release(drained);
    }

    /**
     * Writes the remaining events to the server log. The audit writer depends on the listeners, so it stops while
     * clients can still connect.
     */
    public void logUnwritten() {
        rollWindow();
        drain().forEach(line -> LOG.warn("Audit event not written before shutdown: {}", line.json()));
    }

    /** Counts an event that was dropped because this queue or the stream's queue was full. */
    void countDropped() {
        dropped.increment();
    }

    /** Returns the number of events dropped since startup. */
    public long dropped() {
        return dropped.sum();
    }
}
