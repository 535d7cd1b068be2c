/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

/**
 * The health of a registered bookie, as one node sees it.
 *
 * @param address the advertised {@code host:port}, or "an unknown address"
 * @param latencyMillis the duration of the last probe, or the age of the pending one if that is higher
 * @param failures the number of failed probes and writes since the bookie registered
 */
public record BookieStatus(String id, String address, State state, long latencyMillis, long failures) {
    /** The states, from best to worst. */
    public enum State {
        HEALTHY,
        /** The bookie syncs much more slowly than the others. */
        SLOW,
        /** The bookie completes no sync, because its process, disk or network has failed. */
        UNRESPONSIVE
    }
}
