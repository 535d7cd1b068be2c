/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Describes why an event was moved to a dead-letter stream; see {@link FailurePolicy#deadLetter}. A dead letter is a
 * record with the value, key, timestamp and headers of the original event, followed by one header for each of these
 * components. The header names are the component names with the prefix {@value #HEADER_PREFIX}, and the values are text.
 *
 * @param origin the address of the original event
 * @param group the reader group that failed to process the event, as {@code scope/name}
 * @param attempts the number of failed attempts
 * @param error the error of the last attempt and its causes, limited to 2,000 characters
 * @param time when the last attempt failed, in ISO 8601 format in the header
 */
public record DeadLetter(EventPointer origin, String group, int attempts, String error, Instant time) {

    /** The prefix of all header names that describe a dead letter. */
    public static final String HEADER_PREFIX = "headrace.dead-letter.";

    /**
     * The header of the copies that a replay of version 0.4.0 appended to the origin. It is no longer written. Its text is the event's stream and the group that failed, separated by a
     * space. The stream makes the header ineffective in copies of the event.
     */
    public static final String REPLAY_HEADER = HEADER_PREFIX + "replay";

    /** Returns the group, as {@code scope/name}, for which version 0.4.0 replayed an event. Other groups skip the event. */
    public static Optional<String> replayedFor(Event<?> event) {
        return event.header(REPLAY_HEADER)
                .filter(header -> !header.isNull())
                .map(header -> header.text().split(" ", 2))
                .filter(parts -> parts.length == 2 && event.pointer().segment().startsWith(parts[0] + '/'))
                .map(parts -> parts[1]);
    }

    /** Returns the description stored in an event, or empty if the event is not a well-formed dead letter. */
    public static Optional<DeadLetter> of(Event<?> event) {
        try {
            return Optional.of(new DeadLetter(
                    EventPointer.parse(text(event, "origin")),
                    text(event, "group"),
                    Integer.parseInt(text(event, "attempts")),
                    text(event, "error"),
                    Instant.parse(text(event, "time"))));
        } catch (IllegalArgumentException | DateTimeException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns the event that a letter holds, with its original pointer and headers.
     *
     * @param group the reader group, as {@code scope/name}
     * @return empty unless the event is a well-formed dead letter of that group
     */
    public static <T> Optional<Event<T>> originalOf(Event<T> letter, String group) {
        return of(letter)
                .filter(description -> description.group.equals(group))
                .map(description -> Event.of(originalRecord(letter), description.origin, letter::position));
    }

    static <T> StreamRecord<T> originalRecord(Event<T> letter) {
        return StreamRecord.from(letter)
                .withHeaders(letter.headers().stream()
                        .filter(header -> !header.name().startsWith(HEADER_PREFIX))
                        .toList());
    }

    private static String text(Event<?> event, String component) {
        return event.header(HEADER_PREFIX + component)
                .orElseThrow(() -> new IllegalArgumentException("missing header " + HEADER_PREFIX + component))
                .text();
    }

    /** Returns the headers that store this description. */
    public List<Header> headers() {
        return List.of(
                Header.of(HEADER_PREFIX + "origin", origin.toString()),
                Header.of(HEADER_PREFIX + "group", group),
                Header.of(HEADER_PREFIX + "attempts", Integer.toString(attempts)),
                Header.of(HEADER_PREFIX + "error", error),
                Header.of(HEADER_PREFIX + "time", time.toString()));
    }
}
