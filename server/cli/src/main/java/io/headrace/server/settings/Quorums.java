/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The BookKeeper ensemble and quorum sizes of a log.
 *
 * @param ensemble the number of bookies that a ledger is striped across
 * @param write the number of bookies that receive each frame
 * @param ack the number of bookies that must sync a frame before it is durable
 */
public record Quorums(int ensemble, int write, int ack) {
    private static final Pattern TEXT = Pattern.compile("([1-9][0-9]?)/([1-9][0-9]?)/([1-9][0-9]?)");

    public Quorums {
        if (ensemble < write || write < ack || ack < write - 1 || ack < 1) {
            throw new IllegalArgumentException(
                    "quorums must satisfy ensemble >= write >= ack >= max(1, write - 1), got " + ensemble + "/" + write
                            + "/" + ack);
        }
    }

    /** Returns the quorums in the format accepted by {@link #parse}. */
    @Override
    public String toString() {
        return ensemble + "/" + write + "/" + ack;
    }

    /** Returns the quorums with the most replicas, up to three, that keep accepting writes without one of the bookies. */
    public static Quorums forBookies(int bookies) {
        return bookies < 4 ? new Quorums(2, 2, 2) : new Quorums(3, 3, 2);
    }

    /**
     * Parses a value such as {@code 3/3/2}.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    public static Quorums parse(String text) {
        Matcher matcher = TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException();
        }
        return new Quorums(
                Integer.parseInt(matcher.group(1)),
                Integer.parseInt(matcher.group(2)),
                Integer.parseInt(matcher.group(3)));
    }
}
