/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.runner;

import java.time.Duration;

/**
 * The longest time that a test waits for one result. The limit only detects hangs, so it is far above what an overloaded
 * machine needs. Do not use it for a wait that is expected to time out.
 */
public final class HangLimit {
    /** The limit in seconds. */
    public static final int HANG_SECONDS = 300;

    /** The limit in milliseconds. */
    public static final int HANG_MILLIS = HANG_SECONDS * 1_000;

    /** The limit in nanoseconds. */
    public static final long HANG_NANOS = HANG_MILLIS * 1_000_000L;

    /** The limit as a duration. */
    public static final Duration HANG_LIMIT = Duration.ofSeconds(HANG_SECONDS);

    private HangLimit() {}
}
